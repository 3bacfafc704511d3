import MeshCore

/// Generates short scenarios for the gossip state, with dense faults and with sizes over several orders of magnitude.
extension ScenarioGenerator {
    mutating func generateDenseGossip() {
        chooseNodeCount([2, 3, 3, 4])
        hasFixedSettings = true
        begin("Gossip", running: "gossip")
        title = "Gossip, dense faults"
        if chooser.chance(6, "narrow links") { return generateBacklog() }
        faultEnd = chooser.number(2, 4, "storm") * 1_000
        recoveryTime = 12_000
        cluster.append("gossip interval 250ms  message-limit \(chooser.magnitude(768, 8_192, "message limit"))B")
        network.append("latency uniform 1ms..20ms")
        disk.append("fsync 100us..3ms  segment 4KiB  torn-writes on")
        let mix = chooser.one(of: ["set 100%", "set 70% delete 30%"], "gossip mix")
        workloads.append(
            "workload gossip\n  clients 4  rate \(chooser.magnitude(5, 80, "gossip rate"))/s"
                + "  keys \(chooser.magnitude(4, 1_000, "gossip keys"))  until \(faultEnd)ms\n  mix \(mix)\n")
        let kinds = ["push", "digest", "summary", "entries", "symbols"].map { "gossip.\($0)" }
        let targets = FaultTargets(timeout: 400, latency: 20, nodes: ["n1", "n2"], messageKinds: kinds)
        generateMessageFaults(targets, share: 25)
        generateFaultSequences(targets, count: 1)
        if chooser.chance(50, "long absence") { timeline.append("at \(length(0, 1_000, "absent from"))  isolate n2") }
        if chooser.chance(50, "expiry") { generateExpiry() }
        expect += ["always gossip-safety", "always gossip-convergence"]
        endFaults()
    }

    /// Generates a node that lacks half a minute's worth of a narrow link; it may take twice as long to catch up.
    private mutating func generateBacklog() {
        let bandwidth = chooser.one(of: [8, 16] as [Int64], "bandwidth")
        (faultEnd, recoveryTime) = (6_000, 80_000)
        nodes = 2
        cluster[0] = "nodes 2"
        network.append("latency uniform 1ms..20ms  bandwidth \(bandwidth)KiB/s")
        workloads.append(
            "workload gossip\n  rate \(bandwidth * 6)/s  keys 10000  values 1KiB  on n1  until 5s\n  mix set 100%\n")
        timeline += ["at 0s  isolate n2", "at \(faultEnd)ms  heal everything"]
        expect += ["always gossip-safety", "within 70s after heal everything: converged"]
    }

    /// Writes a value that must be gone by the end, on a node whose clock is wrong within the drift limit.
    private mutating func generateExpiry() {
        let sign = chooser.one(of: ["+", "-"], "skew sign")
        timeline += [
            "at 0s  clock n1 skew \(sign)\(chooser.number(0, 55, "skew") * 1_000_000 + 203_417)us",
            "at \(length(1_001, 1_500, "write"))  set \"lease\" = \"held\" expires \(length(200, 2_000, "life")) on n1",
        ]
        expect.append("at end: nobody knows \"lease\"")
    }
}
