import MeshCore
import MeshOverlay
package import ScenarioLanguage
import Scenarios

extension SimulatedOverlayNode {
    /// Generates a scenario in which an overlay must recover from churn and partitions, and then deliver everything.
    package static func generateScenario(seed: UInt64) throws(Scenario.ParseFailure) -> Scenario {
        var generator = ScenarioGenerator(seed: seed)
        generator.generateOverlay()
        return try Scenario.parse(Array(generator.text.utf8), knowing: vocabulary).sampled(seed: seed)
    }
}

extension ScenarioGenerator {
    fileprivate mutating func generateOverlay() {
        chooseNodeCount(hasRealSettings ? [10] : [5, 7, 10, 10, 15, 15, 24, 30, 40])
        begin("An overlay", running: "overlay")
        let maxima = hasRealSettings ? [Int64(Overlay.Settings().maxPeers)] : [3, 3, 3, 4, 5, 8]
        let maximum = min(chooser.one(of: maxima, "maximum"), nodes - 2)
        cluster.append("overlay max-peers \(maximum)  id-seed \(chooser.number(1, 1_000_000, "ids"))")
        if !hasRealSettings, chooser.chance(30, "has minimum") {
            cluster.append("overlay min-peers \(chooser.number(0, maximum, "min"))")
        }
        if chooser.chance(25, "has voters") { cluster.append("overlay voters 3") }
        if hasRealSettings || nodes <= 10 && chooser.chance(20, "has membership") {
            cluster.append("overlay membership on")
        }
        if hasRealSettings || chooser.chance(40, "has sessions") { cluster.append("overlay sessions on") }
        faultStart = chooser.one(of: [0, 2_000, 2_000], "dawn")
        faultEnd = faultStart + chooser.number(3, 15, "storm") * 1_000
        // Links time out within 6 s, and a calm period begins 10 s later.
        let lastOperation = faultEnd + 22_000
        recoveryTime = 38_000
        network.append("latency uniform 100us..\(chooser.one(of: ["1ms", "10ms", "50ms"], "latency"))")
        let isProtected = chooser.chance(40, "is protected")
        let messages = isProtected ? "send 10% sign 10% seal 10%" : "send 30%"
        let mix = "\(messages) route \(maximum > 3 ? "50% resize 10%" : "60%") broadcast 10%"
        workloads.append("workload overlay\n  clients \(nodes)  rate 10/s  until \(lastOperation)ms  mix \(mix)\n")
        if chooser.chance(15, "has slow node") { network.append("link n1 <-> any latency 60ms") }
        generateSwarm(share: 20, hasDisk: false)
        let split = chooser.one(of: ["partition halves", "isolate random 1", "isolate minority"], "split how")
        let (attacks, lost) = (
            isProtected ? ["tampers", "sealing fails"] : [], chooser.number(1, (nodes - 1) / 2, "lost nodes")
        )
        generate(faults: [
            FaultRule("is split", 40, .throughout, split),
            FaultRule("has churn", 40, .every("~2s", for: faultDuration("churn")), "crash random \(max(nodes / 5, 1))"),
        ])
        generate(
            faults: attacks.map { FaultRule(.throughout, "fault \"\($0)\" on random \(chooser.number(1, nodes, $0))") })
        generate(faults: [
            FaultRule(.at(faultEnd), "heal everything"),
            FaultRule("loses nodes", 50, .at(faultEnd), "crash random \(lost)"),
        ])
        expect += ["safety", "connected", "minimum", "delivery"].map { "always overlay-" + $0 }
    }
}
