import HistoryCheckers
import MeshCore

/// `broadcast` and `g-set`: every node eventually has every acknowledged value.
struct SetTest: TestWorkload {
    enum Kind { case broadcast, growOnlySet }

    private let kind: Kind
    /// The next value; `nil` if the number of the request is the value.
    private var nextValue: Int?

    init(_ kind: Kind, countsValues: Bool) { (self.kind, nextValue) = (kind, countsValues ? 0 : nil) }

    var model: History.Model { .setFull }

    func setup(_ nodes: [String], _ topology: TestTopology) -> JSON? {
        guard kind == .broadcast else { return nil }
        let neighbours = zip(nodes, topology.neighbours(of: nodes)).map { ($0, JSON.texts($1)) }
        return ["type": "topology", "topology": .object(neighbours)]
    }

    mutating func request(_ client: Int, _ number: Int, _ random: inout TestRandom) -> JSON {
        if random.number(2) == 0 { return ["type": "read"] }
        let value = JSON.int(nextValue ?? number)
        nextValue? += 1
        return kind == .broadcast ? ["type": "broadcast", "message": value] : ["type": "add", "element": value]
    }

    func result(of request: String) -> ReplyMember? {
        request == "read" ? ReplyMember(kind == .broadcast ? "messages" : "value", .list) : nil
    }

    func finalRead(after last: TestOperation?) -> JSON? { last == nil ? ["type": "read"] : nil }
}
