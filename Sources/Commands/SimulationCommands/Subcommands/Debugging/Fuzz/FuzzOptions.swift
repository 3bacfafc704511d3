import Foundation
import MeshCore
import ExternalPrograms
import Scenarios

/// The options of `mesh fuzz`: the settings of the campaign, and how to report on it.
struct FuzzOptions: Sendable {
    private(set) var campaign: CampaignSettings
    /// The path of the coverage mark file.
    private(set) var marks: String?
    /// The content of that file; `nil` if it is to be rewritten.
    private(set) var knownMarks: CoverageMarkFile?
    let junit: String?
    let isJSON: Bool
    /// Whether findings are printed as GitHub Actions annotations.
    let annotates: Bool

    /// The number of seeds if neither `--seeds` nor `--time` is given.
    static let defaultCount: UInt64 = 1_000

    init(_ arguments: Arguments) throws {
        junit = arguments.value("--junit")
        isJSON = arguments.has("--json")
        annotates = ProcessInfo.processInfo.environment["GITHUB_ACTIONS"] == "true"
        campaign = CampaignSettings(profile: ScenarioProfile.all[0])
        campaign.needsReports = junit != nil
        guard !arguments.all("--known").contains("") else { throw UsageError("--known needs a text") }
        campaign.known = arguments.all("--known").map { Scenario.KnownFailure(text: Bytes($0)) }
        try readLimits(arguments)
        try readProfile(arguments)
        try readFolder(arguments)
        try readMarks(arguments)
        try readCorpus(arguments)
        if !arguments.operands.isEmpty { try readFiles(arguments) }
        if arguments.has("--boundaries") { try readBoundaries(arguments) }
    }

    private mutating func readLimits(_ arguments: Arguments) throws {
        campaign.time = try arguments.value("--time").map { try Self.duration($0, of: "--time") }
        if let text = arguments.value("--seeds") { (campaign.first, campaign.count) = try SeedSpan.parse(text) }
        campaign.runTime = try arguments.value("--run-time").map { try Self.duration($0, of: "--run-time") }
        campaign.maxUnknown = try arguments.maxUnknown()
        campaign.untilStable = arguments.has("--until-stable")
        campaign.untilFailure = arguments.has("--until-failure")
        if campaign.count == nil && campaign.time == nil && !campaign.untilStable { campaign.count = Self.defaultCount }
        campaign.jobs = try arguments.jobs()
        if let text = arguments.value("--shrink-budget") {
            campaign.shrinkBudget = UInt64(try OptionValueParser.count(text, of: "--shrink-budget", minimum: 0))
        }
        if let text = arguments.value("--shrink-time") {
            campaign.shrinkTime = try Self.duration(text, of: "--shrink-time")
        }
    }

    private mutating func readProfile(_ arguments: Arguments) throws {
        var profile = try arguments.value("--profile").map(ScenarioProfile.named) ?? campaign.profile
        campaign.requestedExploration = try arguments.value("--explore").map(Self.exploration)
        try ExternalTrial.validate(arguments)
        if let command = try Self.program(arguments) {
            profile = try ExternalKind.profile(
                command, workload: arguments.value("--workload"), consistency: arguments.value("--consistency"))
        }
        if arguments.has("--byzantine") { profile = profile.withByzantineNodes }
        profile = try Self.selectingFaults(of: profile, arguments)
        if arguments.operands.isEmpty, let text = arguments.value("--set") {
            profile = try profile.pinning(PinnedSetting.list(text))
        }
        campaign.profile = profile
    }

    private mutating func readFolder(_ arguments: Arguments) throws {
        campaign.out = arguments.value("--out")
        if let text = arguments.value("--shard") { campaign.shard = try Self.shard(text) }
        campaign.resumes = arguments.has("--resume")
        if campaign.resumes, campaign.out == nil {
            throw UsageError("--resume needs the folder of a campaign", hint: "add --out FOLDER")
        }
    }

    private mutating func readFiles(_ arguments: Arguments) throws {
        guard arguments.value("--profile") == nil else {
            throw UsageError("--profile does not apply to scenario files", hint: "omit the files or --profile")
        }
        guard !arguments.has("--byzantine") else {
            throw UsageError(
                "--byzantine does not apply to scenario files",
                hint: "add a line such as \"at 0s byzantine n4 twins\" to their timelines")
        }
        guard !arguments.has("--set") else {
            throw UsageError("--set does not apply to scenario files", hint: "write the setting in their clusters")
        }
        campaign.files = try Files.find(arguments.operands).map { try Files.read($0) }
        try campaign.selectFaults(
            Self.faultKinds("--faults", arguments), without: Self.faultKinds("--without", arguments))
        for file in campaign.files { try file.checkRunnable() }
    }

    /// Parses the value of `--faults` or of `--without`.
    private static func faultKinds(_ option: String, _ arguments: Arguments) throws -> [FaultKind] {
        guard let text = arguments.value(option) else { return [] }
        guard !arguments.has("--corpus") else {
            throw UsageError(
                "\(option) does not work with --corpus, whose mutations add faults", hint: "omit one of them")
        }
        let kinds = try text.split(separator: ",", omittingEmptySubsequences: false).map { word in
            try Suggestion.choice(String(word), "kind of fault", among: FaultKind.allCases) { $0.rawValue }
        }
        return FaultKind.allCases.filter(kinds.contains)
    }

    /// Applies `--faults` and `--without` to a profile.
    private static func selectingFaults(of profile: ScenarioProfile, _ arguments: Arguments) throws -> ScenarioProfile {
        let named: [FaultKind] = try faultKinds("--faults", arguments)
        let omitted: [FaultKind] = try faultKinds("--without", arguments)
        let banned: [FaultKind] = omitted.flatMap(\.members)
        let chosen: [FaultKind] = named.flatMap { kind in
            kind.members.contains(where: banned.contains) ? kind.members.filter { !banned.contains($0) } : [kind]
        }
        if arguments.operands.isEmpty {
            if let kind = named.first(where: { $0.needsProcesses || $0.isDamage }) {
                throw UsageError(
                    "--faults \(kind.rawValue) needs a scenario file", hint: "write \"mesh fuzz FILE --faults ...\"")
            }
            if chosen.isEmpty, !named.isEmpty {
                throw UsageError("--without leaves none of the kinds of --faults", hint: "omit one of them")
            }
        }
        let selected: ScenarioProfile =
            !chosen.isEmpty ? profile.having(only: chosen) : omitted.isEmpty ? profile : profile.omitting(omitted)
        if selected.omittedFaults.flatMap(\.members).contains(.powerFailures),
            arguments.value("--explore") == ExplorationKind.boundaries.name
        {
            throw UsageError("--explore boundaries adds crashes", hint: "omit it, or allow crashes")
        }
        return selected
    }

    /// The command of `--program`, unless there are files, which name their own.
    private static func program(_ arguments: Arguments) throws -> String? {
        guard arguments.has("--program"), !arguments.operands.isEmpty else { return arguments.value("--program") }
        guard !arguments.has("--workload") else {
            throw UsageError("--workload does not apply to scenario files", hint: "omit the files or --workload")
        }
        Terminal.error("warning: --program is ignored, because a scenario file names its program in its \"run\" line")
        return nil
    }

    private mutating func readCorpus(_ arguments: Arguments) throws {
        guard let corpus = arguments.value("--corpus") else { return }
        guard corpus != "" else { throw UsageError("--corpus needs a folder") }
        guard arguments.operands.isEmpty else {
            throw UsageError("--corpus does not apply to scenario files", hint: "omit the files")
        }
        guard campaign.isDeterministic else {
            throw UsageError("--corpus needs a program that runs under virtual time")
        }
        if let other = ["--explore", "--shard", "--resume", "--marks"].first(where: arguments.has) {
            throw UsageError(
                "--corpus does not work with \(other)",
                hint: "to continue a guided campaign or to divide it, use the same --corpus with other --seeds")
        }
        campaign.corpus = corpus
    }

    /// Plans `--boundaries`, for the scenario's first seed unless `--seeds` is given.
    private mutating func readBoundaries(_ arguments: Arguments) throws {
        guard campaign.files.count == 1, let file = campaign.files.first, arguments.value("--explore") == nil else {
            throw UsageError("--boundaries needs one scenario", hint: "write \"mesh fuzz FILE --boundaries\"")
        }
        let (first, seeds) = try arguments.value("--seeds").map(SeedSpan.parse) ?? (file.scenario.seeds[0], 1)
        campaign.first = first
        campaign.boundaries = try BoundaryPlan(file, first: first, seeds: seeds ?? 1, time: campaign.time)
        campaign.count = campaign.boundaries?.count
    }

    /// Reads the coverage mark file, which supplies the default profile and seeds.
    private mutating func readMarks(_ arguments: Arguments) throws {
        marks = arguments.value("--marks")
        let updates = arguments.has("--update-marks")
        guard let path = marks else {
            if updates { throw UsageError("--update-marks needs a file", hint: "add --marks FILE") }
            return
        }
        guard arguments.operands.isEmpty else {
            throw UsageError("--marks does not apply to scenario files", hint: "omit the files")
        }
        if updates, !FileManager.default.fileExists(atPath: path) { return }
        let known = try CoverageMarkFile(path: path)
        let profile = try ScenarioProfile.named(known.profile)
        if arguments.value("--profile") == nil { campaign.profile = profile }
        if arguments.value("--seeds") == nil, campaign.time == nil {
            (campaign.first, campaign.count) = (known.first, known.count)
        }
        guard !updates else { return }
        guard campaign.profile.name == profile.name else {
            throw UsageError(
                "\(path) has the marks of profile \(known.profile), not of \(campaign.profile.name)",
                hint: "omit --profile, or choose the file of that profile")
        }
        knownMarks = known
    }

    private static func duration(_ text: String, of option: String) throws -> Duration {
        let length = try OptionValueParser.instant(text) - Instant.zero
        guard length > .zero else { throw UsageError("\(option) takes a duration above 0") }
        return .nanoseconds(length.nanoseconds)
    }

    private static func exploration(_ name: String) throws -> (name: String, plan: ExplorationPlan) {
        let plans =
            ExplorationKind.allCases.map { ($0.name, ExplorationPlan.all($0)) } + [
                (CampaignSettings.aimed, .all(.once)), ("mix", .mix),
            ]
        return try Suggestion.choice(name, "kind of exploration", among: plans) { $0.0 }
    }

    private static func shard(_ text: String) throws -> (UInt64, UInt64) {
        if text == "auto" { return try ShardVariables.shard(ProcessInfo.processInfo.environment) }
        let parts = text.split(separator: "/").compactMap { UInt64($0) }
        guard parts.count == 2, parts[0] >= 1, parts[0] <= parts[1], parts[1] <= ShardVariables.maxShards else {
            throw UsageError(
                "\"\(text)\" is not a shard", hint: "write --shard 1/8 for the first of eight, or --shard auto")
        }
        return (parts[0] - 1, parts[1])
    }
}
