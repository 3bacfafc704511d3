import Foundation
import HistoryCheckers
import MeshCore

// The workloads as scenarios use them, with the untyped values of `CanonicalJSON`.

extension TestWorkload {
    /// The setup requests to send to the nodes before the run.
    func preparation(_ nodes: [String], _ topology: TestTopology) -> [(node: String, body: [String: Any])] {
        guard let body = setup(nodes, topology)?.untypedObject else { return [] }
        return nodes.map { ($0, body) }
    }

    mutating func next(_ client: Int, _ number: Int, _ random: inout TestRandom) -> [String: Any] {
        request(client, number, &random).untypedObject
    }

    func finalRequest(after last: TestOperation?) -> [String: Any]? { finalRead(after: last)?.untypedObject }

    /// Checks the replies and their history, and returns the broken properties.
    func check(_ operations: [TestOperation], keepingIn kept: CheckedHistory) -> [TestFinding] {
        for operation in operations where operation.code == nil {
            guard var reply = operation.reply else { continue }
            // A stepped program may omit the type.
            if reply["type"] == nil { reply.add("type", .text(operation.kind + "_ok")) }
            let member = result(of: operation.kind)
            guard let defect = ReplyMember.defect(of: reply, to: operation.kind, with: member) else { continue }
            return [TestFinding("malformed-reply", "the reply of \(operation.node) \(defect)", [operation])]
        }
        // A node without a final read is down or cut off, so what it has read may never have reached the others.
        let finalNodes = Set(operations.filter(\.isFinal).map(\.node))
        let checked = operations.filter { model != .setFull || $0.kind != "read" || finalNodes.contains($0.node) }
        let history = makeHistory(checked)
        kept.keep(history.history, model, consistencyModels)
        return history.findings(of: history.check(model, consistencyModels))
    }

    /// Only the clients of transactions wait for their replies; any other operation is a process of its own.
    private func makeHistory(_ operations: [TestOperation]) -> TestHistory {
        let hasSessions = model == .listAppend || model == .rwRegister
        let processes = hasSessions ? operations.map(\.client) : Array(operations.indices)
        return TestHistory(operations.map(withoutAdditionalMembers), processes: processes)
    }

    /// A reply may have additional members, but none of them may stand in for its result.
    private func withoutAdditionalMembers(_ operation: TestOperation) -> TestOperation {
        guard operation.code == nil, let reply = operation.reply else { return operation }
        let member = result(of: operation.kind)?.name
        var plain = operation
        plain.reply = .object(reply.members.filter { name, _ in ["type", member].contains(name) })
        return plain
    }

    /// Returns why a program that refuses requests or keeps nothing would have passed as well; `nil` if it would not.
    func missingEvidence(in operations: [TestOperation]) -> String? {
        let succeeded = operations.filter { $0.outcome == .succeeded }
        guard !succeeded.isEmpty else { return "no request succeeded" }
        if succeeded.count == 1, succeeded[0].kind == "generate" { return "only one id was given out" }
        if model != .echo, model != .uniqueIDs {
            guard succeeded.contains(where: \.writes) else { return "no write succeeded" }
            guard hasFinalRequests || succeeded.contains(where: \.reads) else { return "no read succeeded" }
        }
        // The final reads must succeed, so their type is covered.
        let kinds = Set(succeeded.map(\.kind) + [finalRead(after: nil)?["type"]?.string ?? ""])
        if let other = operations.first(where: { !kinds.contains($0.kind) }) { return "no \(other.kind) succeeded" }
        // These operations do not include the final reads, without which the checker would always be undecided.
        if hasFinalRequests { return nil }
        let history: TestHistory = makeHistory(operations)
        return (try? history.check(model, consistencyModels).get())?.unknownReason ?? history.history.unservedKeys
    }
}

extension TestOperation {
    init(client: Int, node: String, request: [String: Any], called: Instant, deadline: Instant) {
        self.init(client: client, node: node, request: JSON(untypedObject: request), called: called)
    }

    /// The body of the reply.
    var answer: [String: Any]? {
        get { reply?.untypedObject }
        set { reply = newValue.map { JSON(untypedObject: $0) } }
    }

    /// Whether it updates a set or a counter, which other nodes see only eventually.
    var isEventualUpdate: Bool { kind == "broadcast" || kind == "add" }

    /// What its success shows that a program can do; transactions that read say nothing about those that write.
    var progressKinds: [String] {
        guard kind == "txn" else { return isEventualUpdate && !writes ? [] : [kind] }
        return (reads ? ["txn that reads"] : []) + (writes ? ["txn that writes"] : [])
    }

    fileprivate var writes: Bool {
        if isEventualUpdate { return request["delta"]?.int != 0 }
        return ["write", "cas", "send"].contains(kind) || steps.contains { $0 != "r" }
    }

    fileprivate var reads: Bool { isQuery || kind == "cas" || steps.contains("r") }

    /// The functions of a transaction, such as `r` and `append`.
    private var steps: [String] { (request["txn"]?.array ?? []).compactMap { $0.array?.first?.string } }
}

extension MaelstromServices {
    mutating func answer(_ line: MaelstromMessage, _ random: inout TestRandom) -> [String: Any] {
        reply(to: JSON(untypedObject: line.body), from: line.source, at: line.destination, &random).untypedObject
    }

    /// The canonical JSON of a value.
    static func text(_ value: Any?) -> String { String(decoding: CanonicalJSON.text(value ?? NSNull()), as: UTF8.self) }
}

extension JSON {
    init(untypedObject: [String: Any]) {
        self = (try? JSON(parsing: Array(CanonicalJSON.text(untypedObject)))) ?? [:]
    }

    fileprivate var untypedObject: [String: Any] { CanonicalJSON.object(encoded(.minimal)) ?? [:] }
}
