import HistoryCheckers
import MeshCore
import Scenarios
import Simulator

/// Takes the clients through the stages of the ``Audit``.
extension ClientDriver {
    /// The operation that observes a key; a lock is observed by acquiring it.
    private var readName: Bytes { generator.kind.operations[0] }

    mutating func beginAudit(_ request: AuditRequest, at now: Instant) {
        endInterimAudit(at: now)
        audit = Audit(request: request, lastProgress: now)
        generator.retireAllKeys()
        let idle = clients.indices.first { first in
            clients[first].position == 0
                && !clients[first...].prefix(clients[first].groupSize).contains { $0.hasInvoked }
        }
        if let idle {
            audit?.emptyReason =
                "the workload of c\(idle + 1) made no operation before the audit: lengthen the duration"
        } else if !expected.hasAcknowledgedWrite {
            audit?.emptyReason = "no write succeeded before the audit: \"mesh replay --output\" shows the replies"
        }
        for index in clients.indices where clients[index].call == nil { clients[index].due = now }
    }

    mutating func auditCall(of index: Int, _ nodes: NodeDirectory, _ bits: UInt64, at now: Instant)
        -> DrivenClient.Call?
    {
        if clients.allSatisfy({ $0.goals.isEmpty && $0.call == nil }) { endStage(at: now) }
        if audit?.isInterim == true {
            dropInterimGoals(of: index, at: now)
        } else if audit?.stage == .freshStart {
            endFreshStartIfOver(at: now)
        } else {
            excuseDamagedNode(of: index, nodes, at: now)
        }
        let client = clients[index]
        guard let audit, audit.stage != .over, now >= audit.lastProgress, let goal = client.goals.first else {
            return nil
        }
        guard audit.isInterim || now < audit.lastProgress + audit.request.limit else {
            giveUp(goal, of: index, nodes)
            return nil
        }
        let (target, candidates) = goal.node.map { (nil, [$0]) } ?? (client.workload.target, servers(for: client))
        guard let node = nodes.node(for: target, among: candidates, position: client.position + client.failures),
            !nodes[node].isShuttingDown, !audit.isInterim || !(nodes[node].isDown || nodes[node].isPaused)
        else {
            noteFailure(nodes.reasonToWait(for: target, among: candidates), of: index)
            clients[index].failures += 1
            return nil
        }
        let operation = generator.make(goal.name, key: goal.key, client: index, bits)
        clients[index].goals[0].lastKinds = operation.kinds(findsNothing: !expected.hasData(in: goal.key))
        return .init(operation: operation, node: node, isAudit: true, isFinal: audit.stage == .finalReads)
    }

    mutating func noteAudit(_ reply: AdapterReply, to call: DrivenClient.Call, of index: Int, _ context: EventContext) {
        clients[index].failures += 1
        guard reply.outcome == .ok else {
            // The client is due when its call times out, so an earlier error is an answer.
            if clients[index].goals[0].acceptsRefusal, context.time < clients[index].due ?? .zero {
                clients[index].goals.removeFirst()
                return clients[index].failures = 0
            }
            return noteFailure(reply.error ?? "the \(call.operation.function) was declined", of: index)
        }
        if freshStartTime != nil, call.operation.kinds(for: reply).contains(unconfirmedKind ?? "") {
            audit?.servesAfresh = true
            return
        }
        let goal = clients[index].goals[0]
        var seen: [(key: Int, value: JSON?)] = []
        var isReached = true
        switch call.operation {
        case .read(let key): seen = [(key, reply.result)]
        case .readBalances(let count): seen = (0..<count).map { ($0, reply.result?[ClientOperation.name(ofKey: $0)]) }
        case .transaction: seen = [(goal.key, reply.result?.array?.first?.array?.last)]
        case .dequeue(let key):
            clients[index].goals[0].lastError = "the queue never became empty"
            if let element = reply.result?.int, !expected.awaits(element, from: key) { return }
            isReached = reply.result?.int == nil
            if isReached { seen = [(key, nil)] }
        case .acquire: return clients[index].goals[0].hasAcquired = true
        case .release: guard goal.hasAcquired else { return }
        // The "cas" follows at the same node.
        case .write where goal.name == "cas": return clients[index].failures -= 1
        case .write, .cas, .add, .enqueue, .transfer: break
        }
        audit?.observations += seen.map { .init(key: $0, node: call.node, value: $1 ?? .null, context: context) }
        if freshStartTime == nil { audit?.lastProgress = context.time }
        clients[index].failures = 0
        if isReached { clients[index].goals.removeFirst() }
    }

    private mutating func noteFailure(_ text: String, of index: Int) {
        clients[index].goals[0].lastError = text
        guard audit?.isInterim == true else { return }
        // A node that does not serve must not keep the client from the others.
        let goals: [Audit.Goal] = clients[index].goals
        clients[index].goals = goals.filter { $0.node != goals[0].node } + goals.filter { $0.node == goals[0].node }
    }

    // MARK: Nodes

    /// The nodes of all workloads with the client's adapter, its own first; those may all be standbys.
    private func reachableNodes(of client: DrivenClient) -> [NodeID] {
        var nodes: [NodeID] = client.nodes
        for other in clients where other.position == 0 && other.workload.command == client.workload.command {
            nodes += other.nodes.filter { !nodes.contains($0) }
        }
        return nodes
    }

    /// The nodes at which a client tries a goal that names none.
    private func servers(for client: DrivenClient) -> [NodeID] {
        let nodes: [NodeID] = client.failures == 0 ? client.nodes : reachableNodes(of: client)
        let serving: [NodeID] = nodes.filter { audit?.excusedNodes.contains($0) != true }
        return serving.isEmpty ? nodes : serving
    }

    /// Leaves a goal to the other nodes if its own does not serve from a damaged disk, which is correct.
    private mutating func excuseDamagedNode(of index: Int, _ nodes: NodeDirectory, at now: Instant) {
        guard let audit, let goal = clients[index].goals.first, let node = goal.node, goal.lastError != nil,
            nodes[node].isDamaged
        else { return }
        // One that keeps running may be repairing itself, and gets half of the usual time.
        let isLate: Bool = now >= audit.lastProgress + audit.request.limit / 2
        guard isLate || nodes[node].refusesToRun || audit.excusedNodes.contains(node) else { return }
        self.audit?.excusedNodes.insertInOrder(node)
        self.audit?.lastProgress = now
        clients[index].goals[0].node = nil
        clients[index].failures = 0
    }

    // MARK: Stages

    private mutating func endStage(at now: Instant) {
        guard var audit, audit.stage != .over, audit.stage != .freshStart, !audit.isInterim else { return }
        let firstReads: Audit.Stage = settlingLimit == nil ? .finalReads : .settling
        audit.lastProgress = now
        switch audit.stage {
        case .stopping: audit.stage = firstReads
        case .settling:
            let start = audit.settlingStart ?? now
            let end = start + (settlingLimit ?? .zero)
            audit.settlingStart = start
            audit.hasSettled = expected.discrepancy(in: audit.observations) == nil
            if audit.hasSettled || now >= end {
                audit.stage = .finalReads
            } else {
                audit.lastProgress = min(now + max(now - start, Audit.shortestSettlingPause), end)
            }
        case .finalReads where hasTimeToSettle(audit, at: now) && expected.discrepancy(in: audit.observations) != nil:
            // A write that timed out can take effect at any time, and must then reach all nodes too.
            audit.stage = .settling
            audit.lastProgress = now + Audit.shortestSettlingPause
        case .finalReads:
            audit.hasFinalReads = true
            // In a system that had settled, nodes differ only while a write that timed out takes effect.
            if !audit.hasSettled { audit.discrepancy = expected.discrepancy(in: audit.observations) }
            let triesWrites = audit.request.triesWrites && !audit.hasTriedWrites
            audit.stage = triesWrites ? .writes : .over
        case .writes:
            audit.hasTriedWrites = true
            audit.settlingStart = nil
            // An element that stayed in a queue would count as lost.
            audit.stage = generator.kind == .queue ? firstReads : .over
            audit.hasFinalReads = audit.stage == .over
        case .freshStart, .over, .interim: break
        }
        audit.observations = []
        audit.request.isOver = audit.stage == .over
        self.audit = audit
        for index in clients.indices where audit.stage != .over {
            clients[index].goals = audit.stage == .writes ? writes(of: clients[index]) : reads(of: clients[index])
        }
    }

    private func hasTimeToSettle(_ audit: Audit, at now: Instant) -> Bool {
        guard let start = audit.settlingStart, let settlingLimit else { return false }
        return now < start + settlingLimit
    }

    /// The clients of a workload share its nodes; one that is left over reads a single key.
    func reads(of client: DrivenClient) -> [Audit.Goal] {
        let nodes: [NodeID?] = client.workload.target == .leader ? [nil] : client.nodes
        guard client.position < nodes.count else {
            return [Audit.Goal(name: readName, key: 0, node: nodes[client.position % nodes.count])]
        }
        let keys = 0..<(generator.kind == .bank ? 1 : generator.keyCount)
        return stride(from: client.position, to: nodes.count, by: client.groupSize).flatMap { place in
            keys.map { Audit.Goal(name: readName, key: $0, node: nodes[place]) }
        }
    }

    /// The clients of a workload share the keys, and each then writes at its own node.
    private func writes(of client: DrivenClient) -> [Audit.Goal] {
        let mix = client.workload.customMix
        let names = generator.kind.operations.dropFirst().filter { name in
            mix.isEmpty || mix.contains { $0.operation == name && $0.share > .zero }
        }
        var goals = stride(from: client.position, to: generator.keyCount, by: client.groupSize).flatMap { key in
            names.map { Audit.Goal(name: $0, key: key, node: nil) }
        }
        guard let name = names.first else { return goals }
        if goals.isEmpty { goals = [Audit.Goal(name: name, key: 0, node: nil)] }
        guard client.workload.target != .leader, client.position < client.nodes.count else { return goals }
        let node: NodeID = client.nodes[client.position]
        let isStandby: Bool = writeLedger[.init(.node, Int(node.rawValue), isWrite: true)]?.servesBesideOthers != true
        return goals
            + names.map {
                Audit.Goal(name: $0, key: client.position % generator.keyCount, node: node, acceptsRefusal: isStandby)
            }
    }

    private mutating func giveUp(_ goal: Audit.Goal, of index: Int, _ nodes: NodeDirectory) {
        let client: DrivenClient = clients[index]
        let place = ClientOperation.name(ofKey: goal.key) + (goal.node.map { " at \($0)" } ?? "")
        var hint: String = " (client c\(index + 1))"
        if !client.hasReplied, client.process > 0 { hint += "; the adapter never replied: does it flush its output?" }
        if let node = goal.node, !writeLedger.tracks.isEmpty,
            writeLedger[.init(.node, Int(node.rawValue), isWrite: true)] == nil
        {
            hint += "; if \(node) is a standby, leave it out with \"on\""
        }
        let reachable: [NodeID] = reachableNodes(of: client)
        let excused: [NodeID] = reachable.filter { nodes[$0].refusesToRun || audit?.excusedNodes.contains($0) == true }
        if !excused.isEmpty {
            hint += "; out of service with a damaged disk: " + excused.map { "\($0)" }.joined(separator: ", ")
        }
        // No system owes service without a majority.
        audit?.request.isFailureExcused = excused.count * 2 >= reachable.count
        let error: String = goal.lastError ?? "it was not tried"
        audit?.request.failure = "the audit could not \(goal.name) \(place): \(error.prefix(200))\(hint)"
        audit?.request.error = Bytes(String(error.prefix(200)))
        audit?.failedKinds = goal.lastKinds ?? [goal.name.text]
        audit?.request.isOver = true
        audit?.stage = .over
    }

    // MARK: Verdict

    /// Whether the audit has failed in a way that breaks an expectation.
    var blamesSystem: Bool { audit?.request.failure != nil && openReason == nil }

    /// Why a run that ends now cannot hold.
    var openReason: String? {
        guard let audit, !audit.isInterim else { return nil }
        guard audit.stage == .over else { return "the run ended during its audit" }
        guard var failure = audit.request.failure else { return audit.emptyReason }
        if !hasSucceeded, failure.lowercased().contains("refused") { failure += "; does the server listen on 0.0.0.0?" }
        if audit.request.isFailureExcused { return failure }
        guard let kind = unconfirmedKind, audit.servesAfresh != true else {
            return audit.request.isExpectedToFinish ? nil : failure
        }
        return failure + "; no \(kind) has ever succeeded, so check the adapter and the scenario"
    }

    /// Combines the check of the history with what only the audit knows.
    func review(_ result: CheckResult, of property: Property) -> CheckResult {
        if case .broken(var violation) = result {
            // Without final reads, these checkers take the last read for one, although it may just be stale.
            let needsFinalReads = settlingLimit != nil && ["lost", "wrong-sum"].contains(violation.site.anomaly)
            if needsFinalReads, let intact = audit?.discrepancy?.intact, let settlingLimit {
                let text =
                    "has every write of \(ClientOperation.name(ofKey: intact.key)), "
                    + "but the nodes did not agree within \(settlingLimit)"
                violation.evidence.append(intact.context.evidence("\(intact.node) \(text)"))
            }
            guard needsFinalReads, audit?.hasFinalReads != true else { return .broken(violation) }
            return .unknown("the audit did not finish, so writes that are missing may yet arrive")
        }
        guard let discrepancy = audit?.discrepancy, let settlingLimit else { return result }
        let values = discrepancy.observations.map(\.value)
        let evidence = discrepancy.observations.map {
            $0.context.evidence("the final read at \($0.node) returns \($0.value.excerpt(among: values))")
        }
        let text = "\(discrepancy.name): after \(settlingLimit) without faults or writes, \(discrepancy.text)"
        return .broken(Violation(property, text, evidence: evidence).labeled(Bytes(discrepancy.name)))
    }
}
