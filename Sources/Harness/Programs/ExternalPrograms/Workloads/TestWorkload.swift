package import HistoryCheckers
import MeshCore

/// A Maelstrom workload: it generates the requests of clients, and says what the replies must look like.
protocol TestWorkload: Sendable {
    /// The model against which the history is checked.
    var model: History.Model { get }
    /// The consistency models that a scenario checks; empty for the model's default.
    var consistencyModels: [String] { get }
    /// Whether a client keeps its name after an unknown outcome; otherwise a new client replaces it.
    var reusesClients: Bool { get }
    /// The request that every node gets after `init`.
    func setup(_ nodes: [String], _ topology: TestTopology) -> JSON?
    /// The next request of a client; `number` is unique in the test.
    mutating func request(_ client: Int, _ number: Int, _ random: inout TestRandom) -> JSON
    /// The member that a successful reply to this type of request must have, if any.
    func result(of kind: String) -> ReplyMember?
    /// Notifies the workload that a client got a reply or gave up.
    mutating func didComplete(_ operation: TestOperation)
    /// The next final read for a node, given the previous one; `nil` if no more are needed.
    func finalRead(after last: TestOperation?) -> JSON?
}

extension TestWorkload {
    var consistencyModels: [String] { [] }
    var reusesClients: Bool { false }
    func setup(_ nodes: [String], _ topology: TestTopology) -> JSON? { nil }
    mutating func didComplete(_ operation: TestOperation) {}
    func finalRead(after last: TestOperation?) -> JSON? { nil }
    var hasFinalRequests: Bool { finalRead(after: nil) != nil }
}

/// The workloads by their names in Maelstrom.
package enum TestWorkloads {
    package static let names: [String] = [
        "echo", "unique-ids", "broadcast", "g-set", "g-counter", "pn-counter", "lin-kv", "txn-list-append",
        "txn-rw-register", "kafka",
    ]

    /// Creates a workload.
    ///
    /// - Parameters:
    ///   - name: One of ``names``.
    ///   - consistencyModels: What transactions must satisfy; empty for strict serializability.
    ///   - limits: The limits of `mesh test`, where one generator serves all clients. In a scenario each node has its
    ///     own generator, so they are `nil` and keys and values are derived from the numbers of the requests.
    /// - Throws: An error for any other name.
    static func make(
        _ name: String, consistencyModels: [String] = [], limits: WorkloadLimits? = nil
    ) throws -> any TestWorkload {
        switch name {
        case "echo": EchoTest()
        case "unique-ids": UniqueIDsTest()
        case "broadcast": SetTest(.broadcast, countsValues: limits != nil)
        case "g-set": SetTest(.growOnlySet, countsValues: limits != nil)
        case "g-counter": CounterTest(allowsDecrement: false)
        case "pn-counter": CounterTest(allowsDecrement: true)
        case "lin-kv": RegistersTest()
        case "txn-list-append": TransactionsTest(.listAppend, consistencyModels, limits)
        case "txn-rw-register": TransactionsTest(.rwRegister, consistencyModels, limits)
        case "kafka": KafkaTest(limits)
        case _: throw UnknownName()
        }
    }

    /// The model against which the history of a workload is checked.
    package static func model(of name: String) throws -> History.Model { try make(name).model }

    private struct UnknownName: Error {}
}
