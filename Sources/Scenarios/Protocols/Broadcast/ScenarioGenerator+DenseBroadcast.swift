import MeshCore

/// Generates short scenarios for broadcasts in small clusters, with dense faults.
extension ScenarioGenerator {
    mutating func generateDenseBroadcast() {
        let isTree = chooser.chance(60, "tree")
        chooseNodeCount(isTree ? [2, 2, 3, 5, 5, 10] : [3, 5, 8])
        begin("", running: isTree ? "plumtree" : "broadcast")
        title = "\(isTree ? "Plumtree" : "Broadcasts"), dense faults"
        faultStart = 2_000
        faultEnd = faultStart + chooser.number(4, 8, "storm") * 1_000
        network.append("latency uniform 1ms..\(chooser.one(of: [20, 60], "latency"))ms")
        let kinds = isTree ? ["payload", "have", "graft"].map { "plumtree.\($0)" } : ["broadcast.receipt"]
        let targets = FaultTargets(timeout: 1_000, latency: 20, nodes: ["n1", "n2"], messageKinds: kinds)
        generateMessageFaults(targets, share: 50)
        generateFaultSequences(targets, count: 2)
        workloads.append(
            "workload broadcast\n  rate \(chooser.magnitude(5, 60, "broadcast rate"))/s  values 64B"
                + "  from 1s until \(faultEnd + 1_000)ms\n" + (isTree ? "" : "  mix broadcast 70% send 30%\n"))
        expect.append("always broadcast-safety")
        guard !isTree || chooser.chance(25, "short memory") else {
            cluster.append("plumtree keep 60s  graft-retry \(chooser.magnitude(250, 2_000, "graft retry"))ms")
            if nodes > 5 { cluster.append("hyparview active 3  beat 200ms") }
            // Delayed messages arrive within twelve seconds.
            recoveryTime = 30_000
            expect.append("always broadcast-reaches-all")
            return endFaults()
        }
        // Messages and nodes may be away for longer than messages are remembered.
        cluster.append(
            isTree
                ? "plumtree keep 1s  seen 4s  compare 500ms"
                : "broadcast seen 4s  receipt 200ms  ttl \(chooser.number(1, 4, "time to live"))"
                    + "  degree \(chooser.one(of: [0, 2], "links each"))")
        let absence = chooser.number(4_000, 20_000, "absence")
        timeline.append("at \(length(faultStart, faultEnd, "absent from"))  pause random 1 for \(absence)ms")
        recoveryTime = absence + 2_000
    }
}
