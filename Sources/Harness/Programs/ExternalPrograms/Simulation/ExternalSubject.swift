import Foundation
import MeshCore
import Scenarios
import Simulator

/// The subject for `run program "python3 node.py"`, where each node is an external process in any language.
///
/// The process reads one line per input and responds with its effects. The manual specifies this contract.
enum ExternalSubject: Subject {
    typealias Machine = ExternalNode
    typealias PropertyChecker = ExternalChecker

    static var name: StaticString { "program" }
    static var operand: StaticString? { "the command that starts a node, such as \"python3 node.py\"," }

    static let openKinds: DynamicMessageKinds? = {
        var open = DynamicMessageKinds(
            names: { ExternalMessageKinds.names }, kind: { ExternalMessageKinds.kind(named: $0) })
        open.defaultMix = { defaultMix(of: "\($0)") }
        open.modelError = { ExternalWorkload.modelError($0) }
        open.checksReplies = { $0.expectations.contains { $0.claim == .always(ExternalChecker.workload.key) } }
        open.replyProperty = ExternalChecker.workload
        open.clientContract = { clientContract(of: $0) }
        open.makeRunNumber = { ExternalFolder.makeNumber() }
        return open
    }()

    /// Equal shares of the workloads that a program declares; a program that cannot start fails in the run instead.
    private static func defaultMix(of command: String) -> [Scenario.CustomShare] {
        guard let workloads = (try? ExternalDeclaration.of(command))?.workloads?.filter({ !$0.isKeyValue }) else {
            return []
        }
        guard !workloads.isEmpty else { return [Scenario.CustomShare(ExternalWorkload.undeclared, .one)] }
        return workloads.map { Scenario.CustomShare($0.name, Ratio(millionths: 1_000_000 / Int64(workloads.count))) }
    }

    /// Only a stepped program's `workload kv` has values of any length.
    static func clientContract(of scenario: Scenario) -> ClientContract? {
        let command: String = "\(scenario.cluster.custom?.operand ?? "")"
        guard scenario.workloads.allSatisfy({ $0.kind == .kv }), let declaration = try? ExternalDeclaration.of(command),
            !MaelstromProcess.isKnown(command)
        else { return nil }
        return declaration.clientContract
    }

    static func makeMachine(_ plan: NodePlan<NoSettings>) -> ExternalNode { ExternalNode(plan) }

    static func command(for request: KeyValueStore.Request) -> ExternalNodeInput? { .request(request) }

    /// The workloads of `mesh test` except `lin-kv`, which is `workload kv`.
    static var operations: [StaticString] {
        [
            "echo", "unique-ids", "broadcast", "g-set", "g-counter", "pn-counter", "txn-list-append", "txn-rw-register",
            "kafka",
        ]
    }
    static func command(for operation: CustomOperation) -> ExternalNodeInput? {
        .operation(ExternalOperation(operation))
    }

    static func answer(in output: ExternalOutput) -> KeyValueStore.Reply? {
        if case .answer(let reply) = output { return reply }
        guard case .answered(let id, let body) = output else { return nil }
        guard case .object(let members)? = CanonicalForm.parse(body.storage),
            let type = members.first(where: { $0.0 == "type" })?.1.string
        else { return .init(to: id, .done) }
        let steps: [JSON] = members.first { $0.0 == "txn" }?.1.array ?? []
        if type == "txn_ok", !steps.isEmpty {
            return .init(to: id, .value(steps.allSatisfy { $0.array?.first?.string == "r" } ? "only reads" : "writes"))
        }
        // Only a type such as "read_ok" tells the kinds of operations apart; others may depend on the state.
        return .init(to: id, type == "error" ? nil : type.hasSuffix("_ok") ? .value(Bytes(type)) : .done)
    }

    static func leads(_ machine: borrowing ExternalNode) -> UInt64? { machine.term }
    static func facts(of machine: borrowing ExternalNode) -> [Fact] { machine.state?.facts ?? [] }
    static func reseed(_ machine: inout ExternalNode, _ random: Random) { machine.random = random }
}

/// The values that a program has published with `state`.
struct ExternalState: Equatable, Sendable {
    /// A canonical JSON object.
    var text: Bytes

    var facts: [Fact] {
        guard case .object(let members)? = CanonicalForm.parse(text.storage) else { return [] }
        return members.sorted { $0.0 < $1.0 }.map { name, value in
            var fact = Fact("", 0)
            fact.name = Bytes(name)
            fact.value =
                value.literal.flatMap { Int64($0) }.map { .number($0) }
                ?? .word(value.string.map { Bytes($0) } ?? Bytes(value.encoded(.minimal)))
            return fact
        }
    }

    /// The values by name, as JSON.
    var values: [(name: Bytes, value: Bytes)] {
        guard case .object(let members)? = CanonicalForm.parse(text.storage) else { return [] }
        return members.map { (Bytes($0), Bytes($1.encoded(.minimal))) }
    }
}

/// An output from a program to the harness.
enum ExternalOutput: Traceable, FieldListable {
    case answer(KeyValueStore.Reply)
    /// A free-form note for readers of the trace.
    case note(Bytes)
    /// A claim that must have the same value on every node that makes it about this subject.
    case agree(subject: Bytes, value: Bytes)
    /// The program reports that one of its own assertions failed.
    case broken(Bytes)
    /// The program violated the contract and has been terminated.
    case fault(ContractViolation)
    /// A client calls the program.
    case asked(ClientCall)
    /// The response to a call.
    case answered(UInt64, Bytes)
    /// The program sent a line to a Maelstrom service, or to a client that called another node.
    case external(Bytes)
    /// What a program declared, with the JSON text of it.
    case declared(ExternalDeclaration, Bytes)
    /// A program that has declared properties of its state published another state.
    case published(ExternalState)

    var description: String {
        switch self {
        case .answer(let reply): "answer \(reply)"
        case .note(let text): "\(ExternalMessage(text))"
        case .agree(let subject, let value): "\(subject): \(value)"
        case .broken(let text): "broken: \(text)"
        case .fault(let fault): fault.text
        case .asked(let call): "asked by c\(call.client + 1)"
        case .answered(_, let body): "answer \(ExternalMessage(body))"
        case .external(let line): "\(ExternalMessage(line))"
        case .declared(_, let text): "declare \(ExternalMessage(text))"
        case .published(let state): "state \(ExternalMessage(state.text))"
        }
    }

    func list<Sink: FieldSink>(into sink: inout Sink) {
        switch self {
        case .answer(let reply): sink.tag(0, reply)
        case .note(let text): sink.tag(1, text)
        case .agree(let subject, let value): sink.tag(2, subject, value)
        case .broken(let text): sink.tag(3, text)
        case .fault(let fault): sink.tag(4, Bytes(fault.kind.rawValue))
        case .asked(let call): sink.tag(5, call.id)
        case .answered(let id, let body): sink.tag(6, id, body)
        case .external(let line): sink.tag(7, line)
        case .declared(_, let text): sink.tag(8, text)
        case .published(let state): sink.tag(9, state.text)
        }
    }
}
