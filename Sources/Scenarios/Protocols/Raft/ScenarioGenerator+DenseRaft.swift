import MeshCore

/// Generates short Raft scenarios with dense faults, each of which exercises one part of the protocol.
extension ScenarioGenerator {
    mutating func generateDenseRaft(_ kind: RaftKind) {
        expect.append("always raft-safety")
        switch kind {
        case .changingMembers: generateDenseChanges()
        case .faultyDisks: generateDenseDiskFaults()
        case .fixedMembers:
            switch chooser.number(below: 10, "dense part") {
            case 0..<3: generateDenseElections()
            case 3..<6: generateDenseReplication()
            case _: generateDenseReads()
            }
        }
    }

    /// Sets up a group whose elections take a few message delays.
    ///
    /// - Parameters:
    ///   - latencies: The choices for the longest delay of a message, in percent of the election timeout.
    ///   - heartbeats: The choices for the heartbeat interval, likewise.
    private mutating func beginDenseRaft(
        _ what: String, latencies: [Int64], heartbeats: [Int64] = [20, 30, 60, 80], needsCheckQuorum: Bool = false
    ) -> FaultTargets {
        begin(what, running: "raft")
        title = "\(what), dense faults"
        let timeout: Int64 = 100
        faultEnd = timeout * chooser.number(20, 40, "storm")
        let longest = timeout + chooser.one(of: [20, 50, 100] as [Int64], "election spread")
        let heartbeat = chooser.one(of: heartbeats, "heartbeat")
        cluster.append("raft election-timeout \(timeout)ms..\(longest)ms  heartbeat \(heartbeat)ms")
        if chooser.chance(50, "pre-vote off") { cluster.append("raft pre-vote off") }
        if !needsCheckQuorum, chooser.chance(50, "check-quorum off") { cluster.append("raft check-quorum off") }
        let latency = chooser.one(of: latencies, "latency")
        network.append("latency uniform \(latency * 100)us..\(latency)ms")
        if chooser.chance(30, "loss") { network.append("loss \(chooser.number(1, 30, "loss share"))%") }
        disk.append("fsync 100us..\(chooser.one(of: [1, 3, 10] as [Int64], "fsync"))ms  segment 4KiB  torn-writes on")
        return FaultTargets(
            timeout: timeout, latency: latency, nodes: ["leader"], messageKinds: ["raft.append", "raft.appendReply"],
            events: ["leader elected"])
    }

    private mutating func generateDenseElections() {
        chooseNodeCount([3, 3, 4, 5, 5])
        var targets = beginDenseRaft("Raft elections", latencies: [30, 60, 80, 100])
        faultEnd *= 2
        targets.messageKinds = ["raft.preVoteReply", "raft.vote", "raft.voteReply", "raft.voteReply, raft.vote"]
        targets.nodes += ["n1", "n2"]
        targets.actions = ["transfer leadership"]
        generateMessageFaults(targets, share: 40)
        generateLeaderChanges(targets, tenure: 1...targets.timeout)
        if chooser.chance(50, "sequences") { generateFaultSequences(targets, count: 1) }
    }

    private mutating func generateDenseReplication() {
        chooseNodeCount([3, 3, 5, 5])
        var targets = beginDenseRaft("Raft replication", latencies: [5, 10, 20, 40])
        cluster.append("raft batch \(chooser.one(of: [1, 1, 2, 64] as [Int64], "batch size"))")
        if chooser.chance(40, "no-op off") { cluster.append("raft no-op off") }
        if chooser.chance(40, "snapshots") { generateFrequentSnapshots(&targets) }
        // A client whose request is lost waits longer than the run lasts.
        workloads.append("workload propose clients 400 rate \(chooser.one(of: [20, 50, 150], "rate"))/s\n")
        generateMessageFaults(targets, share: 50)
        generateLeaderChanges(targets, tenure: targets.latency * 2...targets.timeout * 3)
        if chooser.chance(70, "sequences") { generateFaultSequences(targets, count: 1) }
    }

    private mutating func generateFrequentSnapshots(_ targets: inout FaultTargets) {
        cluster.append("raft snapshot-after \(chooser.magnitude(1, 16, "snapshot after"))")
        targets.messageKinds.append("raft.snapshot")
        targets.events.append("snapshot installed")
    }

    private mutating func generateDenseReads() {
        chooseNodeCount([3])
        let drift = chooser.one(of: [0, 0, 1, 1, 1, 40] as [Int64], "lease drift")
        // A lease must last longer than a heartbeat interval.
        let targets = beginDenseRaft(
            "Raft reads", latencies: [2, 5, 10], heartbeats: drift > 1 ? [20] : [20, 40, 80],
            needsCheckQuorum: drift > 0)
        faultEnd = faultEnd * 2 / 3
        if drift > 0 { generateLeases(drift: drift) }
        expect.append("always linearizable")
        if chooser.chance(20, "quiescence") { return generateReadBursts(targets) }
        generateReadsAndWrites(during: "")
        if chooser.chance(30, "transfers") {
            timeline.append("every ~\(targets.timeout * 4)ms  transfer leadership")
            let delay = chooser.number(1, targets.latency * 3, "transfer fault")
            timeline.append("whenever transfer after \(delay)ms  \(fault(at: "leader", targets, "transfer"))")
        } else {
            generateLeaderChanges(targets, tenure: targets.timeout / 2...targets.timeout * 3)
        }
        generateMessageFaults(targets, share: 15)
        if chooser.chance(40, "sequences") { generateFaultSequences(targets, count: 1) }
    }

    /// Generates enough reads of one key to notice a value that is stale for a few milliseconds.
    private mutating func generateReadsAndWrites(during window: String) {
        workloads.append("workload kv\n  clients 100  rate 100/s  keys 1\(window)\n  mix put 100%\n")
        workloads.append("workload kv\n  clients 400  rate 300/s  keys 1\(window)\n  mix get 100%  reads index\n")
    }

    /// Generates bursts of requests, between which the group quiesces; a fault follows the start of each.
    private mutating func generateReadBursts(_ targets: FaultTargets) {
        cluster.append("raft quiesce-after 2")
        let length = targets.timeout * 4
        faultEnd = length * 11
        let fault = chooser.one(of: ["isolate leader", "cut leader -> any", "cut any -> leader"], "burst fault")
        for start in stride(from: length * 2, to: faultEnd, by: Int(length * 2)) {
            generateReadsAndWrites(during: "  from \(start)ms until \(start + length)ms")
            let delay = chooser.number(1, targets.timeout / 3, "burst fault after \(start)")
            timeline.append("at \(start + delay)ms  \(fault) for \(length)ms")
        }
    }

    /// Enables leases, with clocks that drift as far as they may.
    private mutating func generateLeases(drift: Int64) {
        cluster.append("raft lease-drift \(drift)%")
        for (target, sign) in [("leader", "-"), ("followers", "+")] {
            timeline.append("whenever leader elected  clock \(target) drift \(sign)\(drift * 10_000)ppm")
        }
    }

    private mutating func generateDenseChanges() {
        let voters = chooser.one(of: [3, 3, 4, 4, 5] as [Int64], "voters")
        nodes = voters + chooser.number(1, 2, "spare nodes")
        var targets = beginDenseRaft("Raft configuration changes", latencies: [2, 10, 20], needsCheckQuorum: true)
        cluster.append("raft voters n1..n\(voters)")
        if chooser.chance(60, "snapshots") { generateFrequentSnapshots(&targets) }
        targets.actions = [
            "add random 1", "remove random follower", "remove leader", "change voters to random 3",
            "add random 1 as learner", "promote random 1", "demote random follower", "change voters to n1..n\(voters)",
        ]
        targets.events.append("change")
        for ordinal in 1...Int64(4) {
            let delay = chooser.magnitude(1, targets.timeout * 2, "change \(ordinal) after")
            let trigger = ordinal <= 2 ? "every ~\(targets.timeout * 2)ms" : "whenever leader elected after \(delay)ms"
            timeline.append("\(trigger)  \(chooser.one(of: targets.actions, "change \(ordinal)"))")
        }
        workloads.append("workload propose clients 100 rate 20/s\n")
        generateMessageFaults(targets, share: 25)
        generateLeaderChanges(targets, tenure: targets.latency...targets.timeout * 6)
        generateFaultSequences(targets, count: 1)
    }

    /// Generates a log with many segments and snapshots, on disks that lose power or data again and again.
    private mutating func generateDenseDiskFaults() {
        chooseNodeCount([3])
        var targets = beginDenseRaft("Raft on failing disks", latencies: [2, 10])
        faultEnd /= 2
        disk = ["fsync 1ms..\(chooser.one(of: [2, 10] as [Int64], "fsync"))ms  torn-writes on"]
        disk.append("segment 4KiB  image-after \(chooser.one(of: [4, 8, 16] as [Int64], "image after"))KiB")
        if chooser.chance(50, "snapshots") { generateFrequentSnapshots(&targets) }
        workloads.append("workload propose clients 200 rate 100/s\n")
        guard chooser.chance(40, "damage of disks") else {
            if chooser.chance(30, "failed operations") {
                let fault = chooser.one(of: ["disk full", "failed write", "failed fsync"], "failed operation")
                timeline.append("every ~300ms  \(fault) on random 1 for 30ms")
                disk.append("restart-after 50ms")
            }
            let side = chooser.one(of: ["before", "after"], "side")
            timeline.append("every ~100ms  crash random follower \(side) sync 3 losing unsynced for 1ms")
            return generateCrashLoop(of: "random follower", targets)
        }
        budget.append("faults survivable")
        disk.append("salvage on")
        let period = chooser.one(of: [100, 200, 400] as [Int64], "damage period")
        timeline.append("every \(period)ms from \(period * 2)ms  bit-rot on n1")
        timeline.append("every \(period)ms from \(period * 2 + 1)ms  crash n1 losing unsynced for 1ms")
        generateMessageFaults(targets, share: 30)
        if chooser.chance(50, "leader changes") {
            generateLeaderChanges(targets, tenure: targets.timeout...targets.timeout * 6)
        }
    }
}
