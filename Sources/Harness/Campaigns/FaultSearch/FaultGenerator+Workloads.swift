import MeshCore
import Scenarios

/// Varies the clients and the sizes that can hide a bug.
extension FaultGenerator {
    /// Varies only what the scenario leaves at its default.
    mutating func varyOpenSettings() {
        let hasHotKey: Bool = draws.chance(40) && scenario.workloads.allSatisfy { $0.keys == nil }
        let isImpatient: Bool = draws.chance(scenario.runsProcesses ? 25 : 50)
        for (index, workload) in scenario.workloads.enumerated() where workload.kind == .kv || workload.generated != nil
        {
            if hasHotKey {
                scenario.workloads[index].keys = Scenario.Keys(count: .fixed(workload.generated == .bank ? 2 : 1))
            }
            guard isImpatient, workload.timeout == nil else { continue }
            scenario.workloads[index].timeout =
                (scenario.runsProcesses ? 500 : draws.magnitude(timeout / 2, timeout * 2) + 100).setting
        }
        if draws.chance(scenario.runsProcesses ? 30 : 65) { pinClients() }
        guard !scenario.runsProcesses, draws.chance(30) else { return }
        // A snapshot then replaces the log every few records.
        scenario.disk.imageAfter = scenario.disk.imageAfter ?? .fixed(Scenario.Size(bytes: 4_096))
    }

    /// Adds a reader for each node, which neither waits for a write nor leaves a node that is cut off.
    private mutating func pinClients() {
        guard scenario.workloads.count == 1, var reader = scenario.workloads.first, reader.only.isEmpty,
            reader.target == nil || reader.kind == .kv
        else { return }
        if reader.kind == .kv, reader.mix.isEmpty || reader.mix.contains(where: { $0.operation == .get }) {
            reader.mix = [Scenario.MixShare(.get, .one)]
            reader.clients = .fixed(2)
            reader.rate = .fixed(Scenario.Rate(millihertz: max((reader.rate?.value.millihertz ?? 10_000) / 2, 1)))
            if calm?.hasLeaders == true, reader.target == nil || reader.target == .leader, draws.chance(70) {
                // A deposed leader is the likeliest to serve stale data, and refusing costs it little.
                reader.target = .previousLeader
                reader.rate = .fixed(Scenario.Rate(millihertz: (reader.rate?.value.millihertz ?? 1) * 4))
                reader.clients = .fixed(8)
                return scenario.workloads.append(reader)
            }
            let isFixed: Bool = reader.target?.isKnownBeforeTheRun ?? true
            // More readers than a typical cluster has nodes would only slow the check of the history.
            for node in (isFixed ? scenario.nodes(of: reader.target) : nodes).prefix(7) {
                reader.target = .node(node)
                scenario.workloads.append(reader)
            }
        } else if reader.generated == .register, reader.customMix.isEmpty, nodes.count > 1 {
            // The clients of an adapter are pinned to the nodes in turn.
            reader.customMix = [Scenario.CustomShare("read", .one)]
            reader.clients = nil
            scenario.workloads.append(reader)
        }
    }
}
