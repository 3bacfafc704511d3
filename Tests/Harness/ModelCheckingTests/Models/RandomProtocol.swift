import MeshCore
import Scenarios
import Simulator

/// A family of small protocols whose reactions are random but the same on every node, so that nodes are symmetric.
///
/// The property forbids one order of three outputs, which makes it sensitive to the order of steps on different nodes.
struct RandomProtocol: StateMachine, Subject {
    struct Message: NetworkMessage, FieldListable {
        var value: UInt64
        /// The number of messages that may still follow from this one, which keeps the protocol finite.
        var hops: UInt64

        func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(value, hops) }
    }
    enum Timer: String, Traceable { case tick }
    typealias Output = UInt64
    typealias Stable = LastRecord<UInt64>

    struct Settings: CustomSettings {
        var variant = 0

        mutating func list(into list: inout SettingList) { list.add("variant", &variant) }
    }

    static var name: StaticString { "random-protocol" }

    let peers: [NodeID]
    let variant: Int
    var state: UInt64 = 0

    static func makeMachine(_ plan: NodePlan<Settings>) -> RandomProtocol {
        RandomProtocol(peers: plan.nodes.filter { $0 != plan.id }, variant: plan.settings.variant)
    }

    static func facts(of machine: borrowing RandomProtocol) -> [Fact] { [Fact("state", machine.state)] }

    mutating func restore(_ stable: LastRecord<UInt64>) { state = stable.value ?? 0 }

    mutating func step(_ input: consuming Input<RandomProtocol>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted: outbox.setTimer(.tick, at: now)
        case .timer: react(to: Message(value: 3, hops: 2), among: peers, &outbox)
        case .receive(let message, from: let node): react(to: message, among: [node], &outbox)
        case .command, .persisted: break
        }
    }

    private mutating func react(to message: Message, among nodes: [NodeID], _ outbox: inout Effects) {
        let bits = Random(seed: UInt64(variant)).bits(1, state, message.value)
        func choice(_ index: UInt64, of count: UInt64) -> UInt64 { (bits >> (index * 8) & 255) % count }
        state = choice(0, of: 3)
        if choice(1, of: 3) == 0 { outbox.persist(state) }
        if choice(2, of: 2) == 0 { outbox.output(choice(3, of: 2)) }
        guard message.hops > 0, message.value == 3 || choice(4, of: 2) == 0 else { return }
        for node in nodes { outbox.send(Message(value: choice(5, of: 3), hops: message.hops - 1), to: node) }
    }

    struct PropertyChecker: OutputChecker {
        typealias Machine = RandomProtocol

        static let order = Property("order", "the outputs 0, 1 and 0 never follow each other")
        static var properties: [Property] { [order] }

        private(set) var violations: [Violation] = []
        private var outputs: [UInt64] = []

        mutating func didOutput(_ output: UInt64, _ context: EventContext) {
            outputs = outputs.suffix(2) + [output]
            if outputs == [0, 1, 0] { violations.append(Violation(Self.order, "they do", evidence: [])) }
        }
    }

    static func scenario(variant: Int, nodes: Int) -> String {
        """
        scenario "Variant \(variant)"
        format 2
        cluster
          nodes \(nodes)
          run random-protocol
          random-protocol variant \(variant)
        expect
          always order
        """
    }
}
