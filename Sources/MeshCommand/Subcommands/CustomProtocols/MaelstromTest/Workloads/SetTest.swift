import MeshCore

/// `broadcast` and `g-set`: every node eventually has every acknowledged value.
struct SetTest: TestWorkload {
    enum Kind { case broadcast, growOnlySet }

    private let kind: Kind

    init(_ kind: Kind) { self.kind = kind }

    private var adding: (type: String, field: String) {
        kind == .broadcast ? ("broadcast", "message") : ("add", "element")
    }
    private var listing: String { kind == .broadcast ? "messages" : "value" }

    func preparation(_ nodes: [String], _ topology: TestTopology) -> [(node: String, body: [String: Any])] {
        guard kind == .broadcast else { return [] }
        let neighbours = topology.neighbours(of: nodes)
        return nodes.map { ($0, ["type": "topology", "topology": neighbours]) }
    }

    mutating func next(_ client: Int, _ number: Int, _ random: inout TestRandom) -> [String: Any] {
        random.number(2) == 0 ? ["type": "read"] : ["type": adding.type, adding.field: number]
    }

    func finalRequest(after last: TestOperation?) -> [String: Any]? { last == nil ? ["type": "read"] : nil }

    private func values(_ read: TestOperation) -> [String]? {
        (read.answer?[listing] as? [Any])?.map { MaelstromServices.text($0) }
    }

    func check(_ history: [TestOperation]) -> [TestFinding] {
        var asked: Set<String> = []
        var refused: [String: TestOperation] = [:]
        var acknowledged: [String: TestOperation] = [:]
        for operation in history where operation.kind == adding.type {
            let value = MaelstromServices.text(operation.request[adding.field])
            if operation.outcome == .failed { refused[value] = operation }
            asked.insert(value)
            if operation.outcome == .succeeded { acknowledged[value] = operation }
        }
        var findings: [TestFinding] = []
        for read in history where read.kind == "read" && read.outcome == .succeeded {
            guard let values = values(read) else {
                findings.append(TestFinding("values", "\(read.node) answered a read without \"\(listing)\"", [read]))
                continue
            }
            if let unexpected = values.first(where: { !asked.contains($0) }) {
                findings.append(TestFinding("values", "\(read.node) has \(unexpected), which nobody sent", [read]))
            }
            if let value = values.first(where: { refused[$0] != nil }), let add = refused[value] {
                findings.append(TestFinding("values", "\(read.node) has \(value), which was refused", [add, read]))
            }
            guard read.isFinal else { continue }
            let missing = Set(acknowledged.keys).subtracting(values)
            guard let first = missing.min(by: { ($0.count, $0) < ($1.count, $1) }), let sent = acknowledged[first]
            else { continue }
            let text =
                "\(read.node) lacks \(missing.count) of \(acknowledged.count) acknowledged values, such as \(first)"
            findings.append(TestFinding("values", text, [sent]))
        }
        return Array(findings.prefix(5))
    }

    /// For each value, the time from its acknowledgement or first read until the start of the last read that lacked it.
    func stableLatencies(_ history: [TestOperation]) -> [Interval] {
        guard history.contains(where: { $0.kind == "read" && $0.outcome == .succeeded }) else { return [] }
        var known: [String: Instant] = [:]
        var lastAbsent: [String: Instant] = [:]
        for operation in history where operation.outcome == .succeeded {
            guard let returned = operation.returned else { continue }
            let seen =
                operation.kind == "read"
                ? values(operation) ?? [] : [MaelstromServices.text(operation.request[adding.field])]
            for value in seen where returned < known[value] ?? .distantFuture { known[value] = returned }
        }
        for read in history where read.kind == "read" && read.outcome == .succeeded {
            let present = Set(values(read) ?? [])
            for value in known.keys where !present.contains(value) {
                lastAbsent[value] = max(lastAbsent[value] ?? .zero, read.called)
            }
        }
        return known.map { value, time in max((lastAbsent[value] ?? time) - time, .zero) }
    }
}
