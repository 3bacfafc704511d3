package import MeshCore

/// One count of the copies of everything that a node holds, which also starts the repair of those that are missing.
///
/// An audit on behalf of a node that does not answer counts what that node has announced, and repairs nothing.
package struct Audit: Procedure {
    /// The pauses before a replica is asked again.
    ///
    /// Writes in flight arrive in the first; a repair follows it.
    private static var pauses: [Interval] { [.milliseconds(40), .milliseconds(100), .milliseconds(400)] }
    /// How many peers are asked about a kind at once, which bounds the memory for questions in a large cluster.
    private static var width: Int { 16 }

    private struct Replica {
        var count: ReplicaCount
        var attempt: Int = 0
        /// When to ask it next; `nil` while it is being asked, and in the end.
        var due: Instant?
    }

    /// The count of one kind.
    private struct Part {
        let kind: DataKind
        var inventory: Inventory?
        var digests: [UInt64] = []
        var replicas: [Replica] = []
        var askedCount: Int = 0
    }

    private let subject: NodeID
    private let earlier: Result?
    /// The kinds that are not counted yet.
    private var parts: [Part] = DataKind.allCases.map { Part(kind: $0) }
    private var hasStarted: Bool = false
    package private(set) var result: Result

    /// - Parameter earlier: An audit whose confirmations still count, unless their node has restarted or had a problem.
    package init(of subject: NodeID, in view: ClusterView, after earlier: Result? = nil, at now: Instant) {
        self.subject = subject
        // A change of members moves copies.
        self.earlier = earlier?.view.members == view.members ? earlier : nil
        result = Result(view: view, startTime: now, isThorough: self.earlier == nil)
    }

    package var isFinished: Bool { parts.isEmpty }

    package var deadline: Instant? {
        parts.filter { $0.askedCount < Self.width }.flatMap { part in part.replicas.compactMap { $0.due } }.min()
    }

    private var isOwn: Bool { subject == result.view.own }

    package mutating func advance(at now: Instant) -> [DataAction] {
        guard exchange(&hasStarted, with: true) else { return parts.map { .list($0.kind, of: subject) } }
        var actions: [DataAction] = []
        for index in parts.indices.reversed() {
            guard let inventory = parts[index].inventory else { continue }
            for (place, replica) in parts[index].replicas.enumerated() where parts[index].askedCount < Self.width {
                guard let due = replica.due, due <= now else { continue }
                parts[index].replicas[place].due = nil
                parts[index].askedCount += 1
                let (kind, open) = (parts[index].kind, replica.count.question.map { inventory.holdings[$0] })
                actions.append(
                    .ask(replica.count.node, isOwn ? .confirm(kind, open) : .confirmAnnounced(kind, open, by: subject)))
            }
            guard parts[index].askedCount == 0, parts[index].replicas.allSatisfy({ $0.due == nil }) else { continue }
            let part: Part = parts.remove(at: index)
            result.add(
                part.kind, inventory, part.replicas.map { $0.count }, digests: part.digests, of: subject, at: now)
        }
        return actions
    }

    package mutating func handle(_ outcome: DataResult, of action: DataAction, at now: Instant) -> [DataAction] {
        switch (action, outcome) {
        case (.list(let kind, _), .inventory(let inventory)): begin(kind, inventory, at: now)
        case (.list(let kind, _), .failure(let reason)):
            parts.removeAll { $0.kind == kind }
            result.addFailure(of: kind, reason, at: now)
        case (.ask(let node, .confirm(let kind, _)), _), (.ask(let node, .confirmAnnounced(let kind, _, _)), _):
            return record(Confirmation(items: outcome.items), of: node, about: kind, at: now)
        case _: break
        }
        return []
    }

    private mutating func begin(_ kind: DataKind, _ inventory: Inventory, at now: Instant) {
        guard let index = parts.firstIndex(where: { $0.kind == kind }) else { return }
        let (view, digests) = (result.view, inventory.holdings.map { $0.digest })
        let replicas: [Replica] = ReplicaCount.all(for: inventory.holdings, on: subject).map { count in
            var replica = Replica(count: count)
            if count.node == view.own || view.running.contains(count.node) { replica.due = now }
            if let receipt = earlier?.receipts[Int(kind.rawValue)][count.node] {
                replica.count.assume(receipt, digests: digests, at: now)
            }
            return replica
        }
        parts[index] = Part(kind: kind, inventory: inventory, digests: digests, replicas: replicas)
    }

    private mutating func record(_ answer: Confirmation?, of node: NodeID, about kind: DataKind, at now: Instant)
        -> [DataAction]
    {
        guard let index = parts.firstIndex(where: { $0.kind == kind }), let holdings = parts[index].inventory?.holdings,
            let place = parts[index].replicas.firstIndex(where: { $0.count.node == node })
        else { return [] }
        parts[index].askedCount -= 1
        var replica: Replica = parts[index].replicas[place]
        defer { parts[index].replicas[place] = replica }
        guard let answer else { return [] }
        guard replica.count.record(answer) else {
            replica.due = now
            return []
        }
        let missing: [Holding] = replica.count.unconfirmed.map { holdings[$0] }.filter { $0.isHeld }
        // A node that refills fetches each item from one peer, and one that leaves takes nothing.
        guard isOwn, !missing.isEmpty, replica.attempt < Self.pauses.count, !answer.isRefilling else { return [] }
        replica.due = now + Self.pauses[replica.attempt]
        replica.attempt += 1
        return replica.attempt == 2 && !answer.isTransient ? [.send(kind, missing, to: node)] : []
    }
}
