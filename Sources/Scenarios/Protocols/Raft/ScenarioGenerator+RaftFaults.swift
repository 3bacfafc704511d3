import MeshCore

/// Generates faults that target the leaders, snapshots and configuration changes of a Raft group.
extension ScenarioGenerator {
    /// Chooses when the faults start; in three of four scenarios a leader is elected and serves clients first.
    mutating func chooseFaultStart(_ timeouts: Timeouts) {
        maxTriggerDelay = timeouts.high * 3
        faultEnd += maxTriggerDelay
        guard chooser.chance(75, "dawn") else { return }
        faultStart = timeouts.high * 2 + 500
        faultEnd += faultStart
    }

    /// Generates the faults of a scenario with a Raft group, according to the strategy.
    mutating func generateFaults(_ timeouts: Timeouts, hasDisk: Bool) {
        switch strategy {
        case .isolateOne: generate(faults: isolations)
        case .leaders: generate(faults: leaderFaults(timeouts))
        case .swarm: generateSwarm(share: 30, hasDisk: hasDisk)
        case .crashes: generateCrashes(timeouts)
        case .uniform: generateSwarm(share: 100, hasDisk: hasDisk)
        }
        if chooser.chance(35, "moments") { generate(faults: triggeredFaults(timeouts)) }
        let diskShare: UInt64 = hasDisk && strategy != .swarm && strategy != .uniform ? 100 : 0
        generate(faults: [
            // Sometimes a few faults of other kinds are added.
            FaultRule("side dish", 25, .chaos("side dish"), chooser.one(of: Self.nemeses, "which side dish")),
            FaultRule("stalls", diskShare, .chaos("stalls"), "stalls"),
            FaultRule("slow disk", diskShare, .recurring("slow disk"), "slow disk on random 1 to 5ms..50ms"),
        ])
    }

    /// Isolates one node at a time, in the patterns of real failures.
    ///
    /// Source: Alquraan et al., OSDI 2018: of 136 failures, 69 % needed a complete partition, 29 % a partial one and
    /// the rest a one-way partition; 88 % occur with a single isolated node. One-way partitions are generated more
    /// often than that, because pre-vote and check-quorum address them.
    private var isolations: [FaultRule] {
        let who = chooser.one(of: ["random 1", "leader", "random follower", "random 1"], "isolated")
        let shapes =
            [String](repeating: "isolate \(who)", count: 8) + [
                "partition {leader, random follower} | rest", "partition halves",
                "cut leader <-> random follower", "cut leader <-> random follower",
                "cut random follower <-> any", "partition bridge random 1", "cut \(who) -> any", "cut any -> \(who)",
            ]
        return [
            FaultRule(.recurring("isolation"), chooser.one(of: shapes, "shape")),
            FaultRule("second shape", 50, .recurring("second"), chooser.one(of: shapes, "other shape")),
        ]
    }

    /// Faults that hit a leader soon after its election.
    private func leaderFaults(_ timeouts: Timeouts) -> [FaultRule] {
        let faults = [
            "crash leader losing unsynced", "crash leader", "isolate leader", "isolate leader",
            "pause leader", "clog leader -> any", "cut followers -> leader",
            "partition {leader, random follower} | rest", "slow leader by 20x", "stall disk on leader",
        ]
        var table: [FaultRule] = []
        for ordinal in 1...3 {
            let (label, delay) = (
                "leader fault \(ordinal)", length(1, timeouts.high * 3, "leader fault after \(ordinal)")
            )
            let schedule: FaultRule.Schedule = .whenever("leader elected", after: delay, for: faultDuration(label))
            let fault = chooser.one(of: faults, "leader fault kind \(ordinal)")
            table.append(FaultRule(label, ordinal == 1 ? 100 : 50, schedule, fault))
        }
        return table + [FaultRule("transfers", 30, .repeated("transfers"), "transfer leadership")]
    }

    /// Faults that are triggered by leader changes, snapshots or configuration changes.
    private func triggeredFaults(_ timeouts: Timeouts) -> [FaultRule] {
        var triggers = ["leader elected", "leader lost", "snapshot taken", "snapshot installed", "transfer"]
        if changesConfiguration { triggers += ["change", "change", "change"] }
        let faults = [
            "isolate leader", "isolate leader", "isolate random follower", "pause leader",
            "cut leader <-> random follower", "partition halves",
            "crash leader before sync 1 losing unsynced", "crash leader after sync 1 losing unsynced",
            "crash random follower before sync 2 losing unsynced", "crash random follower losing unsynced",
            "slow disk on all to \(timeouts.low)ms..\(timeouts.high)ms",
            "loss 70% on any -> random follower of raft.snapshot, raft.append",
        ]
        var table: [FaultRule] = []
        for ordinal in 1...2 {
            let (label, trigger) = ("moment \(ordinal)", chooser.one(of: triggers, "moment kind \(ordinal)"))
            if trigger == "transfer" && ordinal == 1 {
                table.append(FaultRule(.repeated("handing over"), "transfer leadership"))
            }
            let delay = length(1, max(timeouts.low / 4, 2), "moment after \(ordinal)")
            let schedule: FaultRule.Schedule = .whenever(trigger, after: delay, for: faultDuration(label))
            table.append(
                FaultRule(label, ordinal == 1 ? 100 : 40, schedule, chooser.one(of: faults, "moment fault \(ordinal)")))
        }
        return table
    }

    /// Generates crashes, mostly close to writes.
    private mutating func generateCrashes(_ timeouts: Timeouts) {
        let mode = chooser.one(of: ["losing unsynced", "losing unsynced", "cleanly"], "crash mode")
        generate(faults: [FaultRule(.chaos("crashes"), "crashes \(mode)")])
        let victims = ["leader", "random 1", "random follower", "all", "minority", "followers"]
        for ordinal in 1...3 {
            let lasting = faultDuration("crash \(ordinal)")
            let schedules: [FaultRule.Schedule] = [
                .whenever("leader elected", after: length(1, 20, "crash after election"), for: lasting),
                .whenever("snapshot taken", after: length(1, 10, "crash after snapshot"), for: lasting),
                .whenever("snapshot installed", after: length(1, 10, "crash after installing"), for: lasting),
                .every(faultInterval("crash beat"), for: lasting),
            ]
            var crash = "crash " + chooser.one(of: victims, "victim \(ordinal)")
            // Half of the crashes occur exactly at an fsync boundary.
            if chooser.chance(50, "boundary \(ordinal)") {
                let side = chooser.chance(50, "side \(ordinal)") ? "before" : "after"
                crash += " \(side) sync \(chooser.number(1, 4, "sync \(ordinal)"))"
            }
            let schedule = chooser.one(of: schedules, "crash moment \(ordinal)")
            generate(faults: [
                FaultRule("crash \(ordinal)", ordinal == 1 ? 100 : 60, schedule, crash + " losing unsynced")
            ])
        }
    }
}
