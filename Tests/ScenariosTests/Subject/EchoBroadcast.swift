import MeshCore
import Scenarios
import Simulator

/// Consistent broadcast: a node echoes the first proposal of each slot, and delivers a value that a quorum echoes.
///
/// The scenario chooses a bug, as in `run consistent "counts-echoes"`.
struct EchoBroadcast: StateMachine, Subject {
    enum Bug: String, CaseIterable {
        case smallQuorum = "small-quorum"
        case countsEchoes = "counts-echoes"
        case trustsProposals = "trusts-proposals"
    }

    struct Message: NetworkMessage, FieldListable, WireCodable, Equatable {
        var isEcho: Bool
        var origin: NodeID
        var slot: UInt64
        var value: UInt64

        func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(isEcho, origin, slot, value) }
        func isInSlot(of other: Message) -> Bool { origin == other.origin && slot == other.slot }
    }

    typealias Command = UInt64
    typealias Output = Message

    let plan: NodePlan<NoSettings>
    var bug: Bug? { Bug(rawValue: plan.operand.description) }
    var slot: UInt64 = 0
    var echoed: [Message] = []
    var echoes: [(message: Message, sender: NodeID)] = []

    static var name: StaticString { "consistent" }
    static var operand: StaticString? { "the bug" }
    static var operations: [StaticString] { ["propose"] }
    static func makeMachine(_ plan: NodePlan<NoSettings>) -> Self { Self(plan: plan) }
    static func command(for operation: CustomOperation) -> UInt64? { operation.number }

    mutating func step(_ input: consuming Input<Self>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .command(let value):
            slot += 1
            broadcast(Message(isEcho: false, origin: plan.id, slot: slot, value: value), &outbox)
        case .receive(let message, from: let sender) where message.isEcho:
            guard bug == .countsEchoes || !echoes.contains(where: { $0 == (message, sender) }) else { return }
            echoes.append((message, sender))
            if echoes.count(where: { $0.message == message }) == (bug == .smallQuorum ? 2 : 3) {
                outbox.output(message)
            }
        case .receive(var message, from: let sender):
            guard message.origin == sender, !echoed.contains(where: message.isInSlot) else { return }
            message.isEcho = true
            echoed.append(message)
            if bug == .trustsProposals { outbox.output(message) }
            broadcast(message, &outbox)
        case .restarted, .timer, .persisted: break
        }
    }

    private func broadcast(_ message: Message, _ outbox: inout Effects) {
        for node in plan.nodes { outbox.send(message, to: node) }
    }

    struct PropertyChecker: ReleaseChecker {
        typealias Machine = EchoBroadcast
        static var properties: [Property] { [Property("agreement", "honest nodes deliver one value in each slot")] }
        var violations: [Violation] = []
        var delivered: [Message] = []

        mutating func willRelease(
            _ effect: borrowing Effect<Machine>, at node: NodeID, in simulation: borrowing Simulation<Machine>
        ) {
            guard case .output(let message) = copy effect, !simulation.isByzantine(node) else { return }
            guard let first = delivered.first(where: message.isInSlot) else { return delivered.append(message) }
            if first != message { violations = [Violation(Self.properties[0], "two values", evidence: [])] }
        }
    }
}

extension EchoBroadcast.Message {
    init(from reader: inout WireReader) throws(WireError) {
        (isEcho, origin) = (try reader.field(), try reader.field())
        (slot, value) = (try reader.field(), try reader.field())
    }
}
