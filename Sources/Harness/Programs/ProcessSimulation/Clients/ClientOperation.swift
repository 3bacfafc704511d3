import MeshCore
import Scenarios

/// An operation that Mesh asks an adapter to perform.
enum ClientOperation: Equatable, Sendable {
    /// A step of a transaction, which appends an element or else reads.
    struct Step: Equatable, Sendable {
        var key: Int
        var element: Int?
    }

    case read(key: Int)
    case write(key: Int, Int)
    case cas(key: Int, from: Int, to: Int)
    case add(key: Int, Int)
    case enqueue(key: Int, Int)
    case dequeue(key: Int)
    case acquire(key: Int, holder: Int)
    case release(key: Int, holder: Int)
    case readBalances(count: Int)
    case transfer(from: Int, to: Int, amount: Int)
    case transaction([Step])

    static let emptyRead: String = "read of an empty key"

    static func name(ofKey key: Int) -> String { "k\(key)" }

    var function: String {
        switch self {
        case .read, .readBalances: "read"
        case .write: "write"
        case .cas: "cas"
        case .add: "add"
        case .enqueue: "enqueue"
        case .dequeue: "dequeue"
        case .acquire: "acquire"
        case .release: "release"
        case .transfer: "transfer"
        case .transaction: "txn"
        }
    }

    /// What it asks for; an adapter can be wrong about one kind alone, and often takes a missing value for an error.
    func kinds(findsNothing: Bool) -> [String] {
        var kinds: [String] = [function]
        if case .transaction(let steps) = self { kinds = steps.map { $0.element == nil ? "read" : "append" } }
        if case .readBalances = self { return kinds }
        return kinds + (findsNothing && !isWrite ? [Self.emptyRead] : [])
    }

    /// The kinds that a successful reply confirms.
    func kinds(for reply: AdapterReply) -> [String] {
        var value: JSON? = reply.result
        if case .transaction = self { value = value?.array?.first?.array?.last }
        return kinds(findsNothing: value?.array?.isEmpty ?? (value?.int ?? 0 == 0))
    }

    var key: Int? {
        switch self {
        case .read(let key), .write(let key, _), .cas(let key, _, _), .add(let key, _), .enqueue(let key, _),
            .dequeue(let key), .acquire(let key, _), .release(let key, _):
            key
        case .readBalances, .transfer, .transaction: nil
        }
    }

    var value: JSON {
        func name(_ key: Int) -> JSON { .text(Self.name(ofKey: key)) }
        switch self {
        case .read, .dequeue: return .null
        case .write(_, let value), .add(_, let value), .enqueue(_, let value), .acquire(_, let value),
            .release(_, let value):
            return .int(value)
        case .cas(_, let old, let new): return .list([.int(old), .int(new)])
        case .readBalances(let count): return .list((0..<count).map(name))
        case .transfer(let from, let to, let amount):
            return ["from": name(from), "to": name(to), "amount": .int(amount)]
        case .transaction(let steps):
            return .list(
                steps.map { step in
                    guard let element = step.element else { return .list(["r", name(step.key), .null]) }
                    return .list(["append", name(step.key), .int(element)])
                })
        }
    }

    var isWrite: Bool {
        switch self {
        case .read, .readBalances, .dequeue: false
        case .transaction(let steps): steps.contains { $0.element != nil }
        case .write, .cas, .add, .enqueue, .acquire, .release, .transfer: true
        }
    }

    /// Whether a healthy system may refuse it, so that a failure without an error is an answer.
    var isConditional: Bool {
        switch self {
        case .cas, .acquire, .release, .transfer: true
        case .read, .write, .add, .enqueue, .dequeue, .readBalances, .transaction: false
        }
    }

    /// The members that the request to the adapter and the lines of the history share.
    func members(at node: NodeID, result: JSON? = nil) -> JSON {
        var json: JSON = ["f": .text(function)]
        json.add("key", key.map { .text(Self.name(ofKey: $0)) })
        json.add("value", result ?? value)
        json.add("node", .text("\(node)"))
        return json
    }
}
