import MeshCore

extension Scenario {
    /// Returns the concrete scenario for one seed, with every range setting sampled and all other seeds removed.
    ///
    /// Ranges that are sampled during the run (latencies, fsync times, election timeouts) remain ranges. The operation
    /// is idempotent.
    ///
    /// - Complexity: O(size of the scenario times the logarithm of the number of its statements).
    package func sampled(seed: UInt64) -> Scenario {
        var sampler = SettingSampler(seed: seed)
        var scenario = self
        scenario.seeds = Seeds([SeedRange(seed, seed)])
        sampler.begin("duration")
        scenario.duration = sampler.sample(duration)
        scenario.cluster = sampler.sample(cluster)
        sampler.begin("network")
        scenario.network.conditions = sampler.sample(network.conditions)
        for index in 0..<network.regions.count {
            let region = network.regions[index]
            sampler.begin(Bytes("region \(region.from) \(region.to) \(region.isBothWays)"))
            scenario.network.regions[index].latency = sampler.latency(region.latency)
        }
        if let schedule = network.schedule {
            sampler.begin("network schedule")
            scenario.network.schedule = schedule.coded(by: &sampler)
        }
        for index in 0..<network.rules.count {
            sampler.begin(Bytes("link \(network.rules[index].links)"))
            scenario.network.rules[index] = sampler.sample(network.rules[index])
        }
        scenario.disk.code(by: &sampler)
        for index in 0..<workloads.count {
            sampler.begin("workload")
            scenario.workloads[index] = sampler.sample(workloads[index])
        }
        for index in 0..<timeline.count {
            sampler.begin(Bytes(timeline[index].description))
            scenario.timeline[index] = sampler.sample(timeline[index])
        }
        for index in 0..<expectations.count {
            sampler.begin(Bytes(expectations[index].claim.description))
            scenario.expectations[index].claim = expectations[index].claim.coded(by: &sampler)
        }
        return scenario
    }
}

extension SettingSampler {
    mutating func sample(_ cluster: Scenario.Cluster) -> Scenario.Cluster {
        var sampled = cluster
        for index in 0..<cluster.groups.count {
            begin("nodes")
            sampled.groups[index].count = sample(cluster.groups[index].count)
        }
        // A per-use range of durations remains a range for the whole run.
        for entry in cluster.settings.entries where entry.descriptor.unit != .times {
            sampled.settings[entry.settingIndex] = sample(entry.descriptor.name, entry.value)
        }
        begin("raft priority")
        for priorityIndex in cluster.initialMembers.priorities.indices {
            sampled.initialMembers.priorities[priorityIndex].value = sample(
                cluster.initialMembers.priorities[priorityIndex].value)
        }
        return sampled
    }

    mutating func sample<Value>(
        _ name: Bytes, _ setting: Scenario.Setting<Value>?
    ) -> Scenario.Setting<Value>? {
        begin(name)
        return sample(setting)
    }

    mutating func sample(_ conditions: Scenario.LinkConditions) -> Scenario.LinkConditions {
        var sampled = conditions
        sampled.loss = sample(conditions.loss)
        sampled.duplicate = sample(conditions.duplicate)
        sampled.corrupt = sample(conditions.corrupt)
        sampled.bandwidth = sample(conditions.bandwidth)
        sampled.queue = sample(conditions.queue)
        let share = sample(conditions.reorder?.share)
        let by = sample(conditions.reorder?.by)
        if let share { sampled.reorder = Scenario.Reorder(share: share, by: by) }
        if let latency = conditions.latency { sampled.latency = self.latency(latency) }
        if conditions.addedLatency != nil { sampled.addedLatency = sample(conditions.addedLatency) }
        return sampled
    }

    mutating func sample(_ rule: Scenario.LinkRule) -> Scenario.LinkRule {
        var sampled = rule
        sampled.conditions = sample(rule.conditions)
        sampled.links = sample(rule.links)
        return sampled
    }

    mutating func sample(_ links: Scenario.Links) -> Scenario.Links {
        Scenario.Links(from: sample(links.from), to: sample(links.to), isBothWays: links.isBothWays)
    }

    mutating func sample(_ workload: Scenario.Workload) -> Scenario.Workload {
        var sampled = workload
        sampled.clients = sample(workload.clients)
        sampled.rate = sample(workload.rate)
        let keys = sample(workload.keys?.count)
        if let keys, let choice = workload.keys?.choice { sampled.keys = Scenario.Keys(count: keys, choice: choice) }
        sampled.valueSize = sample(workload.valueSize)
        sampled.from = sample(workload.from)
        sampled.until = sample(workload.until)
        if let target = workload.target { sampled.target = sample(target) }
        sampled.retry = sample(workload.retry)
        sampled.timeout = sample(workload.timeout)
        sampled.emptyValues = sample(workload.emptyValues)
        return sampled
    }

    mutating func sample(_ statement: Scenario.TimelineStatement) -> Scenario.TimelineStatement {
        switch statement {
        case .event(var event):
            event.trigger = event.trigger.coded(by: &self)
            event.action = sample(event.action)
            event.lasting = jitteredInterval(event.lasting, ifAfter: "for")
            if let until = event.aim?.until { event.aim?.until = sample(until) as Scenario.Setting<Interval> }
            return .event(event)
        case .chaos(let chaos): return .chaos(chaos.coded(by: &self))
        }
    }
}
