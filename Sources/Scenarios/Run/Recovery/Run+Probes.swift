import MeshCore
import Simulator

/// Runs the clients of the recovery phase.
extension BasicRun {
    /// Adds a probe for each kind of operation of the scenario, and decides what must converge after them.
    mutating func planProbes(_ phase: inout RecoveryPhase) {
        let eventual = scenario.cluster.custom == nil ? [] : Tested.PropertyChecker.eventualProperties
        let named = eventual.filter { property in scenario.expectations.contains { $0.claim == .always(property.key) } }
        let promised = Tested.recovers ? eventual : named
        var stated = scenario.workloads
        if stated.isEmpty, scenario.cluster.protocols.raft { stated = [Scenario.Workload(.propose)] }
        for (index, workload) in stated.enumerated() where workload.command == nil {
            guard workload.kind == .own else {
                for operation in workload.operations {
                    addProbe(for: operation, of: workload, to: &phase)
                    guard operation == .put, workload.kind == .kv, workload.emptyValues?.value ?? .zero > .zero else {
                        continue
                    }
                    addProbe(for: operation, of: workload, writesEmpty: true, to: &phase)
                }
                continue
            }
            // The same clients continue, because they may hold what others wait for, such as a lock.
            var probe = RecoveryPhase.Probe(workload: index, missing: workloads[index].own.answeredKinds)
            if probe.missing.isEmpty, !promised.isEmpty, Tested.openKinds == nil {
                let count = workload.customMix.isEmpty ? Tested.defaultOperations.count : workload.customMix.count
                probe.unobservedCount = max(count * 2, min(simulation.nodeCount, 8))
            }
            if !promised.isEmpty, Tested.openKinds == nil, probe.missing.isEmpty || Tested.recovers {
                probe.unmade = workloads[index].own.silentKinds
            }
            if !probe.isDone { phase.probes.append(probe) }
        }
        // The named properties were checked at the end of the duration, so only new operations can change them.
        let hasUnobserved = phase.probes.contains { $0.unobservedCount > 0 || !$0.unmade.isEmpty }
        phase.properties = promised.filter { hasUnobserved || !named.contains($0) }
    }

    private mutating func addProbe(
        for operation: Scenario.Operation, of stated: Scenario.Workload, writesEmpty: Bool = false,
        to phase: inout RecoveryPhase
    ) {
        var workload = stated
        workload.mix = [Scenario.MixShare(operation, .one)]
        (workload.retry, workload.from, workload.until, workload.only) = (nil, nil, nil, [])
        // Large values at the pace of a probe could overload a link or a disk that the workload itself does not.
        let isShort: Bool = workload.valueSize?.value.bytes ?? 0 <= Scenario.longestGeneratedValue
        if workload.kind != .kv || operation != .put || writesEmpty || !isShort || scenario.limitsBytes {
            workload.valueSize = nil
        }
        workload.emptyValues = writesEmpty ? .fixed(.one) : nil
        // An impatient client would take a slow cluster for a stuck one.
        workload.timeout = nil
        let isKnown = phase.probes.contains { probe in
            let other = workloads[probe.workload].workload
            return other.kind == workload.kind && other.mix == workload.mix && other.reads == workload.reads
                && other.valueSize == workload.valueSize && other.emptyValues == workload.emptyValues
        }
        guard !isKnown, workload.kind != .broadcast || simulation.nodeCount > 1 else { return }
        var probe = RecoveryPhase.Probe(workload: workloads.count)
        let first = clients.add(RecoveryPhase.clientCount)
        let state = WorkloadState(workload, clients: first..<first + RecoveryPhase.clientCount)
        switch (workload.kind, operation) {
        case (.kv, _):
            let count = min(state.keys.count, RecoveryPhase.keyCount)
            probe.missing = (0..<count).map { OperationKind(name: operation.word, detail: Bytes("k\($0)")) }
        case (.propose, _): probe.missing = [OperationKind(name: "propose", detail: Bytes())]
        // Deleting a key that has no value leaves no trace.
        case (_, .delete): probe.unobservedCount = 1
        case _:
            let metric: Bytes = operation == .set ? "writes" : operation == .send ? "confirmed messages" : "deliveries"
            probe.evidence = (metric, value(of: .named(metric, statistic: nil, per: nil)) ?? 0)
            probe.missing = [OperationKind(name: operation.word)]
        }
        if workload.kind == .gossip { phase.awaitsGossip = true }
        workloads.append(state)
        phase.probes.append(probe)
    }

    /// Makes the next operation of a probe, unless it is done.
    mutating func performProbe(_ number: Int) {
        guard var probe = recovery?.probes[number] else { return }
        if let (metric, start) = probe.evidence, value(of: .named(metric, statistic: nil, per: nil)) ?? 0 > start {
            probe.missing = []
        }
        guard !probe.isDone else {
            recovery?.probes[number] = probe
            if recovery?.probes.allSatisfy({ $0.isDone }) == true { beginRowAudit() }
            return
        }
        agenda.add(.probe(number), at: simulation.now + probe.interval)
        let index = probe.workload
        guard !waitsForReads(index), !waitsForReply(index) else { return }
        var nodes: [NodeID] = nodesToProbe(for: index)
        // The probe stands for all workloads, and its own may be pinned to a standby. The audit checks each node.
        if let phase = recovery, workloads[index].awaitsAnswers, now > phase.start + phase.limit / 4 {
            for node in auditedNodes(of: nil) where !nodes.contains(node) { nodes.append(node) }
        }
        probe.interval = min(probe.interval + probe.interval / 8, RecoveryPhase.longestInterval)
        probe.nodeCursor += 1
        // The random choices may have missed a rare kind.
        let isLeftOver = probe.missing.isEmpty && probe.unobservedCount == 0
        workloads[index].fixedOperation = isLeftOver ? probe.unmade.first : nil
        probe.unobservedCount = max(probe.unobservedCount - 1, 0)
        recovery?.probes[number] = probe
        guard !nodes.isEmpty, let client = idleProbeClient(index) else { return }
        if workloads[index].workload.kind == .kv { workloads[index].keys.fixed = probe.missing[0].detail }
        workloads[index].operationCount += 1
        if !probe.unmade.isEmpty, let name = customOperation(index, client)?.name {
            recovery?.probes[number].unmade.removeAll { $0 == name }
        }
        beginOperation(index, client, nodes[probe.nodeCursor % nodes.count])
    }

    mutating func idleProbeClient(_ index: Int) -> Int? {
        // The first idle client has a session already, if any has.
        if workloads[index].awaitsAnswers { workloads[index].nextClient = 0 }
        return idleClient(index)
    }

    /// Returns the nodes that a workload asks, or all if its target, such as `paused`, is empty in a healthy cluster.
    func nodesToProbe(for workload: Int) -> [NodeID] {
        let nodes: [NodeID] = runningNodes(servingWorkload: workload)
        guard nodes.isEmpty, upNodes.count == simulation.nodeCount else { return nodes }
        let awaitsLeader: Bool = workloads[workload].workload.target?.needsLeader == true && currentLeader() == nil
        return awaitsLeader ? [] : upNodes
    }

    /// Whether a probe waits for its latest request, which it does twice as long for each one that is still open.
    ///
    /// Each open write multiplies the orders that the check of the history may have to try. This leaves a probe at most
    /// ten open requests, and one if the store answers at a steady pace within ``RecoveryPhase/longestWait``.
    private func waitsForReply(_ index: Int) -> Bool {
        guard workloads[index].awaitsAnswers else { return false }
        let waits: [Interval] = workloads[index].clientRange.compactMap { clients.waitingSince(of: $0) }
            .map { simulation.now - $0 }.filter { $0 < ClientTracker.requestTimeout }
        guard let latest = waits.min() else { return false }
        let patience: Interval =
            max(clients.lastLatency * 2, RecoveryPhase.shortestInterval) * (1 << min(waits.count, 6))
        return latest < min(patience, RecoveryPhase.longestWait)
    }

    /// Whether writes wait so that they do not hide a lost value; only briefly, since a read may need a write first.
    private func waitsForReads(_ index: Int) -> Bool {
        guard let phase = recovery, workloads[index].workload.kind == .kv,
            workloads[index].workload.operations != [.get], simulation.now < phase.start + phase.limit / 16
        else { return false }
        return phase.probes.contains { $0.missing.first?.name == "get" }
    }

    /// Notes a reply to a client of a probe.
    ///
    /// - Parameter kind: What has succeeded; `nil` for a failure, which shows only that the nodes respond.
    mutating func noteProbeReply(workload index: Int, succeeded kind: OperationKind?) {
        guard let number = recovery?.probes.firstIndex(where: { $0.workload == index }) else { return }
        recovery?.probes[number].interval = RecoveryPhase.shortestInterval
        guard let kind, var probe = recovery?.probes[number] else { return }
        probe.missing.removeAll { $0 == kind || $0 == OperationKind(name: kind.name) }
        if workloads[index].awaitsAnswers { probe.nodeCursor = max(probe.nodeCursor - 1, 0) }
        recovery?.probes[number] = probe
    }
}

extension Scenario.Target {
    /// Whether the nodes of the target depend on the current leader.
    fileprivate var needsLeader: Bool {
        switch self {
        case .leader, .followers: true
        case .random(_, let inner), .share(_, let inner), .allBut(let inner): inner.needsLeader
        case .list(let parts): parts.contains { $0.needsLeader }
        case _: false
        }
    }
}

extension Scenario.Workload {
    /// The standard operations that the clients may request.
    var operations: [Scenario.Operation] {
        guard mix.isEmpty || kind == .propose else { return mix.filter { $0.share > .zero }.map { $0.operation } }
        switch kind {
        case .kv: return [.get, .put]
        case .propose: return [.put]
        case .gossip: return [.set]
        case .broadcast: return [.broadcast]
        case .own: return []
        }
    }
}
