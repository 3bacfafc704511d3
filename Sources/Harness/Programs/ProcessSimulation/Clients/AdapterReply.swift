import HistoryCheckers
import MeshCore
import Scenarios

/// How an operation ended.
struct AdapterReply: Sendable {
    /// What is wrong with a line of an adapter.
    struct Mistake: Error {
        var text: String
    }

    var outcome: History.Outcome
    /// What a successful operation has read; `nil` if it reads nothing.
    var result: JSON?
    var fencingToken: Int?
    var error: String?

    /// Whether the system declined a conditional operation, as with a busy lock.
    var isDeclined: Bool { outcome == .fail && error == nil }
    var type: String { outcome == .ok ? "ok" : outcome == .fail ? "fail" : "info" }
}

extension AdapterReply {
    /// Reads the line that an adapter has printed; a checker never sees a result of the wrong type.
    init(_ line: [UInt8], to operation: ClientOperation, of workload: Scenario.GeneratedWorkload) throws(Mistake) {
        guard let json = try? JSON(parsing: line), case .object = json else {
            throw Mistake(text: "a reply is a JSON object in one line; write logs to standard error")
        }
        switch json["type"]?.string {
        case "ok": self.init(outcome: .ok)
        case "fail": self.init(outcome: .fail)
        case "info": self.init(outcome: .info)
        case _: throw Mistake(text: "its \"type\" must be \"ok\", \"fail\" or \"info\"")
        }
        if let stated = json["error"], !stated.isNull { error = stated.string ?? stated.description }
        guard outcome == .ok else {
            if error == nil, outcome == .info || !operation.isConditional { error = "no reason given" }
            return
        }
        guard error == nil else { throw Mistake(text: "a reply with an \"error\" has the type \"fail\" or \"info\"") }
        func value(_ shape: String, _ isValid: (JSON) -> Bool) throws(Mistake) -> JSON {
            guard let value = json["value"], isValid(value) else {
                throw Mistake(text: "its \"value\" must be \(shape)")
            }
            return value
        }
        switch operation {
        case .read where workload == .set:
            result = .list(try value("a list of integers") { $0.integers != nil }.array ?? [])
        case .read, .dequeue: result = try value("an integer or null") { $0.isNull || $0.int != nil }
        case .acquire: fencingToken = try value("the fencing token, an integer") { $0.int != nil }.int
        case .readBalances:
            result = try value("an object with an integer for each account") {
                if case .object(let members) = $0 { members.allSatisfy { $1.isNull || $1.int != nil } } else { false }
            }
        case .transaction:
            result = try value("the same steps, with a list of integers in each read") { $0.completes(operation.value) }
        case .write, .cas, .add, .enqueue, .release, .transfer: break
        }
    }
}

extension JSON {
    /// The elements of a list of integers; `null` has none.
    var integers: [Int]? {
        guard let array else { return isNull ? [] : nil }
        let integers = array.compactMap(\.int)
        return integers.count == array.count ? integers : nil
    }

    /// Whether these are the steps of a transaction with their results.
    fileprivate func completes(_ request: JSON) -> Bool {
        guard let steps = array, let asked = request.array, steps.count == asked.count else { return false }
        return zip(steps, asked).allSatisfy { step, asked in
            guard let step = step.array, let asked = asked.array, step.count == 3 else { return false }
            return step[0].string == asked[0].string && step[1].string == asked[1].string
                && (asked[2].isNull ? step[2].integers != nil : step[2].int == asked[2].int)
        }
    }
}
