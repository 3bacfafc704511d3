import MeshBFT
import MeshCore
package import ScenarioLanguage
import Scenarios

extension BFTSubject {
    /// Generates a scenario with network, disk and process faults, and with as many Byzantine voters as are tolerated.
    package static func generateScenario(seed: UInt64) throws(Scenario.ParseFailure) -> Scenario {
        var generator = ScenarioGenerator(seed: seed)
        if !generator.hasRealSettings, generator.chooser.chance(10, "narrow links") {
            generator.generateBFTTransfer()
        } else if !generator.hasRealSettings, generator.chooser.chance(20, "returning voters") {
            generator.generateBFTCatchUp()
        } else {
            generator.generateBFT()
        }
        return try Scenario.parse(Array(generator.text.utf8), knowing: vocabulary).sampled(seed: seed)
    }
}

extension ScenarioGenerator {
    fileprivate mutating func generateBFT() {
        chooseNodeCount([4, 4, 4, 4, 5, 6, 7])
        begin("Byzantine consensus", running: "bft")
        title = "Byzantine consensus of \(nodes)"
        faultStart = 200
        faultEnd = faultStart + chooser.magnitude(1_200, 5_000, "storm")
        recoveryTime = BFTChecker.settlingTime.nanoseconds / 1_000_000 + 3_000
        let changesVoters = chooser.chance(35, "changes voters")
        let voters = changesVoters ? chooser.number(4, nodes, "voters") : nodes
        let byzantineCount = chooser.chance(80, "byzantine") ? (voters - 1) / 3 : 0
        let twins = chooser.chance(45, "twins") ? byzantineCount : 0
        generateBFTSettings()
        cluster.append(
            "bft voters \(voters)"
                + "  twins \(twins)  split-period \(chooser.one(of: [40, 150, 600] as [Int64], "split"))ms"
                + "  split-until \(faultEnd)ms")
        generateNetwork(roundTrip: 15, timeout: 100)
        generateDisk(slowest: 10)
        generateSwarm(share: chooser.one(of: [10, 25, 50], "swarm"), hasDisk: chooser.chance(50, "disk faults"))
        generate(faults: bftFaults)
        generateBFTWorkloads(honestCount: nodes - twins, changesVoters: changesVoters)
        timeline.append("at \(faultEnd)ms  heal everything")
        for node in nodes - byzantineCount + 1..<nodes + 1 { generateByzantineFaults(of: "n\(node)") }
        expect += ["always bft-safety", "always linearizable", "always bft-progress", "always bft-silence"]
    }

    private mutating func generateBFTSettings() {
        guard !hasRealSettings else { return useRealBFTSettings(checkpointBytes: BFT.Settings().checkpointBytes) }
        cluster.append(
            "bft view-timeout \(chooser.one(of: [30, 60, 150] as [Int64], "timeout"))ms"
                + "  checkpoint \(chooser.one(of: [1_024, 1_024, 4_096, 65_536] as [Int64], "checkpoint"))"
                + "  batch \(chooser.one(of: [100, 65_536] as [Int64], "batch"))"
                + "  session-limit \(chooser.one(of: [2, 64] as [Int64], "sessions"))")
    }

    private mutating func useRealBFTSettings(checkpointBytes: Int) {
        let real = BFT.Settings()
        cluster.append(
            "bft view-timeout \(real.viewTimeout)  batch-delay \(real.batchDelay)  chunk \(real.chunkBytes)"
                + "  checkpoint \(checkpointBytes)")
    }

    /// Generates large values on links that stay narrow, with the timeouts and the chunks of a real node.
    fileprivate mutating func generateBFTTransfer() {
        nodes = 4
        begin("Byzantine consensus", running: "bft")
        title = "Byzantine consensus on narrow links"
        // Real checkpoints would take 16 MiB of values.
        useRealBFTSettings(checkpointBytes: 32 << 10)
        let kibibytes = chooser.magnitude(8, 32, "value size")
        // From a fraction of a view timeout to many for one value.
        let width = "bandwidth \(max(kibibytes * 4 / chooser.magnitude(1, 16, "slowness"), 4))KiB/s  queue 16MiB"
        network.append("latency uniform 100us..\(chooser.one(of: [1, 20], "latency"))ms")
        (faultEnd, recoveryTime) = (8_000, 300_000)
        let values = "keys \(chooser.magnitude(2, 16, "keys"))  values \(kibibytes)KiB  mix put 100%"
        if chooser.chance(30, "all are narrow") {
            network.append(width)
            workloads.append("workload kv\n  clients 2  rate 4/s  \(values)  until 1s\n")
        } else {
            network.append("link any -> n1 \(width)")
            workloads.append("workload kv\n  clients 2  rate 6/s  \(values)  on n2..n4  until 6s\n")
            timeline.append("at 0s  crash n1 for \(faultEnd)ms")
            if chooser.chance(50, "byzantine") {
                let fault = chooser.one(of: ["withholds", "replays", "mutates"], "server")
                timeline.append("at \(faultEnd)ms  fault \"\(fault)\" on n\(chooser.number(2, 4, "faulty server"))")
            }
        }
        expect += ["always bft-safety", "always bft-progress", "always bft-silence"]
    }

    /// Generates honest voters that miss checkpoints in turn, and a Byzantine one that misbehaves as each returns.
    ///
    /// If it misbehaved during the absence too, the others would have no quorum, and nobody would fall behind.
    fileprivate mutating func generateBFTCatchUp() {
        nodes = 4
        begin("Byzantine consensus", running: "bft")
        title = "Byzantine consensus with returning voters"
        let chunkBytes: Int64 = chooser.one(of: [1_024, 65_536] as [Int64], "chunk")
        cluster.append("bft view-timeout 60ms  checkpoint 1024  chunk \(chunkBytes)")
        network.append("latency uniform 1ms..5ms")
        faultEnd = 0
        for round in 0..<chooser.number(6, 12, "absences") {
            let absence: Int64 = chooser.number(400, 800, "absence \(round)")
            let fault: String = chooser.one(of: ["mutates", "mutates", "withholds", "replays"], "server \(round)")
            timeline.append("at \(faultEnd)ms  crash n\(round % 3 + 1) for \(absence)ms")
            timeline.append("at \(faultEnd + absence)ms  fault \"\(fault)\" on n4 for 300ms")
            faultEnd += absence + 300
        }
        recoveryTime = BFTChecker.settlingTime.nanoseconds / 1_000_000 + 3_000
        workloads.append(
            "workload kv\n  clients 4  rate 30/s  keys 3  values 512B  on n1..n3  until \(faultEnd)ms\n"
                + "  mix put 80% get 20%\n")
        expect += ["always bft-safety", "always linearizable", "always bft-progress", "always bft-silence"]
    }

    private var bftFaults: [FaultRule] {
        let absence = chooser.one(of: ["isolate random 1", "crash random 1", "partition halves"], "absence")
        return [
            FaultRule("long absence", 40, .absence(percent: 50), absence),
            // A node that is back at once is still in the view in which it has voted.
            FaultRule("quick restarts", 35, .every("~150ms", for: "1ms"), "crash random 1 losing unsynced"),
            FaultRule("power cut", 20, .at(faultEnd - 20, for: "10ms"), "crash all losing unsynced"),
        ]
            + ["slow cryptography", "cryptography fails"].map {
                FaultRule($0, 20, .recurring($0), "fault \"\($0)\" on random 1")
            }
    }

    private mutating func generateByzantineFaults(of node: String) {
        for fault in ["withholds", "replays", "mutates", "floods"]
        where chooser.chance(fault == "mutates" ? 60 : 25, "\(node) \(fault)") {
            let action = "fault \"\(fault)\" on \(node)"
            // Progress must not depend on a Byzantine node's returning to the protocol.
            generate(faults: [
                FaultRule(.throughout, action), FaultRule("\(node) \(fault) for ever", 50, .at(faultEnd + 1), action),
            ])
        }
        let time = chooser.number(faultStart, faultEnd - 500, "wiped at")
        generate(faults: [FaultRule("\(node) is wiped", 15, .at(time, for: "50ms"), "crash \(node) wiped")])
    }

    private mutating func generateBFTWorkloads(honestCount: Int64, changesVoters: Bool) {
        let rate = chooser.one(of: [20, 60, 200] as [Int64], "rate")
        let end = "until \(faultEnd)ms"
        let keys = chooser.one(of: ["1", "3", "20"], "keys")
        let load = "rate \(rate)/s  keys \(keys)  \(end)\n  mix put 40% get 40% cas 20%\n"
        let clients = chooser.one(of: [4, 16] as [Int64], "clients")
        workloads.append("workload kv\n  clients \(clients)  \(load)  on n1..n\(honestCount)\n")
        if chooser.chance(50, "retries") {
            // A session belongs to the node that opened it, so clients that roam are mostly refused.
            let last = chooser.chance(25, "roaming") ? honestCount : 1
            let target = last > 1 ? "n1..n\(last)" : "n1"
            workloads.append("workload kv\n  clients 3  \(load)  on \(target)\n  sessions on  retry 100ms\n")
        }
        // A storm can be too short or too harsh for any decision, so a few clients follow it.
        let afterwards: Int64 = 2_000
        workloads.append(
            "workload kv\n  clients 4  rate 10/s  keys 1  from \(faultEnd)ms until \(faultEnd + afterwards)ms\n"
                + "  on n1..n\(honestCount)\n")
        recoveryTime += afterwards
        workloads.append(
            "workload own\n  clients \(nodes)  rate \(changesVoters ? 12 : 8)/s  \(end)\n"
                + (changesVoters ? "  mix approve 80% propose 20%\n" : "  mix propose 100%\n"))
    }
}
