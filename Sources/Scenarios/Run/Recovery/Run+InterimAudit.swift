import HistoryCheckers
import MeshCore
import Simulator

/// What a line `audit` has yet to read with simulated clients; it adds to the history, and demands no answer.
struct InterimAudit: Sendable {
    /// The index of the workload that makes the reads of all such lines.
    let workload: Int
    /// The run's number of faults at the start; the next one ends the audit.
    let faultCount: UInt64
    /// One row for each key at each node.
    var rows: RowAudit
    /// The keys that no node has returned yet, in order.
    var unreadKeys: [Int]

    /// Whether a write of a key could still hide a loss.
    func awaits(_ key: Int) -> Bool {
        rows.end == nil && (unreadKeys.contains(key) || rows.queue.contains { $0.part.number == key })
    }
}

extension BasicRun {
    /// The workloads whose nodes are read; those of mere writers may be allowed to return stale values.
    private var auditedWorkloads: [Int] {
        let stated: [Scenario.Workload] = scenario.workloads
        let stores: [Int] = stated.indices.filter { stated[$0].kind == .kv }
        let readers: [Int] = stores.filter { stated[$0].operations.contains(.get) }
        return readers.isEmpty ? stores : readers
    }

    mutating func beginInterimAudit() {
        guard let first = auditedWorkloads.first else { return }
        changeCount += 1
        if interimAudit == nil || interimAudit?.rows.end != nil { agenda.add(.audit, at: now) }
        let index: Int = interimAudit?.workload ?? addReaders(like: scenario.workloads[first])
        var keys: [Int] = []
        for track in clients.ledger?.tracks ?? [] where track.part.scope == .key {
            keys.insertInOrder(track.part.number)
        }
        interimAudit = InterimAudit(
            workload: index, faultCount: faultCount, rows: RowAudit(start: now), unreadKeys: keys)
    }

    private mutating func addReaders(like stated: Scenario.Workload) -> Int {
        var workload: Scenario.Workload = Scenario.Workload(.kv)
        workload.mix = [Scenario.MixShare(.get, .one)]
        workload.reads = stated.reads
        // A lost read gets a second attempt.
        workload.timeout = .fixed(AuditRequest.interim.limit / 2)
        let first: Int = clients.add(RecoveryPhase.clientCount)
        clients.interimReaders = first..<first + RecoveryPhase.clientCount
        workloads.append(WorkloadState(workload, clients: clients.interimReaders))
        return workloads.count - 1
    }

    /// Makes the next reads; further rounds ask for the keys that no node has returned.
    mutating func continueInterimAudit() {
        guard var audit = interimAudit else { return }
        var nodes: [NodeID] = []
        for index in auditedWorkloads { for node in auditedNodes(of: index) { nodes.insertInOrder(node) } }
        var idleCount: Int = 0
        for client in clients.interimReaders where clients.isIdle(client, at: now) { idleCount += 1 }
        audit.rows.queue.removeAll { !nodes.contains($0.nodes[0]) }
        let isDone: Bool = audit.unreadKeys.isEmpty || now >= audit.rows.start + AuditRequest.interim.limit
        if audit.faultCount != faultCount || (isDone && audit.rows.queue.isEmpty) {
            audit.rows.end = now
        } else {
            if audit.rows.queue.isEmpty, audit.rows.asked.isEmpty || idleCount == clients.interimReaders.count {
                let workload: Int = audit.workload
                audit.rows.queue = audit.unreadKeys.reversed().flatMap { key in
                    nodes.map { RowAudit.Row(workload: workload, part: .init(.key, key), nodes: [$0]) }
                }
                audit.rows.openCount = audit.rows.queue.count
            }
            askNextRows(of: &audit.rows, atMost: idleCount)
            agenda.add(.audit, at: now + audit.rows.interval)
        }
        interimAudit = audit
    }

    /// Whether the current operation of a workload is a write that an audit leaves out.
    @inline(never)
    func isHeldByAudit(_ index: Int) -> Bool {
        guard workloads[index].workload.kind == .kv, operation(index) != .get, let key = key(index).keyNumber else {
            return false
        }
        return interimAudit?.awaits(key) == true
    }
}
