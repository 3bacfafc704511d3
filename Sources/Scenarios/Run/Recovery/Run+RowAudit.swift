import HistoryCheckers
import MeshCore
import Simulator

/// The part of the recovery phase that asks for each node, key and client whose row is still open.
struct RowAudit: Sendable {
    struct Row: Sendable {
        /// The index of a `workload own` or of an ``InterimAudit``; `nil` for the store, whose workloads share a
        /// ledger.
        let workload: Int?
        let part: ServiceLedger.Part
        /// The nodes that could be asked at the start of the round.
        var nodes: [NodeID] = []
    }

    let start: Instant
    var end: Instant?
    /// The rows that the current round has yet to ask for, last first.
    var queue: [Row] = []
    var round: Int = 0
    /// The fewest rows that were open at the start of a round.
    var openCount: Int = .max
    /// The latest rows that were asked for and are still open.
    var asked: [Row] = []
    var interval: Interval = RecoveryPhase.shortestInterval

    /// How many requests may wait at once; without a bound, the audit itself could overload a slow cluster.
    static var window: Int { 4 }
}

extension BasicRun {
    /// Begins the audit, once each kind of operation has succeeded somewhere.
    mutating func beginRowAudit() {
        guard recovery?.audit == nil else { return }
        recovery?.audit = RowAudit(start: simulation.now)
        // Clients that wait for lost requests may never have come to some of their nodes.
        for index in scenario.workloads.indices where workloads[index].awaitsAnswers && workloads[index].begunCount > 0
        {
            for isWrite in [false, true] where clients.ledger?[.init(.access, isWrite: isWrite)] != nil {
                guard workloads[index].workload.operations.contains(where: { ($0 != .get) == isWrite }) else {
                    continue
                }
                for node in nodesToProbe(for: index) {
                    clients.ledger?.expect(.init(.node, node.number, isWrite: isWrite), from: .zero)
                }
            }
        }
        performRowAudit()
    }

    /// Asks for the next open rows, or ends the audit if there are none.
    mutating func performRowAudit() {
        guard var audit = recovery?.audit.take(), let limit = recovery?.limit else { return }
        let askedCount: Int = audit.asked.count
        audit.asked = audit.asked.filter { isOpen($0) }
        var hasProgressed: Bool = audit.asked.count < askedCount
        if audit.queue.isEmpty {
            audit.queue = openRows.reversed()
            audit.round += 1
            audit.interval = min(audit.interval + audit.interval / 8, RecoveryPhase.longestInterval)
            if audit.queue.count < audit.openCount { (audit.openCount, hasProgressed) = (audit.queue.count, true) }
        }
        if hasProgressed {
            audit.interval = RecoveryPhase.shortestInterval
            // The limit is for a system that is stuck, not for one with many keys.
            recovery?.deadline = simulation.now + limit
        }
        if audit.queue.isEmpty { audit.end = simulation.now }
        askNextRows(of: &audit, atMost: RowAudit.window - clients.waitingCount(since: audit.start, at: simulation.now))
        recovery?.audit = audit
        if audit.end == nil { agenda.add(.audit, at: simulation.now + audit.interval) } else { awaitConvergence() }
    }

    /// Asks for so many rows that a round takes about eight intervals.
    mutating func askNextRows(of audit: inout RowAudit, atMost free: Int) {
        for _ in 0..<max(min(1 + audit.openCount / 8, free), 0) {
            while let row = audit.queue.last, !isOpen(row) { audit.queue.removeLast() }
            guard let row = audit.queue.last, ask(for: row, round: audit.round) else { break }
            audit.asked.append(audit.queue.removeLast())
            if audit.asked.count > 2 * RowAudit.window { audit.asked.removeFirst() }
        }
    }

    /// Returns the verdict on the rows that the audit has left open; `nil` if there are none.
    func checkRowAudit() -> CheckResult? {
        guard let phase = recovery, let audit = phase.audit, audit.end == nil else { return nil }
        var (unserved, refused) = (EvidenceAccount(), EvidenceAccount())
        for row in openRows {
            var names: ServiceLedger.Names = ClientTracker.names
            names.hasReads = row.workload == nil
            let gap = EvidenceAccount.Gap("no \(names.request(of: row.part)) succeeded", "")
            // A protocol may have a reason to retire a node or to deny its own operations, but none to be silent.
            if standing(of: row) == .unserved || (row.workload == nil && row.part.scope != .node) {
                unserved.open(row.part.scope.topic, gap)
            } else {
                refused.open(row.part.scope.topic, gap)
            }
        }
        let ways =
            "\"on\"" + (scenario.cluster.custom != nil && Tested.openKinds == nil ? " or Subject.serves(_:)" : "")
        let time = "within \(phase.limit) after all faults ended"
        if let topic = unserved.openTopic {
            let reasons: [String] = unserved.openReasons
            let advice = topic == .node ? " (a standby must refuse requests, or be left out with \(ways))" : ""
            var violation = recoveryViolation("\(reasons[0]) \(time)\(advice)", label: Bytes(topic.noun(for: 1)))
            violation.evidence += reasons.dropFirst().map { simulation.eventContext(at: NodeID(0)).evidence($0) }
            return .broken(violation)
        }
        let advice = refused.openTopic == .node ? ": if such a node has retired, leave it out with \(ways)" : ""
        return .unknown(
            refused.gap.map { "\(time), the requests were refused: \($0.reason)\(advice)" } ?? "the audit did not end")
    }

    // MARK: Rows

    private func ledger(of workload: Int?) -> ServiceLedger? {
        guard let workload else { return clients.ledger }
        return workloads[workload].own.answeredKinds.isEmpty ? nil : workloads[workload].own.ledger
    }

    private func standing(of row: RowAudit.Row) -> ServiceLedger.Standing {
        guard let phase = recovery, let ledger = ledger(of: row.workload), let track = ledger[row.part] else {
            return .served
        }
        return ledger.standing(of: track, calmSince: phase.calmSince, checkedSince: phase.start)
    }

    /// These clients can choose their node, so a refusal by a standby says nothing about them.
    private func isOpen(_ row: RowAudit.Row) -> Bool {
        guard recovery != nil else { return true }
        return row.part.scope == .client ? standing(of: row) != .served : standing(of: row).isOpen
    }

    /// The open rows, reads first.
    private var openRows: [RowAudit.Row] {
        var rows: [RowAudit.Row] = []
        // Without sessions, the built-in store cannot tell one client from another.
        let knowsClients: Bool = scenario.cluster.custom != nil || scenario.workloads.contains { $0.sessions == true }
        for workload in [nil] + scenario.workloads.indices.map({ Optional($0) }) {
            guard let ledger = ledger(of: workload) else { continue }
            let nodes: [NodeID] = auditedNodes(of: workload)
            // A key cannot be served unless it is asked for, even if all nodes of its workload were Byzantine once.
            let asked: [NodeID] = nodes.isEmpty ? auditedNodes(of: workload, includesByzantine: true) : nodes
            for track in ledger.individualTracks where knowsClients || track.part.scope != .client {
                let row = RowAudit.Row(workload: workload, part: track.part, nodes: asked)
                guard isOpen(row), workload != nil || storeProbe(for: track.part) != nil else { continue }
                if track.part.scope != .node || nodes.contains(where: { $0.number == track.part.number }) {
                    rows.append(row)
                }
            }
        }
        return rows.filter { !$0.part.isWrite } + rows.filter { $0.part.isWrite }
    }

    /// The honest nodes that the clients of a ledger ask.
    func auditedNodes(of workload: Int?, includesByzantine: Bool = false) -> [NodeID] {
        var nodes: [NodeID] = []
        for index in scenario.workloads.indices where workload.map({ $0 == index }) ?? workloads[index].awaitsAnswers {
            for node in nodesToProbe(for: index)
            where includesByzantine || !observers.recorder.assertions.exemptNodes.contains(node) {
                nodes.insertInOrder(node)
            }
        }
        return Tested.Dialect.members(among: nodes, in: self)
    }

    // MARK: Requests

    /// Returns the workload of a probe whose operation can close a row of the store.
    private func storeProbe(for part: ServiceLedger.Part) -> Int? {
        let suitable: [Int] = (recovery?.probes ?? []).map { $0.workload }.filter { index in
            workloads[index].awaitsAnswers && (part.scope != .key || workloads[index].workload.kind == .kv)
        }
        let exact: Int? = suitable.first { (workloads[$0].workload.operations != [.get]) == part.isWrite }
        return exact ?? (part.scope == .client ? suitable.first : nil)
    }

    /// Makes a request that can close a row; returns `false` if it must wait for an idle client.
    ///
    /// Every other round repeats what has worked before, and the rest try all nodes and keys in turn.
    private mutating func ask(for row: RowAudit.Row, round: Int) -> Bool {
        guard let index = row.workload ?? storeProbe(for: row.part) else { return true }
        let (part, nodes) = (row.part, row.nodes)
        // A write would hide a lost value.
        if part.scope == .key, part.isWrite,
            isOpen(RowAudit.Row(workload: row.workload, part: .init(.key, part.number)))
        {
            return true
        }
        let latest = ledger(of: row.workload)?[.init(.access, isWrite: workloads[index].workload.operations != [.get])]
        let earlier = ledger(of: row.workload)?[part]
        let model: ServiceLedger.Request? = round % 2 == 0 ? nil : (round % 4 == 1 ? latest : earlier)?.lastSuccess
        let wanted: Int? = part.scope == .node ? part.number : model?.node
        guard !nodes.isEmpty else { return true }
        let node: NodeID = nodes.first { $0.number == wanted } ?? nodes[(round / 2 + part.number) % nodes.count]
        guard let client = part.scope == .client ? part.number : idleProbeClient(index) else { return false }
        guard part.scope != .client || clients.interrupt(client, at: simulation.now) else { return true }
        // A request's id has its client and this number, and the client may belong to another workload.
        workloads[index].operationCount =
            (row.workload == nil ? workloads.reduce(0) { max($0, $1.operationCount) } : workloads[index].operationCount)
            + 1
        workloads[index].keys.fixed = (part.scope == .key ? part.number : model?.key).map { Bytes("k\($0)") }
        workloads[index].fixedOperation = nil
        beginOperation(index, client, node)
        if row.workload != nil, round > 2, let other = idleClient(index) {
            // The other clients continue, because they may hold what this one waits for, such as a lock.
            workloads[index].operationCount += 1
            beginOperation(index, other, nodes[round % nodes.count])
        }
        return true
    }
}
