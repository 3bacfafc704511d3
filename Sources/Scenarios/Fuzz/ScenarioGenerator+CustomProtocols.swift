import MeshCore
public import ScenarioLanguage
import Simulator

extension Subject {
    /// Generates a scenario for this subject from a seed; see `Scenario.fuzzed(seed:profile:)`.
    ///
    /// The scenario has clients if the subject serves any, enables the machines' fault points, and randomizes settings.
    /// It checks only the properties of ``PropertyChecker`` and the assertions in the code, and eventual properties
    /// only if ``recovers`` is `true`.
    ///
    /// - Throws: An error in the generated text; tests ensure that there is none.
    /// - Complexity: O(length of the text).
    public static func fuzzed(seed: UInt64) throws(Scenario.ParseFailure) -> Scenario {
        try fuzzed(seed: seed) { hasLeaders }
    }

    /// Generates a scenario for a campaign, which computes ``hasLeaders`` once for all seeds.
    package static func fuzzed(
        seed: UInt64, _ findLeaders: () -> Bool
    ) throws(Scenario.ParseFailure) -> Scenario {
        let vocabulary = vocabulary
        guard let custom = vocabulary.custom else { return try Scenario.fuzzed(seed: seed, profile: .all) }
        var generator = ScenarioGenerator(seed: seed)
        // In most leader-based protocols followers refuse clients, and a client that retried could write twice.
        let asksLeader = custom.isStore && generator.chooser.chance(60, "clients ask the leader")
        let hasLeader = (asksLeader || generator.strategy == .leaders) && findLeaders()
        generator.generateScenario(
            of: custom, targeting: hasLeader ? "leader" : "random 1", asking: asksLeader && hasLeader)
        // Assertions are checked anyway, and the line would be untested if other expectations do all the checking.
        let hasOthers = custom.isStore || (recovers && !PropertyChecker.eventualProperties.isEmpty)
        if !hasOthers || !PropertyChecker.safetyProperties.isEmpty || PropertyChecker.lacksProperties {
            generator.expect.append("always \(custom.name)-safety")
        }
        if recovers {
            generator.expectAfterRecovery(PropertyChecker.eventualProperties, after: PropertyChecker.settlingTime)
        }
        var scenario = try Scenario.parse(Array(generator.text.utf8), knowing: vocabulary)
        if generator.chooser.chance(50, "own settings") { scenario.randomizeSettings(generator.chooser, of: custom) }
        return scenario.sampled(seed: seed)
    }

    /// Whether some node becomes leader in a fault-free run with clients.
    ///
    /// Without leaders, `crash leader` would do nothing.
    package static var hasLeaders: Bool {
        let vocabulary = vocabulary
        guard let custom = vocabulary.custom else { return true }
        var text = "scenario \"quiet\"\nformat 2\nduration 10s\ncluster\n  nodes 3\n  run \(custom.name)\n"
        if custom.isStore { text += "workload kv\n" }
        if !custom.operations.isEmpty { text += "workload own\n" }
        guard let scenario = try? Scenario.parse(Array(text.utf8), knowing: vocabulary) else { return true }
        var run = BasicRun<Self>(scenario, seed: 1)
        // A fault-free election takes tens of events; a leader that appears much later is not worth targeting.
        while run.recorder.metrics.elections == 0, run.eventCount < 2_000 {
            if run.advance(events: 50) { break }
        }
        return run.recorder.metrics.elections > 0
    }
}

/// Generates scenarios for custom protocols.
extension ScenarioGenerator {
    /// - Parameters:
    ///   - target: The nodes that the strategy ``FuzzStrategy/leaders`` targets.
    ///   - asksLeader: Whether key-value clients send their requests to the leader.
    fileprivate mutating func generateScenario(
        of custom: Scenario.CustomProtocol, targeting target: String, asking asksLeader: Bool
    ) {
        chooseNodeCount([3, 3, 3, 4, 5, 5, 7])
        // The caller fills in the operand.
        begin("\(custom.name)", running: "\(custom.name)" + (custom.operand == nil ? "" : " \"\""))
        if strategy == .leaders && target != "leader" { title = "\(custom.name), nodes hit" }
        if chooser.chance(75, "dawn") { faultStart = 1_000 }
        faultEnd = faultStart + chooser.number(3, 12, "storm") * 1_000
        recoveryTime = 3_000
        let hasEarlyFaults = chooser.chance(35, "early faults")
        if hasEarlyFaults && chooser.chance(60, "early faults alone") {
            // With loss and slow disks as well, few rounds would complete between the early faults.
            network.append("latency uniform 100us..25ms")
            disk.append("segment 4KiB")
        } else {
            generateNetwork(roundTrip: 50, timeout: 200)
            generateDisk(slowest: 20)
        }
        generateClients(of: custom, asksLeader)
        generateSwarm(share: strategy == .uniform ? 100 : 35, hasDisk: chooser.chance(50, "disk faults"))
        if strategy == .leaders {
            timeline.append(
                "every \(faultInterval("leaders")) \(window)  crash \(target) for \(faultDuration("leaders"))")
            timeline.append(
                "every \(faultInterval("alone")) \(window)  isolate \(target) for \(faultDuration("alone"))")
        }
        for fault in custom.faults where chooser.chance(50, "fault \(fault)") {
            let lasting = faultDuration("fault \(fault)")
            timeline.append(
                "every \(faultInterval("fault \(fault)")) \(window)  fault \"\(fault)\" on random 1 for \(lasting)")
        }
        if hasEarlyFaults { generateEarlyFaults() }
        timeline.append("at \(faultEnd)ms  heal everything")
    }

    /// Generates about ten short faults of each of a few kinds during the first round trips.
    ///
    /// A protocol that decides once, such as single-decree Paxos, has finished before the other faults begin.
    private mutating func generateEarlyFaults() {
        // About one message latency, so that nodes still make progress between two faults.
        let period = chooser.one(of: [6, 12, 25, 25, 25, 50] as [Int64], "early period")
        for kind in ["crashes losing unsynced", "clogs", "partitions", "pauses"] {
            let isCrash = kind == "crashes losing unsynced"
            guard chooser.chance(isCrash ? 90 : 12, "early \(kind)") else { continue }
            // A node that is back at once still receives the messages that were sent to its last incarnation.
            let lasting = isCrash ? "1ms" : length(1, period * 3, "early \(kind) lasting")
            timeline.append("chaos \(kind) every ~\(period)ms lasting ~\(lasting) until \(period * 10)ms")
        }
    }

    /// Stops the clients when the faults end, appends a fault-free period and expects these properties after it.
    fileprivate mutating func expectAfterRecovery(_ properties: [Property], after faultFreeTime: Interval) {
        workloads = workloads.map { $0 + "  until \(faultEnd)ms\n" }
        recoveryTime += faultFreeTime.nanoseconds / 1_000_000
        expect += properties.map { "always \($0.key)" }
    }

    private mutating func generateClients(of custom: Scenario.CustomProtocol, _ asksLeader: Bool) {
        let rate = chooser.one(of: [20, 50, 100, 300] as [Int64], "rate")
        let keys = chooser.one(of: ["1", "2", "10"], "keys")
        let clients = "clients \(chooser.one(of: [1, 4, 16] as [Int64], "clients"))  rate \(rate)/s  keys \(keys)"
        if custom.isStore {
            workloads.append("workload kv\n  \(clients)\(asksLeader ? "\n  on leader" : "")\n")
            expect.append("always linearizable")
        }
        if !custom.operations.isEmpty { workloads.append("workload own\n  \(clients)\n") }
    }
}
