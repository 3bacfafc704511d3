import Foundation
import ExternalPrograms
import Scenarios

/// `mesh fuzz`: searches many seeds for failures and shrinks each failing scenario.
enum FuzzSubcommand {
    static let definition = Subcommand(
        name: "fuzz",
        group: .debugging,
        summary: "search generated scenarios or many seeds for failures, and shrink them",
        operands: "[FILE|FOLDER...] | merge FOLDER...",
        options: [
            Option(
                name: "--seeds", value: "A..B|A+N|A",
                summary: "the seeds (default: 1+1000); A alone runs on from A, and A may be a commit hash"),
            Option(name: "--time", value: "T", summary: "run for this long, such as 60s, and then shrink"),
            Option(
                name: "--run-time", value: "T",
                summary: "cut a run short after this long, and check its history (default: adapts to the campaign)"),
            .maxUnknown,
            Option(
                name: "--explore", value: "KIND",
                summary: "how to explore each seed: once, aimed, branching, boundaries or mix (default: mix)"),
            Option(
                name: "--boundaries", value: nil,
                summary: "crash each node of one FILE around each sync and each kind of disk call, one crash per run"),
            Option(
                name: "--until-stable", value: nil,
                summary: "stop once the latest half of the runs found no new coverage mark or failure, and few states"),
            Option(name: "--until-failure", value: nil, summary: "stop at the first run that breaks a property"),
            Option(name: "--jobs", value: "N", summary: "run N seeds in parallel (default: one per core)"),
            Option(
                name: "--profile", value: "NAME",
                summary: "what to generate: \(names(of: ScenarioProfile.all)) (default: the first)"),
            Option(
                name: "--byzantine", value: nil,
                summary: "make fewer than a third of the nodes Byzantine in each generated scenario"),
            Option(
                name: "--without", value: "KIND,...", summary: "leave out these kinds of fault", isRepeatable: true),
            Option(
                name: "--faults", value: "KIND,...",
                summary: "generate only these: \(FaultKind.allCases.map(\.rawValue).joined(separator: ", "))",
                isRepeatable: true),
            Option(
                name: "--known", value: "TEXT", summary: "set aside the failures whose report has this text",
                isRepeatable: true),
            Option(
                name: "--set", value: "NAME=VALUE", summary: "give a setting this value in every generated scenario",
                isRepeatable: true),
            Option(
                name: "--corpus", value: "FOLDER",
                summary: "keep the scenarios that reach new states or code in this folder, and mutate them"),
            Option(
                name: "--program", value: "COMMAND",
                summary:
                    "generate scenarios for a program in any language; see docs/guides/writing-a-stepped-program.md"),
            ExternalTrial.options[0], ExternalTrial.options[1],
            Option(
                name: "--out", value: "FOLDER",
                summary: "write the campaign's record, and a failure bundle for each failure"),
            Option(name: "--resume", value: nil, summary: "continue the campaign recorded in --out"),
            Option(
                name: "--shard", value: "I/N|auto",
                summary: "run shard I of N; auto reads the variables of Slurm or Kubernetes"),
            Option(name: "--junit", value: "FILE.xml", summary: "write the result in the JUnit format, for CI"),
            Option(name: "--json", value: nil, summary: "print one JSON object"),
            Option(
                name: "--shrink-budget", value: "N",
                summary: "the maximum number of runs to shrink one failure (default: 2000; 0 disables it)"),
            Option(
                name: "--shrink-time", value: "T",
                summary: "the total time limit for shrinking (default: 120s); partial results are kept"),
            Option(
                name: "--marks", value: "FILE",
                summary:
                    "fail if a coverage mark in FILE is not reached; FILE also sets the default seeds and profile"
            ),
            Option(
                name: "--update-marks", value: nil,
                summary: "rewrite the --marks file with the coverage marks that this campaign reaches"),
            Option(name: "--any-build", value: nil, summary: "merge records from different builds of mesh"),
            Option(name: "--effective", value: nil, summary: "print the scenario of the first seed and exit"),
        ],
        details: """
            Without files, each seed generates a scenario: nodes, settings, network, disks, clients and faults. With
            files, each seed runs every file, and adds the faults of its section "fault-model"; a file of processes
            without any fault gets the default model. Faults are aimed at the points of a calm run. A campaign first
            replays the regression corpus in scenarios/regressions.
            One run in twenty is repeated to check determinism, and some in a fresh process. The same seeds give the
            same failures and digest for any --jobs.
            Ctrl-C ends the campaign early with the usual report; it then does not pass.
            "mesh fuzz merge" combines the records of several shards. It counts each run once and lists missing
            runs.
            """,
        exitStatuses: [
            .success: "no failure was found, and enough runs were decided; also for an empty shard",
            .failure: "a run failed, or a coverage mark of --marks was not reached",
            .usage: "invalid arguments or files, or reading or writing failed",
            .unknown:
                "no failure was found, but too many runs are unknown, a line was never tested, or runs are missing",
            .notDeterministic: "a run was not deterministic",
            .contractViolation: "an external program violated the contract",
            .interrupted: "interrupted by Ctrl-C or SIGTERM before any failure was found",
        ],
        examples: [
            ("mesh fuzz --time 60s --out failures", "all kinds of scenarios for a minute, on every core"),
            (
                "mesh fuzz --seeds $(git rev-parse HEAD)+1000",
                "seeds that depend on the commit"
            ),
            ("mesh fuzz scenarios/raft --seeds 1..100", "a hundred seeds of every scenario of a folder"),
            ("mesh fuzz scenarios/raft/busy-leader.mesh --boundaries", "a crash at every sync of its run"),
            ("mesh fuzz --profile raft --until-stable", "as long as runs find something new"),
            ("mesh fuzz --time 5min --until-failure", "until the first failure, five minutes at most"),
            ("mesh fuzz --seeds 1+9000 --shard 2/3 --out part-2", "the second of three machines"),
            ("mesh fuzz merge part-1 part-2 part-3 --out all", "the combined result"),
            ("mesh fuzz --profile raft --seeds 7 --effective", "the scenario generated from seed 7"),
        ],
        run: { try run($0) })

    private static func names(of profiles: [ScenarioProfile]) -> String { profiles.map(\.name).joined(separator: ", ") }

    static func run(_ arguments: Arguments) throws -> ExitStatus {
        Platform.ignoreFileSizeSignal()
        if arguments.operands.first == "merge" { return try FuzzMerge.run(arguments) }
        if arguments.has("--any-build") { throw UsageError("--any-build is for \"mesh fuzz merge\"") }
        let options = try FuzzOptions(arguments)
        if arguments.has("--effective") {
            let job = try CampaignPlan(options.campaign).job(0)
            Terminal.write(job.scenario.sampled(seed: job.seed).description, to: .standardOutput)
            return .success
        }
        if !options.isJSON { DebugBuild.warn() }
        if options.campaign.files.isEmpty {
            for text in options.campaign.profile.warnings() { Terminal.error("warning: \(text)") }
        }
        return try search(options)
    }

    private static func search(_ options: FuzzOptions) throws -> ExitStatus {
        var campaign = try Campaign(options.campaign)
        if let path = options.junit { try JUnitReport.writeError(to: path) }
        var outcome = try campaign.run { FuzzPrinter.failure($0, options) }
        outcome.checkMarks(options.knownMarks, of: options.marks)
        FuzzPrinter.summary(outcome, isJSON: options.isJSON)
        for line in try campaign.coverageSummary() {
            if options.isJSON { Terminal.error(line) } else { Terminal.print(line) }
        }
        if options.annotates { FuzzPrinter.annotate(outcome.missedMarks, in: options.marks) }
        let update = Result { try updateMarks(outcome, options) }
        if case .failure(let error as UsageError) = update { outcome.record.problems.append(error.message) }
        if let path = options.junit { try Files.replace(path, with: Array(JUnitReport.text(outcome).utf8)) }
        try update.get()
        return outcome.status
    }

    private static func updateMarks(_ outcome: CampaignOutcome, _ options: FuzzOptions) throws {
        guard let path = options.marks, options.knownMarks == nil else { return }
        guard outcome.isComplete else { throw UsageError("\(path): not rewritten: the campaign stopped early") }
        try Files.replace(path, with: Array(CoverageMarkFile(outcome.record).text.utf8))
    }
}
