package import MeshCore
public import ScenarioLanguage
import Simulator

extension Subject {
    /// Generates a scenario for this subject from a seed; see `Scenario.fuzzed(seed:profile:)`.
    ///
    /// The scenario has clients if the subject serves any, enables the machines' fault points, and randomizes settings.
    /// It checks the properties of ``PropertyChecker`` and the assertions in the code. If ``recovers`` is `true`, the
    /// eventual properties must hold and each kind of operation must succeed after the faults.
    ///
    /// - Throws: An error in the generated text; tests ensure that there is none.
    /// - Complexity: O(length of the text).
    public static func fuzzed(seed: UInt64) throws(Scenario.ParseFailure) -> Scenario {
        try fuzzed(seed: seed) { electionTime }
    }

    /// Generates a scenario for a campaign, which computes ``electionTime`` once for all seeds.
    package static func fuzzed(
        seed: UInt64, _ measureElectionTime: () -> Interval?
    ) throws(Scenario.ParseFailure) -> Scenario {
        let vocabulary = vocabulary
        guard let custom = vocabulary.custom else { return try Scenario.fuzzed(seed: seed, profile: .all) }
        var generator = ScenarioGenerator(seed: seed)
        // In most leader-based protocols followers refuse clients, and a client that retried could write twice.
        let asksLeader = custom.isStore && generator.chooser.chance(60, "clients ask the leader")
        let electionTime = measureElectionTime()
        if custom.operand == nil { generator.storeMix = chooseStoreMix(generator.chooser) }
        generator.promisesRecovery = recovers
        generator.checksRecoveryWithoutClients = recovers && !PropertyChecker.eventualProperties.isEmpty
        // Each restart of an external program starts a process. Dense faults gain most where elections trigger them.
        let isProgram = custom.operand != nil
        let shares: (aimed: UInt64, dense: UInt64) = isProgram ? (25, 0) : electionTime == nil ? (70, 12) : (40, 50)
        let style = generator.chooser.number(below: 100, "style")
        // Most short scenarios end with their faults, unless the protocol may not have acted without a recovery phase.
        let hasRecoveryPhase = custom.isStore || generator.checksRecoveryWithoutClients
        let isDense = style >= shares.aimed && style < shares.aimed + shares.dense
        let mayEndEarly =
            isDense
            ? hasRecoveryPhase || !PropertyChecker.safetyProperties.isEmpty : hasRecoveryPhase && style < shares.aimed
        let endsEarly = !isProgram && mayEndEarly && generator.chooser.chance(75, "ends early")
        if style < shares.aimed {
            generator.generateAimedScenario(of: custom, electionTime: electionTime, endsEarly: endsEarly)
        } else if isDense {
            generator.generateDenseScenario(of: custom, messageKinds: vocabulary.kinds, electionTime: electionTime)
        } else {
            let hasLeader = electionTime != nil
            generator.generateScenario(
                of: custom, targeting: hasLeader ? "leader" : "random 1", asking: asksLeader && hasLeader)
        }
        // Assertions are checked anyway, and the line would be untested if other expectations do all the checking.
        let hasOthers = custom.isStore || (recovers && !PropertyChecker.eventualProperties.isEmpty)
        if !hasOthers || !PropertyChecker.safetyProperties.isEmpty || PropertyChecker.lacksProperties {
            generator.expect.append("always \(custom.name)-safety")
        }
        if endsEarly {
            generator.recoveryTime = 0
            generator.timeline.removeAll { $0.hasSuffix("heal everything") }
        } else if recovers {
            generator.expectAfterRecovery(PropertyChecker.eventualProperties, after: PropertyChecker.settlingTime)
        }
        var scenario = try Scenario.parse(Array(generator.text.utf8), knowing: vocabulary)
        if generator.chooser.chance(50, "own settings") { scenario.randomizeSettings(generator.chooser, of: custom) }
        if !isProgram { scenario.randomizeClients(within: clientContract, seed: seed) }
        return scenario.sampled(seed: seed)
    }

    /// In half of the scenarios, returns a `mix` line that adds the other operations which the subject accepts.
    private static func chooseStoreMix(_ chooser: SeededChooser) -> String {
        guard chooser.chance(50, "other operations") else { return "" }
        let others: [(name: String, operation: KeyValueStore.Operation)] = [
            ("cas", .compareAndSwap(key: "k", expected: nil, value: "v")), ("delete", .delete(key: "k")),
        ]
        let known = others.filter { accepts($0.operation) }
        return "\n  mix put 30% get \(70 - 15 * known.count)%" + known.map { " \($0.name) 15%" }.joined()
    }

    /// When the first node becomes leader in a fault-free run with clients; `nil` if none does.
    ///
    /// It is an estimate of the protocol's timeout. Without leaders, `crash leader` would do nothing.
    package static var electionTime: Interval? {
        let vocabulary = vocabulary
        guard let custom = vocabulary.custom else { return .zero }
        let nodes = custom.acceptedNodeCounts(among: [3])[0]
        var text = "scenario \"quiet\"\nformat 2\nduration 10s\ncluster\n  nodes \(nodes)\n  run \(custom.name)\n"
        if custom.isStore { text += "workload kv\n" }
        if !custom.operations.isEmpty { text += "workload own\n" }
        guard let scenario = try? Scenario.parse(Array(text.utf8), knowing: vocabulary) else { return .zero }
        var run = BasicRun<Self>(scenario, seed: 1)
        // A fault-free election takes tens of events; a leader that appears much later is not worth targeting.
        while run.recorder.metrics.elections == 0, run.eventCount < 2_000 {
            if run.advance(events: 1) { break }
        }
        return run.recorder.metrics.elections > 0 ? run.simulation.now - Instant.zero : nil
    }
}

extension Scenario.CustomProtocol {
    /// Those of these cluster sizes that suit the default settings, or else the smallest size that does.
    func acceptedNodeCounts(among counts: [Int64]) -> [Int64] {
        func isAccepted(_ count: Int64) -> Bool { clusterError?([], Int(count)) == nil }
        let accepted = counts.filter(isAccepted)
        return accepted.isEmpty ? [(1...64).first(where: isAccepted) ?? counts[0]] : accepted
    }
}
