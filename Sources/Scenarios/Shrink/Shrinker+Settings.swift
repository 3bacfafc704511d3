import MeshCore

extension Shrinker {
    /// Resets settings of the protocols, the network and the disks to their defaults.
    mutating func simplifySettings() {
        pass = "settings"
        attempt { $0.cluster.dropSettings() }
        for name in Scenario.ProtocolName.allCases where !isOver { attempt { $0.cluster.protocols[name] = false } }
        for change in Scenario.Cluster.simplifications where !isOver { attempt { change(&$0.cluster) } }
        for setting in best.cluster.settings.entries where !isOver {
            attempt { $0.cluster.settings[setting.settingIndex] = nil }
        }
        for index in best.cluster.groups.indices.reversed() {
            attempt { $0.cluster.groups[index].name = nil }
            attempt { $0.cluster.groups[index].region = nil }
        }
        attempt { $0.joinGroups() }
        pass = "network"
        attempt { $0.network = Scenario.Network() }
        attempt { $0.network.regions = [] }
        attempt { $0.network.schedule = nil }
        for index in best.network.rules.indices.reversed() { attempt { $0.network.rules.remove(at: index) } }
        for change in Scenario.LinkConditions.simplifications where !isOver {
            attempt { change(&$0.network.conditions) }
            for index in best.network.rules.indices { attempt { change(&$0.network.rules[index].conditions) } }
        }
        pass = "disk"
        attempt { scenario in
            // The strict default would ask more of a fixed system.
            var disk: Scenario.Disk = Scenario.Disk()
            disk.fileSystem = scenario.disk.fileSystem
            scenario.disk = disk
        }
        attempt { $0.disk.write = nil }
        attempt { $0.disk.fsync = nil }
        attempt { $0.disk.tornWrites = nil }
        for index in best.disk.shares.indices.reversed() { attempt { $0.disk.shares.remove(at: index) } }
        attempt { $0.disk.bitRot = nil }
        attempt { $0.disk.spikes = nil }
        attempt { $0.disk.stalls = nil }
        attempt { $0.disk.capacity = nil }
        attempt { $0.disk.sector = nil }
        attempt { $0.disk.segment = nil }
        attempt { $0.disk.imageAfter = nil }
        attempt { $0.disk.restartAfter = nil }
        attempt { $0.disk.salvage = nil }
        if let fsync = best.disk.fsync { attempt { $0.disk.fsync = Scenario.IntervalRange(fsync.high, fsync.high) } }
    }

    /// Reduces the work of clients.
    mutating func simplifyWorkloads() {
        pass = "workloads"
        for index in best.workloads.indices.reversed() where !isOver {
            if !attempt({ $0.workloads.remove(at: index) }) { simplifyWorkload(index) }
        }
    }

    private mutating func simplifyWorkload(_ index: Int) {
        let mix = best.workloads[index].customMix
        for share in mix where mix.count > 1 && Tested.openKinds != nil {
            if attempt({ $0.workloads[index].customMix = [Scenario.CustomShare(share.operation, .one)] }) { break }
        }
        for change in Scenario.Workload.simplifications where !isOver { attempt { change(&$0.workloads[index]) } }
        // Fewer operations: half the clients, half the rate, half the time, as often as possible.
        while let clients = best.workloads[index].clients?.value, clients > 1, !isOver {
            if !attempt({ $0.workloads[index].clients = .fixed(clients / 2) }) { break }
        }
        while let rate = best.workloads[index].rate?.value.millihertz, rate > 1_000, !isOver {
            let half = Scenario.Rate(millihertz: max(rate / 2_000, 1) * 1_000)
            if !attempt({ $0.workloads[index].rate = .fixed(half) }) { break }
        }
        let begin = best.workloads[index].from?.value ?? .zero
        // Only a recovery phase replaces the operations after the faults, and it cannot start a client's own program.
        let isSelfDriven: Bool = best.runsProcesses && best.workloads[index].generated == nil
        let earliest: Interval = ending.hasRecovery && !isSelfDriven ? begin : max(begin, best.lastFaultEnd)
        while !isOver {
            let until = best.workloads[index].until?.value ?? best.end
            let middle = Interval(nanoseconds: begin.nanoseconds + (until - begin).nanoseconds / 2)
                .roundedUp(to: .milliseconds(100))
            guard middle > earliest, middle < until else { break }
            if !attempt({ $0.workloads[index].until = .fixed(middle) }) { break }
        }
    }
}

extension Scenario {
    fileprivate var lastFaultEnd: Interval {
        var faults: Scenario = self
        faults.workloads = []
        return faults.lastChange
    }

    /// Merges all groups if none has a name or a region.
    fileprivate mutating func joinGroups() {
        guard cluster.groups.count > 1 else { return }
        for group in cluster.groups where group.name != nil || group.region != nil { return }
        cluster.groups = [NodeGroup(count: .fixed(cluster.nodeCount))]
    }
}

extension Scenario.Cluster {
    /// Resets every setting of every protocol, except for the voters.
    mutating func dropSettings() {
        settings = Scenario.ExplicitSettings()
        initialMembers.priorities = []
    }
}

extension Scenario.LinkConditions {
    /// The simplifications of link conditions, each of which removes or simplifies one condition.
    static var simplifications: [(inout Scenario.LinkConditions) -> Void] {
        [
            { $0.latency = nil }, { $0.addedLatency = nil }, { $0.latency = .constant(.fixed(.milliseconds(5))) },
            { $0.latency = .uniform(Scenario.IntervalRange(.milliseconds(1), .milliseconds(10))) },
            { $0.loss = nil }, { $0.duplicate = nil }, { $0.reorder = nil }, { $0.reorder?.by = nil },
            { $0.corrupt = nil }, { $0.bandwidth = nil }, { $0.queue = nil },
        ]
    }
}

extension Scenario.Workload {
    /// The simplifications of a workload, each of which resets or simplifies one setting.
    static var simplifications: [(inout Scenario.Workload) -> Void] {
        [
            // Retries without sessions apply a write twice in any system.
            { $0.retry = nil }, { if $0.retry == nil { $0.sessions = nil } }, { $0.reads = nil },
            { $0.valueSize = nil }, { $0.emptyValues = nil },
            // An audit would fail for another reason at a node that serves nothing.
            { if $0.command == nil { $0.target = nil } },
            // A changed server may take longer to start.
            { if $0.command == nil { $0.from = nil } },
            // The defaults can be higher, and each client is a process.
            { if $0.command == nil { $0.clients = nil } }, { if $0.command == nil { $0.rate = nil } },
            { $0.keys = nil },
            { $0.keys = Scenario.Keys(count: .fixed(1)) }, { $0.mix = [] },
            { $0.mix = $0.kind == .kv ? [Scenario.MixShare(.put, .percent(100))] : $0.mix },
        ]
    }
}
