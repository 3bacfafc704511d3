import MeshCore

/// Generates Raft scenarios in which conditions last or repeat, so that the group must be stable and not only recover.
extension ScenarioGenerator {
    mutating func generateRaftStability() {
        switch chooser.number(below: 3, "stability") {
        case 0: generateUnfitPreferredVoter()
        case 1: generateQuiescentLearners()
        case _: generateSaturatedLinks()
        }
        expect += ["always raft-safety", "always raft-stability"]
    }

    /// Generates a network and disks that are fast enough for `raft-stability` with the default timeouts.
    private mutating func generateFastEnvironment() {
        network.append("latency uniform 100us..\(chooser.number(1, 6, "latency"))ms")
        if chooser.chance(50, "disk") { disk.append("write 20us..200us  fsync 50us..1ms") }
    }

    /// Generates writes at 70 to 400 percent of the links' capacity, with values from small to the largest allowed.
    private mutating func generateSaturatedLinks() {
        chooseNodeCount([2, 3, 3, 3, 5])
        begin("Raft on saturated links", running: "raft")
        if chooser.chance(20, "pre-vote off") { cluster.append("raft pre-vote off") }
        if chooser.chance(20, "leases") { cluster.append("raft lease-drift 5%") }
        cluster.append("raft snapshot-after \(chooser.one(of: [0, 50] as [Int64], "snapshot after"))")
        generateFastEnvironment()
        let bandwidth = chooser.one(of: [64, 128, 256, 512] as [Int64], "bandwidth")
        network.append("bandwidth \(bandwidth)KiB/s")
        // A value takes between 8 ms and 2 s.
        let size = min(max(bandwidth * 2 >> chooser.number(0, 8, "value size"), 1), 255)
        // The clients' outstanding writes fill a link for up to two seconds.
        let clients = min(max(bandwidth * chooser.number(5, 20, "backlog") / 10 / size, 2), 128)
        let rate = max(bandwidth * chooser.number(70, 400, "load") / 100 / size, 1)
        faultEnd = chooser.number(6, 8, "storm") * 1_000
        // A write is forwarded and then replicated, each time behind others.
        recoveryTime = 3_000 + 4_000 * size / bandwidth
        var text = "workload kv\n  clients \(clients)  rate \(rate)/s  keys 4  values \(size)KiB\n"
        if chooser.chance(50, "on leader") { text += "  on leader\n" }
        text += chooser.chance(70, "only writes") ? "  mix put 100%\n" : "  mix put 80% get 20%  reads index\n"
        workloads.append(text + "  from 3s until \(faultEnd)ms\n")
        // The follower then catches up, by entries or by a snapshot, while the load continues.
        if nodes > 2 && chooser.chance(25, "absent follower") {
            timeline.append("at 4s  crash random follower for \(length(200, 1_500, "absence"))")
        }
        // With larger values there are so few operations that the crash may hit them all.
        if size * 4 <= bandwidth { expect.append("committed >= 1") }
    }

    /// Generates a fault that hits the preferred voter again and again.
    private mutating func generateUnfitPreferredVoter() {
        chooseNodeCount([3, 3, 3, 5])
        begin("Raft with an unfit preferred voter", running: "raft")
        cluster.append("raft priority n1 10")
        if chooser.chance(30, "second priority") { cluster.append("raft priority n2 5") }
        generateFastEnvironment()
        faultEnd = 45_000
        recoveryTime = 5_000
        workloads.append("workload propose rate 4/s on n2 until \(faultEnd)ms\n")
        let fault = chooser.one(
            of: [
                "crash n1 losing unsynced", "stall disk on n1", "slow disk on n1 to 300ms..500ms", "pause n1",
                "isolate n1",
            ],
            "repeated fault")
        let lasting = chooser.number(700, 1_000, "fault length")
        let interval = lasting + chooser.number(500, 1_000, "fault pause")
        timeline.append("every \(interval)ms from 4s until \(faultEnd)ms  \(fault) for \(lasting)ms")
        expect.append("always raft-settles")
    }

    /// Generates a learner that needs a quiescent group: because it restarts, or for a request after the leader's
    /// crash.
    private mutating func generateQuiescentLearners() {
        chooseNodeCount([4, 4, 5])
        begin(
            "Raft with learners in a quiescent group", running: chooser.chance(25, "detector") ? "raft, swim" : "raft")
        cluster.append("raft voters n1..n3  learner \(nodes == 4 ? "n4" : "n4..n5")")
        cluster.append("raft quiesce-after \(chooser.number(1, 10, "quiesce after"))")
        generateFastEnvironment()
        faultEnd = 6_000
        recoveryTime = 9_000
        workloads.append("workload kv\n  rate 20/s  on n1..n3  from 1s until 3s\n  mix put 100%\n")
        if chooser.chance(30, "dead leader") {
            timeline.append("at \(faultEnd)ms  crash leader")
            workloads.append("workload propose rate 2/s on n4 from \(faultEnd)ms\n")
            expect.append("within 8s after crash: one leader")
        } else {
            timeline.append("at 5s  crash n4 losing unsynced")
            timeline.append("at \(5_000 + chooser.number(1, 1_000, "absence"))ms  restart n4")
            expect += ["within 5s after restart: caught up", "at end: asleep"]
        }
    }
}
