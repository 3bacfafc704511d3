import HistoryCheckers
import MeshCore

/// `g-counter` and `pn-counter`: every node eventually has the sum of all additions.
struct CounterTest: TestWorkload {
    let allowsDecrement: Bool

    var model: History.Model { .pnCounter }

    mutating func request(_ client: Int, _ number: Int, _ random: inout TestRandom) -> JSON {
        if random.number(2) == 0 { return ["type": "read"] }
        return ["type": "add", "delta": .int(allowsDecrement ? random.number(11) - 5 : random.number(5))]
    }

    func result(of kind: String) -> ReplyMember? { kind == "read" ? ReplyMember("value", .integer) : nil }

    func finalRead(after last: TestOperation?) -> JSON? { last == nil ? ["type": "read"] : nil }
}
