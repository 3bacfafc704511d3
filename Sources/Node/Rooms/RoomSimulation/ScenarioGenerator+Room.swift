import MeshCore
package import ScenarioLanguage
import Scenarios

extension SimulatedTab {
    /// Generates a scenario in which tabs reload, freeze and lose their links and their hub, and then must agree.
    package static func generateScenario(seed: UInt64) throws(Scenario.ParseFailure) -> Scenario {
        var generator = ScenarioGenerator(seed: seed)
        generator.generateRoom()
        return try Scenario.parse(Array(generator.text.utf8), knowing: vocabulary).sampled(seed: seed)
    }
}

extension ScenarioGenerator {
    fileprivate mutating func generateRoom() {
        chooseNodeCount([3, 4, 4, 5, 6, 6, 8])
        begin("A room of tabs", running: "room")
        cluster.append("room id-seed \(chooser.number(1, 1_000_000, "ids"))")
        expect += ["messages", "offers", "connected", "convergence", "delivery", "media", "writes"].map {
            "always room-" + $0
        }
        let special = nodes < 5 ? "" : chooser.one(of: ["", "readers", "readers", "outsiders", "visitors"], "special")
        if special.utf8.count > 0 { cluster.append("room \(special) 1") }
        if special.utf8.first == UInt8(ascii: "r") { expect.append("always room-rights") }
        if special.utf8.first == UInt8(ascii: "o") { expect.append("always room-admission") }
        if chooser.chance(40, "has NATs") {
            cluster.append("room blocked-pairs \(chooser.number(20, 99, "blocked"))")
        } else if chooser.chance(30, "is sparse") {
            cluster.append("room full-mesh 2")
        }
        faultStart = chooser.one(of: [0, 2_000, 2_000], "dawn")
        faultEnd = faultStart + chooser.number(3, 10, "storm") * 1_000
        // Attempts time out within 15 s, and a calm period begins 10 s after the last failed link.
        let lastOperation = faultEnd + 32_000
        recoveryTime = 43_000
        network.append("latency uniform 100us..\(chooser.one(of: ["1ms", "10ms", "50ms"], "latency"))")
        cluster.append("room inbox on")
        var mix = "edit 15% set 5% write 30% send 12% broadcast 12% dht 10% vault 5% media 11%"
        var rate = 3
        if chooser.chance(50, "proposes") {
            mix = "edit 8% set 4% write 15% send 6% broadcast 6% dht 4% vault 2% media 5% propose 50%"
            rate = 6
            expect.append("always room-log")
        }
        workloads.append("workload room\n  clients \(nodes)  rate \(rate)/s  until \(lastOperation)ms  mix \(mix)\n")
        if chooser.chance(50, "uses Raft") {
            workloads.append("workload kv\n  clients 3  rate 4/s  until \(lastOperation)ms\n")
            expect.append("always linearizable")
        }
        generateSwarm(share: 20, hasDisk: true)
        let split = chooser.one(of: ["partition halves", "isolate random 1", "isolate n1"], "split how")
        generate(faults: [
            FaultRule("is split", 40, .throughout, split),
            FaultRule("has reloads", 50, .every("~2s", for: faultDuration("reloads")), "crash random 1"),
            FaultRule(.at(faultEnd), "heal everything"),
            FaultRule("loses the hub", 30, .at(faultEnd + 20_000), "crash n1"),
        ])
    }
}
