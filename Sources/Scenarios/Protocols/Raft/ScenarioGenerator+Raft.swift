import MeshCore

/// Generates scenarios for one Raft group.
extension ScenarioGenerator {
    /// The focus of a generated Raft scenario.
    enum RaftKind {
        /// The membership is fixed.
        case fixedMembers
        /// The configuration changes.
        case changingMembers
        /// Disks fail.
        case faultyDisks
    }

    /// The heartbeat interval and the range of election timeouts, in milliseconds.
    struct Timeouts {
        var heartbeat: Int64
        var low: Int64
        var high: Int64
    }

    mutating func generateRaft(_ kind: RaftKind) {
        if kind == .fixedMembers, chooser.chance(5, "steady conditions") { return generateRaftStability() }
        if kind == .fixedMembers, chooser.chance(30, "lasting conditions") { return generateRaftLiveness() }
        let isDense = !hasRealSettings && chooser.chance(kind == .faultyDisks ? 75 : 90, "dense faults")
        if isDense { return generateDenseRaft(kind) }
        chooseNodeCount([3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 5, 5, 5, 5, 4, 2, 7])
        let voters = nodes
        if kind == .changingMembers {
            changesConfiguration = true
            spareCount = chooser.number(1, 3, "spare nodes")
            nodes += spareCount
        }
        begin("Raft", running: "raft")
        let timeouts = chooseTimeouts()
        faultEnd = chooser.number(3, 12, "storm") * 1_000
        chooseFaultStart(timeouts)
        recoveryTime = timeouts.high * 13 + 12_000
        if kind == .changingMembers { cluster.append("raft voters n1..n\(voters)") }
        let hasWitness = kind == .fixedMembers && nodes == 3 && chooser.chance(5, "witness")
        if hasWitness { cluster.append("raft witness n3") }
        let drift = hasRealSettings ? 0 : generateRaftSettings(kind, hasLeases: chooser.chance(12, "leases"))
        // Two candidates with different configurations can split the vote for half a minute.
        if kind == .changingMembers, isDisruptable { recoveryTime += 60_000 }
        generateNetwork(roundTrip: timeouts.low / 4, timeout: timeouts.low)
        generateDisk(slowest: timeouts.low / 20)
        generateClients(timeouts)
        expect.append("always raft-safety")
        generateFaults(timeouts, hasDisk: kind == .faultyDisks || chooser.chance(30, "disk faults"))
        let isDamaged = kind == .faultyDisks && generateDiskFaults()
        if kind == .changingMembers { generateConfigurationChanges() }
        if drift > 0 { generateDrift(drift) }
        expect += ["sometimes leader changes", "sometimes snapshot installed", "sometimes leader lost"]
        timeline.append("at \(faultEnd)ms  heal everything")
        expectProgress(kind, timeouts)
        // Disk damage already takes out a minority, and a witness cannot replace a second voter.
        if !isDamaged && !hasWitness { generatePermanentFaults(kind, timeouts) }
    }

    /// Expects the healthy majority to commit new commands after the faults end.
    private mutating func expectProgress(_ kind: RaftKind, _ timeouts: Timeouts) {
        let last = faultEnd + recoveryTime - timeouts.high * 10 - 2_000
        guard hasNoOpEntry else {
            // Without a no-op entry, a leader commits inherited entries only with the next command.
            timeline.append("every \(timeouts.high)ms from \(faultEnd)ms until \(last)ms  propose \"at work\" on all")
            expect.append("within \(recoveryTime - 2_000)ms after heal everything: progress")
            return
        }
        expect.append("always raft-settles")
        guard kind != .changingMembers else { return }
        timeline.append("at \(last)ms  propose \"still at work\" on all")
        // That proposal is lost if it causes an election, or meets a deferred transfer to the preferred voter.
        let (first, deadline) = (last + timeouts.high, timeouts.high * 6 + 2_000)
        let rate = min(max(4_000 / timeouts.high, 2), 10)
        workloads.append("workload propose clients 12 rate \(rate)/s from \(first)ms until \(last + deadline)ms\n")
        expect.append("within \(deadline)ms after propose: progress")
    }

    /// Leaves a minority permanently faulty.
    private mutating func generatePermanentFaults(_ kind: RaftKind, _ timeouts: Timeouts) {
        var faults =
            Self.outages + [
                ("cut", " -> any"), ("clog", " -> any"), ("stall disk on", ""), ("slow", " by 10x"),
                ("bandwidth 16KiB/s on any ->", ""), ("slow disk on", " to \(timeouts.low)ms..\(timeouts.low * 2)ms"),
            ]
        if !isDisruptable { faults.append(("cut any ->", "")) }
        // A slow voter with a high priority would repeatedly receive and lose the leadership.
        if hasPriorities { faults.removeAll { fault, _ in fault.hasPrefix("slow") } }
        // A slow leader needs a millisecond per heartbeat reply and must be able to keep up.
        if timeouts.heartbeat < nodes * 2 { faults.removeAll { $0 == ("slow", " by 10x") } }
        generatePermanentFaults(faults, most: kind == .changingMembers ? 1 : nil)
    }

    /// Chooses the timeouts, favouring short ones that cause frequent elections; the default is among the choices.
    mutating func chooseTimeouts() -> Timeouts {
        if hasRealSettings { return chooseRealRaftSettings() }
        let low = chooser.one(of: [20, 50, 100, 100, 150, 150, 300, 500] as [Int64], "election timeout")
        // Two candidates with nearly equal timeouts can block each other for a minute.
        let high = low + max(low * chooser.number(6, 10, "election spread") / 10, 2)
        let heartbeat = max(low / chooser.number(3, 6, "heartbeat"), 3)
        cluster.append("raft election-timeout \(low)ms..\(high)ms  heartbeat \(heartbeat)ms")
        return Timeouts(heartbeat: heartbeat, low: low, high: high)
    }

    /// Chooses Raft's settings, often disabling those that can mask a bug: batching, the leader's no-op entry,
    /// snapshots.
    ///
    /// - Returns: The allowed clock drift in percent; 0 without leases.
    private mutating func generateRaftSettings(_ kind: RaftKind, hasLeases: Bool) -> Int64 {
        let hasPreVote = !chooser.chance(30, "pre-vote off")
        if !hasPreVote { cluster.append("raft pre-vote off") }
        // A node that is unaware of its removal may campaign forever, so pre-vote or check-quorum must be on.
        let mayDisturb = kind == .changingMembers && !hasPreVote
        let hasCheck = !chooser.chance(30, "check-quorum off") || hasLeases || mayDisturb
        if !hasCheck { cluster.append("raft check-quorum off") }
        isDisruptable = !hasPreVote || !hasCheck
        // Without a no-op entry, a configuration change would wait indefinitely for a client to write.
        hasNoOpEntry = kind == .changingMembers || !chooser.chance(10, "no-op off")
        if !hasNoOpEntry { cluster.append("raft no-op off") }
        let batches = [1, 1, 2, 4, 8, 64] as [Int64]
        if chooser.chance(70, "batch") {
            let size = chooser.one(of: batches, "batch size")
            hasTinyBatches = size < 4
            cluster.append("raft batch \(size)")
        }
        if kind == .faultyDisks || chooser.chance(60, "snapshots") {
            cluster.append(
                "raft snapshot-after \(chooser.one(of: [1, 2, 5, 10, 20, 100] as [Int64], "snapshot after"))")
            if chooser.chance(40, "trailing") {
                cluster.append("raft trailing \(chooser.number(1, 12, "trailing entries"))")
            }
            if chooser.chance(40, "chunks") {
                let size = chooser.one(of: [64, 512, 4_096] as [Int64], "chunk")
                hasTinyChunks = size == 64
                cluster.append("raft snapshot-chunk \(size)B")
            }
        }
        if chooser.chance(15, "uncommitted") {
            cluster.append("raft uncommitted \(chooser.one(of: [1, 4, 64] as [Int64], "uncommitted size"))KiB")
        }
        hasPriorities = chooser.chance(15, "priorities")
        if hasPriorities {
            cluster.append(
                "raft priority n\(chooser.number(1, nodes, "preferred")) \(chooser.number(1, 255, "priority"))")
        }
        guard hasLeases else { return 0 }
        let drift = chooser.one(of: [1, 5, 20, 40] as [Int64], "lease drift")
        cluster.append("raft lease-drift \(drift)%")
        return drift
    }

    /// Generates the largest clock drift that the leases tolerate.
    private mutating func generateDrift(_ percent: Int64) {
        let parts = percent * 10_000
        let lasting = faultDuration("drift")
        generate(faults: [
            FaultRule(.every(faultInterval("slow clock"), for: lasting), "clock leader drift -\(parts)ppm"),
            FaultRule(.every(faultInterval("fast clock"), for: lasting), "clock random follower drift +\(parts)ppm"),
        ])
    }

    /// Generates key-value clients, whose history is checked.
    private mutating func generateClients(_ timeouts: Timeouts) {
        guard chooser.chance(93, "clients") else { return }
        let clients = chooser.one(of: [1, 4, 4, 16, 64] as [Int64], "clients count")
        let rate = chooser.one(of: isHarsh ? [20, 50, 100, 300] : [20, 50, 100], "rate")
        var text = "workload kv\n  clients \(clients)  rate \(rate)/s"
        // Many concurrent writes to one key would exhaust the search for a linearization.
        let keys = clients < 16 ? ["1", "2", "10", "50 zipf"] : ["\(clients / 4)", "\(clients / 2)", "50", "100 zipf"]
        text += "  keys \(chooser.one(of: keys, "keys"))\n"
        let mix = chooser.one(of: Self.mixes, "mix")
        text += "  mix \(mix)\n"
        // In 64-byte chunks, a large snapshot would take longer than the time allowed for recovery.
        if !hasTinyChunks && chooser.chance(20, "values") {
            text += "  values \(chooser.one(of: [32, 256, 1_024] as [Int64], "value size"))B\n"
        }
        if chooser.chance(50, "reads") { text += "  reads index\n" }
        let hasSessions = chooser.chance(40, "sessions")
        if hasSessions { text += "  sessions on\n" }
        if hasSessions && chooser.chance(70, "retry") {
            // Retries that fill the log faster than it drains would leave a backlog long after the faults end.
            let slowness = hasTinyBatches ? clients * 30 : 0
            text += "  retry \(chooser.number(max(clients * 10, 50), 800, "retry after") + slowness)ms\n"
        }
        // Clients observe the recovery, unless their load may exceed the group's capacity.
        text += "  until \(isHarsh ? faultEnd : faultEnd + timeouts.high * 3 + 1_000)ms\n"
        workloads.append(text)
        // Writes alone are linearizable in any order.
        if mix != "put 100%" { expect.append("always linearizable") }
        expect.append("always exactly-once")
    }

    private static var mixes: [String] {
        [
            "put 50% get 50%", "put 50% get 50%", "put 100%", "put 20% get 80%", "put 40% get 30% cas 20% delete 10%",
            "get 50% cas 50%",
        ]
    }

    /// Generates configuration changes, which may all overlap.
    private mutating func generateConfigurationChanges() {
        let changes = [
            "change voters to random \(chooser.number(1, min(nodes, 5), "voters"))", "add random 1",
            "add random 2 as learner", "add random 1 as promotable", "promote random 1", "demote random 1",
            "remove random 1", "remove leader", "remove random follower", "demote leader",
        ]
        generate(
            faults: changes.map {
                FaultRule(
                    "change " + $0, 40, .repeated($0), $0 + (chooser.chance(10, $0 + " explicit") ? " explicitly" : ""))
            })
        timeline.append("every \(faultInterval("leave joint")) until \(faultEnd)ms  leave joint")
        let onElection: FaultRule.Schedule = .whenever("leader elected", after: length(1, 30, "change after"))
        generate(faults: [
            FaultRule(.at(faultEnd + 1_000), "leave joint"),
            FaultRule("absent spares", 25, .recurring("spares"), "isolate n\(nodes - spareCount + 1)..n\(nodes)"),
            FaultRule("change when elected", 40, onElection, "remove random follower"),
        ])
    }
}
