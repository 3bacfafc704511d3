import MeshCore

/// A Maelstrom workload: a generator of client requests and a checker for the resulting history.
protocol TestWorkload: Sendable {
    /// The setup requests to send to the nodes before the test.
    func preparation(_ nodes: [String], _ topology: TestTopology) -> [(node: String, body: [String: Any])]
    /// The next request of a client; `number` is unique in the test.
    mutating func next(_ client: Int, _ number: Int, _ random: inout TestRandom) -> [String: Any]
    /// Notifies the workload that a client got a reply or gave up.
    mutating func didComplete(_ operation: TestOperation)
    /// The next final read for a node, given the previous one; `nil` if no more are needed.
    func finalRequest(after last: TestOperation?) -> [String: Any]?
    var hasFinalRequests: Bool { get }
    /// Checks a history and returns the broken properties.
    func check(_ history: [TestOperation]) -> [TestFinding]
    /// For each value, the time from its acknowledgement until all reads return it.
    func stableLatencies(_ history: [TestOperation]) -> [Interval]
}

extension TestWorkload {
    func preparation(_ nodes: [String], _ topology: TestTopology) -> [(node: String, body: [String: Any])] { [] }
    mutating func didComplete(_ operation: TestOperation) {}
    func finalRequest(after last: TestOperation?) -> [String: Any]? { nil }
    var hasFinalRequests: Bool { finalRequest(after: nil) != nil }
    func stableLatencies(_ history: [TestOperation]) -> [Interval] { [] }

    /// Returns why a program that refuses requests or keeps nothing would have passed as well; `nil` if it would not.
    func missingEvidence(in history: [TestOperation]) -> String? {
        let succeeded = history.filter { $0.client >= 0 && $0.outcome == .succeeded }
        guard !succeeded.isEmpty else { return "no request succeeded" }
        if succeeded.count == 1, succeeded[0].kind == "generate" { return "only one id was given out" }
        guard succeeded.contains(where: { $0.writes || $0.reads || $0.isEventualUpdate }) else { return nil }
        guard succeeded.contains(where: \.writes) else { return "no write succeeded" }
        guard hasFinalRequests else { return succeeded.contains(where: \.reads) ? nil : "no read succeeded" }
        var lastReads: [String: TestOperation] = [:]
        for read in history where read.isFinal { lastReads[read.node] = read }
        let refusing = lastReads.filter { $0.value.outcome != .succeeded }.keys.sorted()
        return refusing.isEmpty ? nil : "the final read failed at \(refusing.joined(separator: ", "))"
    }
}

extension TestOperation {
    /// Whether it updates a set or a counter, which other nodes see only eventually.
    var isEventualUpdate: Bool { kind == "broadcast" || kind == "add" }

    fileprivate var writes: Bool {
        if isEventualUpdate { return request["delta"] as? Int != 0 }
        return ["write", "cas", "send"].contains(kind) || steps.contains { $0 != "r" }
    }

    fileprivate var reads: Bool {
        ["read", "cas", "poll", "list_committed_offsets", "commit_offsets"].contains(kind) || steps.contains("r")
    }

    /// The functions of a transaction, such as `r` and `append`.
    private var steps: [String] { (request["txn"] as? [[Any]] ?? []).compactMap { $0.first as? String } }
}

/// The workloads by their names in Maelstrom.
enum TestWorkloads {
    static let names = [
        "echo", "unique-ids", "broadcast", "g-set", "g-counter", "pn-counter", "lin-kv", "txn-list-append",
        "txn-rw-register", "kafka",
    ]
    static var list: String { names.joined(separator: ", ") }

    /// - Parameter model: The consistency model that `txn-list-append` and `txn-rw-register` check.
    static func make(_ name: String, _ model: ConsistencyModel = .strictSerializable) throws -> any TestWorkload {
        switch name {
        case "echo": EchoTest()
        case "unique-ids": UniqueIDsTest()
        case "broadcast": SetTest(.broadcast)
        case "g-set": SetTest(.growOnlySet)
        case "g-counter": CounterTest(allowsDecrement: false)
        case "pn-counter": CounterTest(allowsDecrement: true)
        case "lin-kv": RegistersTest()
        case "txn-list-append": TransactionsTest(.lists, model)
        case "txn-rw-register": TransactionsTest(.registers, model)
        case "kafka": KafkaTest()
        case let name: throw UsageError("unknown workload \"\(name)\"", hint: "choose one of: \(list)")
        }
    }
}
