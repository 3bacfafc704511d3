import CommandArguments
import FaultSearch
import MeshCore
package import Scenarios
import Synchronization

#if MUTANTS
import Foundation
#endif

/// A family of generated scenarios, from which a campaign without files gets one scenario per seed.
package struct ScenarioProfile: Sendable {
    package let name: String
    /// The values of `--set`.
    private(set) var pins: [PinnedSetting] = []
    /// The kinds of fault that no branch of a scenario may add.
    package let omittedFaults: [FaultKind]
    package let policy: CampaignPolicy
    /// Returns what the generated scenarios cannot check, which may take runs to find out.
    package let warnings: @Sendable () -> [String]
    let generate: @Sendable (_ seed: UInt64) throws -> Scenario

    package init(
        name: String, policy: CampaignPolicy = .stateMachines, omittedFaults: [FaultKind] = [],
        warnings: @escaping @Sendable () -> [String] = { [] },
        generate: @escaping @Sendable (_ seed: UInt64) throws -> Scenario
    ) {
        self.name = name
        self.policy = policy
        self.omittedFaults = omittedFaults
        self.warnings = warnings
        self.generate = generate
    }

    /// A profile of the same subject with other scenarios.
    private func variant(
        _ name: String, omitting kinds: [FaultKind] = [],
        generate: @escaping @Sendable (_ seed: UInt64) throws -> Scenario
    ) -> ScenarioProfile {
        ScenarioProfile(
            name: name, policy: policy, omittedFaults: omittedFaults + kinds, warnings: warnings, generate: generate)
    }

    /// The values of `--profile`: the application's custom protocols, then the built-in profiles; the first is the
    /// default.
    package static var all: [ScenarioProfile] {
        let profiles = [FuzzProfile.all] + FuzzProfile.allCases.filter { $0 != .all }
        let custom = SubjectCatalog.current.customSubjects.map { subject in
            let probe = LeaderProbe(subject)
            let name = "\(subject.vocabulary.custom?.name ?? "")"
            let warnings: @Sendable () -> [String] = { subject.generatorWarnings }
            return ScenarioProfile(name: name, warnings: warnings) { seed in
                // Finding out whether the protocol has leaders takes a run, which may trap.
                try ReproCommand("mesh fuzz \(option(name)) --seeds \(seed)+1").during {
                    do throws(Scenario.ParseFailure) {
                        return try subject.fuzzed(seed: seed) { probe.electionTime }
                    } catch {
                        throw UsageError(
                            "no scenario can be generated for \(name): \(error.errors[0].message)",
                            hint: "write a scenario file, and give it to fuzz")
                    }
                }
            }
        }
        return custom
            + profiles.map { profile in
                ScenarioProfile(name: profile.name) { seed in
                    if profile == .all, let chosen = standaloneProfile(for: seed) { return try chosen.generate(seed) }
                    return try Scenario.fuzzed(seed: seed, profile: profile, usesTemplates: usesTemplates)
                }
            } + SubjectCatalog.current.builtIn.map(\.profile)
    }

    #if MUTANTS
    /// scripts/campaigns/blind-hunt turns the templates off.
    private static let usesTemplates: Bool = ProcessInfo.processInfo.environment["MESH_NO_TEMPLATES"] == nil
    #else
    private static let usesTemplates: Bool = true
    #endif

    /// The protocol outside `MeshNode` to which the profile `all` assigns a seed, if any.
    private static func standaloneProfile(for seed: UInt64) -> ScenarioProfile? {
        var percentile = SeededChooser(seed: seed).number(below: 100, "which protocol")
        for candidate in SubjectCatalog.current.builtIn {
            if percentile < candidate.share { return candidate.profile }
            percentile -= candidate.share
        }
        return nil
    }

    /// What precedes the name of a profile with Byzantine nodes.
    private static let byzantinePrefix: String = "byzantine:"

    /// The name of the profile from which this name derives by ``withByzantineNodes``, if it does.
    private static func honestName(_ name: String) -> String? {
        name.hasPrefix(byzantinePrefix) ? String(name.dropFirst(byzantinePrefix.count)) : nil
    }

    /// The profile that `--byzantine` makes of this one.
    package var withByzantineNodes: ScenarioProfile {
        guard Self.honestName(name) == nil else { return self }
        return variant(Self.byzantinePrefix + name) { seed in
            for attempt in 0..<UInt64(100) {
                let honest = try generate(attempt == 0 ? seed : Random.further(seed, attempt) >> 1)
                let subject = SubjectCatalog.current.subject(for: honest.cluster.custom?.name)
                if let scenario = subject.addingByzantineNodes(to: honest, seed: seed) { return scenario }
            }
            throw UsageError(
                "--byzantine needs four nodes, of which one is not trusted, and profile \(name) lacks them",
                hint: "omit --byzantine")
        }
    }

    /// Takes apart the name of a profile with pinned settings: `set:`, the settings, a colon and the original name.
    private static func pinnedParts(_ name: String) -> (settings: String, original: String)? {
        let parts = name.split(separator: ":", maxSplits: 2).map(String.init)
        return parts.count == 3 && parts[0] == "set" ? (parts[1], parts[2]) : nil
    }

    /// Takes apart the name of a profile with selected faults: `faults:` or `without:`, their kinds, a colon and the
    /// original name.
    private static func faultParts(_ name: String) -> (option: String, kinds: [FaultKind], original: String)? {
        let parts = name.split(separator: ":", maxSplits: 2).map(String.init)
        guard parts.count == 3, parts[0] == "faults" || parts[0] == "without" else { return nil }
        return (parts[0], parts[1].split(separator: ",").compactMap { FaultKind(rawValue: String($0)) }, parts[2])
    }

    /// The profile that `--without` makes of this one.
    package func omitting(_ kinds: [FaultKind]) -> ScenarioProfile {
        variant("without:\(kinds.map(\.rawValue).joined(separator: ",")):\(name)", omitting: kinds) { seed in
            try generate(seed).without(kinds)
        }
    }

    /// The profile that `--faults` makes of this one.
    package func having(only kinds: [FaultKind]) -> ScenarioProfile {
        let name: String = "faults:\(kinds.map(\.rawValue).joined(separator: ",")):\(name)"
        return variant(name, omitting: FaultKind.all(except: kinds)) { seed in
            try Scenario.having(only: kinds, seed: seed, from: generate)
        }
    }

    /// The name without what `--set`, `--faults`, `--without` and `--byzantine` have added.
    private static func plainName(_ name: String) -> String {
        let unpinned = pinnedParts(name)?.original ?? name
        let whole = faultParts(unpinned)?.original ?? unpinned
        return honestName(whole) ?? whole
    }

    /// The profile that `--set` makes of this one, which skips the scenarios that cannot have these settings.
    ///
    /// - Throws: `UsageError` if none can.
    package func pinning(_ pins: [PinnedSetting]) throws -> ScenarioProfile {
        let name = "set:\(pins.map(\.description).joined(separator: ",")):\(name)"
        var profile = variant(name) { seed in
            var errors: [UsageError] = []
            for attempt in 0..<UInt64(500) {
                let scenario = try generate(attempt == 0 ? seed : Random.further(seed, attempt) >> 1)
                do { return try PinnedSetting.apply(pins, to: scenario).sampled(seed: seed) } catch let error
                    as UsageError
                {
                    try Self.checkReadable(scenario)
                    // An invalid value says more than a scenario of another protocol.
                    let hasAll = pins.allSatisfy { !$0.indices(in: scenario).isEmpty }
                    errors.insert(error, at: hasAll ? 0 : errors.count)
                }
            }
            throw errors[0]
        }
        profile.pins = pins
        _ = try profile.generate(1)
        return profile
    }

    /// Throws if the text of a scenario is invalid without any pin; skipping such scenarios would hide their failures.
    private static func checkReadable(_ scenario: Scenario) throws {
        do { _ = try SubjectCatalog.current.parse(scenario.text) } catch {
            throw UsageError("--set needs scenarios that can be written down: \(error.errors[0].message)")
        }
    }

    /// The custom protocol for which the profile of this name generates scenarios.
    static func customSubject(of name: String) -> (any Subject.Type)? {
        let name = plainName(name)
        return SubjectCatalog.current.customSubjects.first { "\($0.vocabulary.custom?.name ?? "")" == name }
    }

    /// The kinds of subject that generate scenarios for a user's program.
    private static var sources: [any ProfileSource] {
        SubjectCatalog.current.external.compactMap { $0 as? any ProfileSource }
    }

    /// Whether the profile is that of a program outside this executable.
    static func isExternal(_ name: String) -> Bool {
        sources.contains { $0.options(ofProfile: plainName(name)) != nil }
    }

    /// Whether the profile is that of a program or of a custom protocol.
    package static func isCustom(_ name: String) -> Bool { isExternal(name) || customSubject(of: name) != nil }

    /// Looks up a profile by the name that a record stores.
    package static func named(_ name: String) throws -> ScenarioProfile {
        if let (settings, original) = pinnedParts(name) {
            return try named(original).pinning(PinnedSetting.list(settings))
        }
        if let (option, kinds, original) = faultParts(name) {
            let profile: ScenarioProfile = try named(original)
            return option == "faults" && !kinds.isEmpty ? profile.having(only: kinds) : profile.omitting(kinds)
        }
        if let honest = honestName(name) { return try named(honest).withByzantineNodes }
        for source in sources { if let profile = try source.profile(named: name) { return profile } }
        return try Suggestion.choice(name, "profile", among: all) { $0.name }
    }

    /// The command-line options that select the profile with this name.
    static func option(_ name: String) -> String {
        if let (settings, original) = pinnedParts(name) { return option(original) + " --set \(settings)" }
        if let (word, kinds, original) = faultParts(name) {
            return option(original) + " --\(word) \(kinds.map(\.rawValue).joined(separator: ","))"
        }
        if let honest = honestName(name) { return option(honest) + " --byzantine" }
        return sources.lazy.compactMap { $0.options(ofProfile: name) }.first ?? "--profile \(name)"
    }
}

/// Measures when a protocol elects its first leader, which takes a run, and caches the answer.
private final class LeaderProbe: Sendable {
    private let subject: any Subject.Type
    private let answer = Mutex<Interval??>(nil)

    init(_ subject: any Subject.Type) { self.subject = subject }

    var electionTime: Interval? {
        answer.withLock { answer in
            let measured = answer ?? subject.electionTime
            answer = .some(measured)
            return measured
        }
    }
}
