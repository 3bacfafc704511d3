import HistoryCheckers
import MeshCore
import Scenarios
import Simulator

/// What the writes so far say about each key of a system that has settled, whatever its consistency model.
struct ExpectedState: Sendable {
    /// What a node returned for a key.
    struct Observation: Sendable {
        var key: Int
        var node: NodeID
        var value: JSON
        var context: EventContext
    }

    /// A sign that the system has not settled.
    struct Discrepancy: Sendable {
        var name: String
        var text: String
        var observations: [Observation]
        /// A read of the same key at a node that lacks nothing.
        var intact: Observation?
    }

    private struct Key {
        /// The acknowledged elements; for a queue, those that it still holds.
        var elements: Set<Int> = []
        var dequeued: Set<Int> = []
        var indeterminateDequeues: Int = 0
        /// The bounds on the change of a counter or a balance.
        var lowest: Int = 0
        var highest: Int = 0
    }

    /// What each account of a bank has before the first transfer.
    static let openingBalance: Int = 100

    private let kind: Scenario.GeneratedWorkload
    private var keys: SortedMap<Int, Key> = SortedMap()
    private(set) var hasAcknowledgedWrite: Bool = false

    init(_ kind: Scenario.GeneratedWorkload) { self.kind = kind }

    /// Whether a read of a key must find something.
    func hasData(in key: Int) -> Bool {
        keys[key].map { $0.elements.count > $0.indeterminateDequeues || $0.lowest > 0 } ?? false
    }

    /// Whether a queue is to deliver an element, for the first time.
    func awaits(_ element: Int, from key: Int) -> Bool { keys[key]?.elements.contains(element) ?? false }

    mutating func note(_ reply: AdapterReply, to operation: ClientOperation) {
        guard reply.outcome != .fail else { return }
        let isCertain = reply.outcome == .ok
        switch operation {
        case .add(let key, let amount) where kind == .counter: change(key, by: amount, isCertain)
        case .add(let key, let value), .enqueue(let key, let value), .write(let key, let value),
            .cas(let key, _, let value), .acquire(let key, let value):
            if isCertain { insert(value, into: key) }
        case .transaction(let steps):
            for step in steps where isCertain { if let element = step.element { insert(element, into: step.key) } }
        case .transfer(let from, let to, let amount):
            change(from, by: -amount, isCertain)
            change(to, by: amount, isCertain)
        case .dequeue(let key):
            if !isCertain { keys[key, default: Key()].indeterminateDequeues += 1 }
            guard let element = reply.result?.int else { return }
            keys[key, default: Key()].elements.remove(element)
            keys[key, default: Key()].dequeued.insert(element)
        case .read, .readBalances, .release: break
        }
    }

    private mutating func insert(_ element: Int, into key: Int) {
        hasAcknowledgedWrite = true
        if keys[key]?.dequeued.contains(element) != true { keys[key, default: Key()].elements.insert(element) }
    }

    private mutating func change(_ key: Int, by amount: Int, _ isCertain: Bool) {
        if isCertain { hasAcknowledgedWrite = true }
        keys[key, default: Key()].lowest += isCertain ? amount : min(amount, 0)
        keys[key, default: Key()].highest += isCertain ? amount : max(amount, 0)
    }

    /// Finds a read that lacks an acknowledged write, or two nodes that disagree.
    func discrepancy(in observations: [Observation]) -> Discrepancy? {
        func subject(_ seen: Observation) -> String { "\(ClientOperation.name(ofKey: seen.key)) at \(seen.node)" }
        for seen in observations {
            guard let text = shortfall(of: seen.value, keys[seen.key] ?? Key()) else { continue }
            let name = kind == .counter || kind == .bank ? "wrong-sum" : "lost"
            let intact = observations.first {
                $0.key == seen.key && shortfall(of: $0.value, keys[$0.key] ?? Key()) == nil
            }
            return Discrepancy(name: name, text: "\(subject(seen)) \(text)", observations: [seen], intact: intact)
        }
        var firsts: SortedMap<Int, Observation> = SortedMap()
        for seen in observations {
            let first = firsts[seen.key] ?? seen
            firsts[seen.key] = first
            guard content(of: first.value) != content(of: seen.value) else { continue }
            let text = "\(subject(seen)) differs from \(subject(first))"
            return Discrepancy(name: "diverged", text: text, observations: [first, seen])
        }
        return nil
    }

    private func content(of value: JSON) -> [Int] {
        let content = value.int.map { [$0] } ?? value.integers ?? []
        return kind == .set ? Set(content).sorted() : kind == .counter ? [value.int ?? 0] : content
    }

    private func shortfall(of value: JSON, _ key: Key) -> String? {
        switch kind {
        case .register: return value.isNull && !key.elements.isEmpty ? "has no value, despite acknowledged writes" : nil
        case .set, .listAppend, .queue:
            let missing = key.elements.subtracting(value.integers ?? [])
            guard missing.count > key.indeterminateDequeues, let first = missing.min() else { return nil }
            return "lacks the acknowledged element \(first)"
                + (missing.count > 1 ? " and \(missing.count - 1) more" : "")
        case .counter, .bank:
            let start = kind == .bank ? Self.openingBalance : 0
            let range = start + key.lowest...start + key.highest
            guard !range.contains(value.int ?? 0) else { return nil }
            let allowed = "\(range.lowerBound)" + (range.count > 1 ? " to \(range.upperBound)" : "")
            return "is \(value.description), but the writes lead from \(start) to \(allowed)"
        case .lock: return nil
        }
    }
}
