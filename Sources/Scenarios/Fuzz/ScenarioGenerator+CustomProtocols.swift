import MeshCore
import Simulator

/// Generates scenarios for custom protocols.
extension ScenarioGenerator {
    /// - Parameters:
    ///   - target: The nodes that the strategy ``FuzzStrategy/leaders`` targets.
    ///   - asksLeader: Whether key-value clients send their requests to the leader.
    mutating func generateScenario(
        of custom: Scenario.CustomProtocol, targeting target: String, asking asksLeader: Bool
    ) {
        chooseNodeCount(custom.acceptedNodeCounts(among: [3, 3, 3, 4, 5, 5, 7]))
        // The caller fills in the operand.
        begin("\(custom.name)", running: "\(custom.name)" + (custom.operand == nil ? "" : " \"\""))
        if strategy == .leaders && target != "leader" { title = "\(custom.name), nodes hit" }
        if chooser.chance(75, "dawn") { faultStart = 1_000 }
        faultEnd = faultStart + chooser.number(3, 12, "storm") * 1_000
        recoveryTime = 3_000
        generateNetwork(roundTrip: 50, timeout: 200)
        generateDisk(slowest: 20)
        generateClients(of: custom, asksLeader)
        generateSwarm(share: strategy == .uniform ? 100 : 35, hasDisk: chooser.chance(50, "disk faults"))
        if strategy == .leaders {
            generate(faults: [
                FaultRule(.recurring("leaders"), "crash \(target)"),
                FaultRule(.recurring("alone"), "isolate \(target)"),
            ])
        }
        generate(
            faults: custom.faults.map {
                FaultRule("fault \($0)", 50, .recurring("fault \($0)"), "fault \(quoted($0)) on random 1")
            })
        timeline.append("at \(faultEnd)ms  heal everything")
    }

    /// Stops the clients when the faults end, appends a fault-free period and expects these properties after it.
    mutating func expectAfterRecovery(_ properties: [Property], after faultFreeTime: Interval) {
        workloads = workloads.map { $0 + "  until \(faultEnd)ms\n" }
        recoveryTime += faultFreeTime.nanoseconds / 1_000_000
        expect += properties.map { "always \($0.key)" }
    }

    private mutating func generateClients(of custom: Scenario.CustomProtocol, _ asksLeader: Bool) {
        let rate = chooser.one(of: [20, 50, 100, 300] as [Int64], "rate")
        let keys = chooser.one(of: ["1", "2", "10"], "keys")
        let clients = "clients \(chooser.one(of: [1, 4, 16] as [Int64], "clients"))  rate \(rate)/s  keys \(keys)"
        if custom.isStore {
            workloads.append("workload kv\n  \(clients)\(storeMix)\(asksLeader ? "\n  on leader" : "")\n")
            expect.append("always linearizable")
        }
        if !custom.operations.isEmpty { workloads.append("workload own\n  \(clients)\n") }
    }
}
