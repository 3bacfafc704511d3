import MeshCore
package import Scenarios
import Simulator

/// A custom store: n1 holds the values, and every other node forwards requests to it.
///
/// With `relay local-reads on` they answer reads from their copies, which may be old.
struct Relay: StateMachine {
    enum Message: NetworkMessage {
        case ask(KeyValueStore.Request)
        case answer(UInt64, KeyValueStore.Result)
        case copy(key: Bytes, value: Bytes)

        static var kinds: [StaticString] { ["ask", "answer", "copy"] }

        var kind: MessageKind {
            switch self {
            case .ask: MessageKind(0)
            case .answer: MessageKind(1)
            case .copy: MessageKind(2)
            }
        }

        var description: String {
            switch self {
            case .ask(let request): "ask \(request.id)"
            case .answer(let id, let result): "answer \(id): \(result)"
            case .copy(let key, let value): "copy \(key) = \(value)"
            }
        }

        func digest(into digest: inout Digest) { digest.mix(Bytes(description)) }
    }

    enum Command: Traceable {
        case request(KeyValueStore.Request)
        case poke

        var description: String { if case .request(let request) = self { "request \(request.id)" } else { "poke" } }
        func digest(into digest: inout Digest) { digest.mix(Bytes(description)) }
    }

    enum Timer: Traceable, Hashable {
        case never
        var description: String { "never" }
        func digest(into digest: inout Digest) {}
    }

    typealias Output = Message

    static let head = NodeID(1)

    let id: NodeID
    let nodes: [NodeID]
    let settings: RelaySettings
    private(set) var values = SortedMap<Bytes, Bytes>()
    private(set) var pokes: Int64 = 0

    init(_ plan: NodePlan<RelaySettings>) {
        id = plan.id
        nodes = plan.nodes
        settings = plan.settings
    }

    mutating func step(_ input: consuming Input<Relay>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .command(.poke):
            pokes += 1
            outbox.sometimes(pokes > 3, "poked often")
            outbox.always(pokes < 30, "nobody is poked too often")
        case .command(.request(let request)): take(request, from: id, &outbox)
        case .receive(.ask(let request), from: let node): take(request, from: node, &outbox)
        case .receive(.answer(let id, let result), from: _): outbox.output(.answer(id, result))
        case .receive(.copy(let key, let value), from: _): values[key] = value
        case .timer, .persisted, .restarted: break
        }
    }

    private mutating func take(_ request: KeyValueStore.Request, from node: NodeID, _ outbox: inout Effects) {
        guard id == Self.head else {
            if settings.readsLocally, case .get(let key) = request.operation {
                return outbox.output(.answer(request.id, .value(values[key])))
            }
            return outbox.send(.ask(request), to: Self.head)
        }
        let result: KeyValueStore.Result
        switch request.operation {
        case .put(let key, let value):
            values[key] = value
            for other in nodes where other != id { outbox.send(.copy(key: key, value: value), to: other) }
            result = .done
        case .get(let key): result = .value(values[key])
        case .delete, .compareAndSwap, .openSession, .closeSession: return
        }
        if outbox.fault("the answer is forgotten") { return }
        if node == id {
            outbox.output(.answer(request.id, result))
        } else {
            outbox.send(.answer(request.id, result), to: node)
        }
    }
}

struct RelaySettings: FieldCodable {
    var readsLocally = false
    var patience = Interval.milliseconds(100)

    static var blank: RelaySettings { RelaySettings() }

    mutating func code(_ fields: inout FieldCoder) throws(WireError) {
        try fields.field("local-reads", &readsLocally)
        try fields.field("patience", &patience)
        if patience < .milliseconds(1) { fields.reject("a patience of \(patience) is too short; choose 1ms or more") }
    }
}

/// Counts copies, and checks that none goes to the head.
struct RelayChecker: InputChecker {
    typealias Machine = Relay

    static var properties: [Property] { [Property("relay-no-echo", "the head gets no copy")] }
    private(set) var violations: [Violation] = []

    mutating func willStep(_ input: borrowing Input<Relay>, at node: NodeID, in simulation: borrowing Simulation<Relay>)
    {
        guard node == Relay.head, case .receive(.copy, from: let peer) = copy input else { return }
        let eventContext = EventContext(event: simulation.eventCount, time: simulation.now, node: node)
        violations.append(
            Violation(
                Self.properties[0], "\(peer) sent \(node) a copy", evidence: [eventContext.evidence("it arrives")]))
    }
}

enum RelaySubject: Subject {
    static var name: StaticString { "relay" }
    static func makeMachine(_ plan: NodePlan<RelaySettings>) -> Relay { Relay(plan) }
    typealias PropertyChecker = RelayChecker

    static func command(for request: KeyValueStore.Request) -> Relay.Command? { .request(request) }

    static func answer(in output: Relay.Output) -> KeyValueStore.Reply? {
        if case .answer(let id, let result) = output { KeyValueStore.Reply(to: id, result) } else { nil }
    }

    static var operations: [StaticString] { ["poke"] }
    static func command(for operation: CustomOperation) -> Relay.Command? { .poke }
    static func leads(_ machine: borrowing Relay) -> UInt64? { machine.id == Relay.head ? 7 : nil }
    static var faults: [StaticString] { ["the answer is forgotten"] }

    static func facts(of machine: borrowing Relay) -> [Fact] {
        [Fact("pokes", machine.pokes), Fact("role", machine.id == Relay.head ? "head" : "relay")]
    }
}

/// The words of a custom protocol, for the tests of other targets.
package var relayVocabulary: Scenario.Vocabulary { RelaySubject.vocabulary }
