import AsyncSimulation
import MeshCore
import Scenarios
import Simulator

/// Two-phase commit: either every node commits a transaction or none does, even if the coordinator, n1, crashes.
///
/// `commit writes-first off` enables the bug: the coordinator announces a decision before writing it to disk. After a
/// crash it has no record of the decision, and tells participants that ask that the transaction was aborted.
struct Commit: Program {
    static let coordinator = NodeID(1)

    enum Message: NetworkMessage, FieldListable {
        case prepare(Bytes)
        case yes(Bytes)
        /// A participant that has voted asks for the decision.
        case queryDecision(Bytes)
        case decision(Decision)

        static var kinds: [StaticString] { ["prepare", "yes", "ask", "decision"] }

        func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .prepare(let transaction): sink.tag(0, transaction)
            case .yes(let transaction): sink.tag(1, transaction)
            case .queryDecision(let transaction): sink.tag(2, transaction)
            case .decision(let decision): sink.tag(3, decision)
            }
        }
    }

    /// The outcome of a transaction, used both as an output and as a record on disk.
    struct Decision: Traceable, FieldListable, WireCodable {
        var transaction: Bytes
        var isCommitted: Bool

        func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(transaction, isCommitted) }
        var description: String { "\(isCommitted ? "commit" : "abort") \(transaction)" }
    }

    typealias Command = Bytes
    typealias Output = Decision
    typealias Record = Decision

    func run(on node: Node) async throws {
        let manager = TransactionManager(node)
        if node.id == Self.coordinator { node.lead(1) }
        await withTaskGroup(of: Void.self) { group in
            group.addTask {
                for await (message, sender) in node.messages { await manager.handle(message, from: sender) }
            }
            group.addTask { for await transaction in node.commands { await manager.coordinate(transaction) } }
        }
    }

    /// A node's record of votes and decisions.
    private actor TransactionManager {
        private let node: Node
        private var decisions: [Bytes: Decision] = [:]
        private var voters: [Bytes: Set<NodeID>] = [:]

        init(_ node: Node) {
            self.node = node
            for decision in node.disk.records { decisions[decision.transaction] = decision }
        }

        func handle(_ message: Message, from sender: NodeID) async {
            switch message {
            case .prepare(let transaction):
                node.send(.yes(transaction), to: sender)
                Task { await waitForDecision(on: transaction) }
            case .yes(let transaction): voters[transaction]?.insert(sender)
            case .queryDecision(let transaction):
                // If there is no decision on disk, the coordinator crashed before deciding: presume abort.
                guard voters[transaction] == nil else { return }
                let decision = decisions[transaction] ?? Decision(transaction: transaction, isCommitted: false)
                node.send(.decision(decision), to: sender)
            case .decision(let decision):
                guard decisions[decision.transaction] == nil else { return }
                decisions[decision.transaction] = decision
                write(decision)
            }
        }

        func coordinate(_ transaction: Bytes) async {
            guard node.id == Commit.coordinator else { return }
            voters[transaction] = []
            node.broadcast(.prepare(transaction))
            for _ in 0..<10 where voters[transaction]?.count != node.peers.count {
                try? await Task.sleep(for: .milliseconds(10))
            }
            let isCommitted = voters[transaction]?.count == node.peers.count
            let decision = Decision(transaction: transaction, isCommitted: isCommitted)
            if node.settings.writesFirst { write(decision) }
            // From here on, participants that ask receive the decision.
            decisions[transaction] = decision
            voters[transaction] = nil
            if !node.settings.writesFirst {
                try? await Task.sleep(for: .milliseconds(20))
                write(decision)
            }
        }

        private func waitForDecision(on transaction: Bytes) async {
            while decisions[transaction] == nil, !Task.isCancelled {
                try? await Task.sleep(for: .milliseconds(Int.random(in: 10...50)))
                if decisions[transaction] == nil { node.send(.queryDecision(transaction), to: Commit.coordinator) }
            }
        }

        /// Persists a decision; later messages and outputs are held back until it is durable.
        private func write(_ decision: Decision) {
            node.disk.append(decision)
            node.output(decision)
        }
    }
}

extension Commit.Decision {
    init(from reader: inout WireReader) throws(WireError) {
        transaction = try reader.bytes(limit: 100)
        isCommitted = try reader.byte() == 1
    }
}

/// The name, settings, workload and checker that scenarios use.
extension Commit {
    static var name: StaticString { "commit" }

    struct Settings: FieldCodable {
        /// Whether a decision is written to disk before it is announced.
        var writesFirst = true

        static var blank: Settings { Settings() }
        mutating func code(_ fields: inout FieldCoder) throws(WireError) {
            try fields.field("writes-first", &writesFirst)
        }
    }

    /// The decoder reads names of at most 100 bytes.
    static var clientContract: ClientContract { ClientContract(longestValue: 100) }
    static var operations: [StaticString] { ["begin"] }
    static func command(for operation: CustomOperation) -> Bytes? { operation.value }

    struct PropertyChecker: OutputChecker {
        typealias Machine = ProgramMachine<Commit>

        static let atomicity = Property("all-or-none", "all nodes reach the same decision on a transaction")
        static var properties: [Property] { [atomicity] }

        private(set) var violations: [Violation] = []
        private var firstDecisions = SortedMap<Bytes, (isCommitted: Bool, evidence: Evidence)>()

        mutating func didOutput(_ decision: Decision, _ context: EventContext) {
            let evidence = context.evidence("\(decision)")
            guard let first = firstDecisions[decision.transaction] else {
                return self.firstDecisions[decision.transaction] = (decision.isCommitted, evidence)
            }
            guard first.isCommitted != decision.isCommitted else { return }
            let text = "\(first.evidence.node) and \(context.node) disagree on \(decision.transaction)"
            violations.append(Violation(Self.atomicity, text, evidence: [first.evidence, evidence]))
        }
    }
}
