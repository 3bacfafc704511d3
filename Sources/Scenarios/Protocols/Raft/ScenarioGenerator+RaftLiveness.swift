import MeshCore

/// Generates Raft scenarios with few faults but adverse conditions that last, under which the group must still work.
///
/// After a storm of faults only a generous deadline is fair, and a group that is merely slow meets it. Here each
/// condition is chosen independently, and the expectations are as strict as the chosen ones allow.
extension ScenarioGenerator {
    mutating func generateRaftLiveness() {
        chooseNodeCount([3, 3, 3, 5, 5])
        let voters = nodes
        let hasSpares = chooser.chance(12, "unreachable members")
        if hasSpares { nodes += chooser.number(1, voters + 1, "spare nodes") }
        begin("Raft", running: "raft")
        title = "Raft under lasting conditions"
        hasFixedSettings = true
        let timeout = chooser.one(of: [150, 500, 1_000] as [Int64], "election timeout")
        cluster.append("raft voters n1..n\(voters)  election-timeout \(timeout)ms..\(timeout * 2)ms  heartbeat 50ms")
        let latency = chooser.one(of: [1, timeout / 20, timeout / 8, timeout / 8], "latency")
        network.append("latency uniform \(latency * 700)us..\(latency)ms")
        faultStart = timeout * 4 + 1_000
        faultEnd = faultStart + chooser.number(4, 10, "storm") * 1_000
        recoveryTime = timeout * 20 + 2_000
        expect.append("always raft-safety")
        if chooser.chance(70, "snapshots") { cluster.append("raft snapshot-after 5") }
        if chooser.chance(50, "check-quorum off"), !hasSpares { cluster.append("raft check-quorum off") }
        let hasSlowDisks = chooser.chance(35, "slow disks") && timeout < 500
        if hasSlowDisks { generateSlowDisks(timeout) }
        if hasSpares { generateUnreachableMembers(after: voters) }
        if voters > 3, !hasSpares, chooser.chance(70, "partial partition") { return generatePartialPartition() }
        expect.append("always raft-settles")
        let hasNarrowLink = chooser.chance(15, "narrow link")
        let isHealthy = !hasSlowDisks && !hasSpares && !hasNarrowLink
        let mayQuiesce = isHealthy && chooser.chance(25, "quiescence")
        generateLightLoad(hasNarrowLink: hasNarrowLink, mayQuiesce: mayQuiesce)
        // A group may quiesce before it has transferred the leadership.
        if isHealthy, !mayQuiesce, chooser.chance(60, "priorities") {
            cluster.append("raft priority n1 10")
            expect.append("at end: leader is n1")
        }
        guard chooser.chance(mayQuiesce ? 25 : 90, "outage") else {
            if isHealthy { expect.append("always raft-stability") }
            return
        }
        generateOutage(deadline: isHealthy && !mayQuiesce ? timeout * 2 + latency * 8 + 2_000 : nil)
    }

    /// Generates disks on which an election takes longer than its timeout.
    private mutating func generateSlowDisks(_ timeout: Int64) {
        let fastest = chooser.number(timeout, timeout * 5 / 3, "fsync")
        disk.append("fsync \(fastest)ms..\(fastest * 9 / 5)ms")
        recoveryTime += 30_000
    }

    /// Adds nodes that nobody can reach, and removes them again.
    private mutating func generateUnreachableMembers(after voters: Int64) {
        let (spares, role) = ("n\(voters + 1)..n\(nodes)", chooser.one(of: ["", "", " as promotable"], "role"))
        network.append("link n1..n\(voters) <-> \(spares) loss 100%")
        timeline += ["at \(faultStart)ms  add \(spares)\(role)", "at \(faultEnd)ms  remove \(spares)"]
    }

    /// Cuts links permanently, but none among the majority of n1, n2 and n3.
    private mutating func generatePartialPartition() {
        timeline.append("at \(faultStart - 1_000)ms  transfer leader to n\(chooser.one(of: [3, 4, 4, 5], "leader"))")
        for outsider in 4...nodes {
            for other in 1..<outsider where chooser.chance(70, "cut \(outsider) \(other)") {
                timeline.append("at \(faultStart + 1_000)ms  cut n\(outsider) <-> n\(other)")
            }
        }
        // Nodes without a link to the leader cannot catch up, so only progress is expected.
        recoveryTime += 6_000
        let start = faultEnd + recoveryTime - 10_000
        workloads.append("workload propose clients 30 rate 5/s on n1..n3 from \(start)ms\n")
        expect.append("at end: progress")
    }

    /// Generates writes that fill half of a narrow link, or that come about as often as the group quiesces.
    private mutating func generateLightLoad(hasNarrowLink: Bool, mayQuiesce: Bool) {
        var load = "clients 9  rate 5/s"
        if hasNarrowLink {
            let bandwidth = chooser.one(of: [32, 64, 128] as [Int64], "bandwidth")
            network.append("link any -> n1 bandwidth \(bandwidth)KiB/s")
            load += "  values \(bandwidth * 64)B"
            recoveryTime += 16_000
        } else if mayQuiesce {
            let heartbeats = chooser.number(2, 5, "quiesce after")
            cluster.append("raft quiesce-after \(heartbeats)")
            load = "rate \(chooser.number(14, 20, "rate") / heartbeats)/s"
        }
        workloads.append("workload kv\n  \(load)  until \(faultEnd)ms\n  mix put 100%\n")
    }

    /// Takes n1 out for a while; afterwards it may miss one kind of message until the faults end.
    ///
    /// - Parameter deadline: The milliseconds within which it must then catch up.
    private mutating func generateOutage(deadline: Int64?) {
        let (fault, manner) = chooser.one(of: Self.outages, "outage kind")
        timeline.append("at \(faultStart)ms  \(fault) n1\(manner) for \(length(1_000, 4_000, "absence"))")
        if chooser.chance(60, "lost messages") {
            let kind = chooser.one(of: ["append", "appendReply", "snapshot", "snapshot"], "lost kind")
            timeline.append("at \(faultStart)ms  loss 100% on n1 of raft.\(kind)")
        }
        timeline.append("at \(faultEnd)ms  heal everything")
        if let deadline { expect.append("within \(deadline)ms after heal everything: caught up") }
    }
}
