import MeshCore
public import ScenarioLanguage
import Simulator

extension Subject {
    /// A world drawn from a seed for the machines of this subject; see `Scenario.fuzzed(seed:profile:)`.
    ///
    /// It has clients if the subject answers any, the faults in the code of the machines, and random settings. Its only
    /// demands are those of ``Judge`` and the assertions in the code; eventual ones only if the subject ``recovers``.
    ///
    /// - Throws: An error in the drawn text; tests ensure that there is none.
    /// - Complexity: O(length of the text).
    public static func fuzzed(seed: UInt64) throws(Scenario.ParseFailure) -> Scenario {
        try fuzzed(seed: seed) { hasLeaders }
    }

    /// The same for a campaign, which finds out once for all seeds whether the subject ``hasLeaders``.
    package static func fuzzed(
        seed: UInt64, _ findLeaders: () -> Bool
    ) throws(Scenario.ParseFailure) -> Scenario {
        let vocabulary = vocabulary
        guard let own = vocabulary.own else { return try Scenario.fuzzed(seed: seed, profile: .all) }
        var drawer = WorldDrawer(seed: seed)
        // Most machines that lead refuse clients elsewhere; a client that repeated its request could write twice.
        let asksLeader = own.isStore && drawer.dice.isSo(60, "clients ask the leader")
        let hasLeader = (asksLeader || drawer.strategy == .leaders) && findLeaders()
        drawer.drawWorld(of: own, striking: hasLeader ? "leader" : "random 1", asking: asksLeader && hasLeader)
        if recovers { drawer.demand(Judge.eventualPromises, after: Judge.settlingTime) }
        var world = try Scenario.parse(Array(drawer.text.utf8), knowing: vocabulary)
        if drawer.dice.isSo(50, "own settings") { world.drawSettings(drawer.dice, of: own) }
        return world.drawn(seed: seed)
    }

    /// Whether a machine leads in a quiet run with clients.
    ///
    /// Without leaders, `crash leader` would do nothing.
    package static var hasLeaders: Bool {
        let vocabulary = vocabulary
        guard let own = vocabulary.own else { return true }
        var text = "scenario \"quiet\"\nformat 2\nduration 10s\ncluster\n  nodes 3\n  run \(own.name)\n"
        if own.isStore { text += "workload kv\n" }
        if !own.operations.isEmpty { text += "workload own\n" }
        guard let scenario = try? Scenario.parse(Array(text.utf8), knowing: vocabulary) else { return true }
        var run = BasicRun<Self>(scenario, seed: 1)
        // An election in a quiet group takes tens of events; what comes later is no leader worth striking.
        while run.watcher.metrics.elections == 0, run.eventCount < 2_000 {
            if run.advance(events: 50) { break }
        }
        return run.watcher.metrics.elections > 0
    }
}

/// Worlds of machines of the embedding program.
extension WorldDrawer {
    /// - Parameters:
    ///   - target: The nodes that the strategy ``FuzzStrategy/leaders`` strikes.
    ///   - asksLeader: Whether the clients of a store know the leader.
    fileprivate mutating func drawWorld(
        of own: Scenario.OwnProtocol, striking target: String, asking asksLeader: Bool
    ) {
        drawNodes([3, 3, 3, 4, 5, 5, 7])
        // Whoever draws the world fills in the text.
        begin("\(own.name)", running: "\(own.name)" + (own.operand == nil ? "" : " \"\""))
        if strategy == .leaders && target != "leader" { title = "\(own.name), nodes hit" }
        if dice.isSo(75, "dawn") { dawn = 1_000 }
        storm = dawn + dice.number(3, 12, "storm") * 1_000
        calm = 3_000
        drawNetwork(roundTrip: 50, patience: 200)
        drawDisk(slowest: 20)
        drawClients(of: own, asksLeader)
        drawSwarm(share: strategy == .uniform ? 100 : 35, hasDisk: dice.isSo(50, "disk faults"))
        if strategy == .leaders {
            timeline.append("every \(pace("leaders")) \(window)  crash \(target) for \(lasting("leaders"))")
            timeline.append("every \(pace("alone")) \(window)  isolate \(target) for \(lasting("alone"))")
        }
        for fault in own.faults where dice.isSo(50, "fault \(fault)") {
            let lasting = lasting("fault \(fault)")
            timeline.append("every \(pace("fault \(fault)")) \(window)  fault \"\(fault)\" on random 1 for \(lasting)")
        }
        timeline.append("at \(storm)ms  heal everything")
        expect.append("always \(own.name)-safety")
    }

    /// Ends the clients with the faults, and adds the quiet time after which these promises must hold.
    fileprivate mutating func demand(_ promises: [Promise], after quiet: Interval) {
        workloads = workloads.map { $0 + "  until \(storm)ms\n" }
        calm += quiet.nanoseconds / 1_000_000
        expect += promises.map { "always \($0.key)" }
    }

    private mutating func drawClients(of own: Scenario.OwnProtocol, _ asksLeader: Bool) {
        let rate = dice.one(of: [20, 50, 100, 300] as [Int64], "rate")
        let keys = dice.one(of: ["1", "2", "10"], "keys")
        let clients = "clients \(dice.one(of: [1, 4, 16] as [Int64], "clients"))  rate \(rate)/s  keys \(keys)"
        if own.isStore {
            workloads.append("workload kv\n  \(clients)\(asksLeader ? "\n  on leader" : "")\n")
            expect.append("always linearizable")
        }
        if !own.operations.isEmpty { workloads.append("workload own\n  \(clients)\n") }
    }
}
