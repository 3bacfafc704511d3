import MeshCore
import Scenarios
import Simulator

/// What an ``Echo`` does besides nothing.
enum EchoBehavior: String, Traceable {
    case idle, ticking, talking, refusing, readOnly, serving
}

/// A machine whose behaviour the scenario chooses, as in `run echo "talking"`.
struct Echo: StateMachine {
    struct Message: NetworkMessage, FieldListable {
        func list<Sink: FieldSink>(into sink: inout Sink) {}
    }
    enum Timer: String, Traceable { case tick }
    typealias Command = KeyValueStore.Request
    typealias Output = KeyValueStore.Reply

    let behavior: EchoBehavior
    let nodes: [NodeID]

    mutating func step(_ input: consuming Input<Echo>, at now: Instant, into outbox: inout Effects) {
        guard behavior != .idle else { return }
        outbox.always(!nodes.isEmpty, "there are nodes")
        switch input {
        case .restarted, .timer:
            outbox.setTimer(.tick, at: now + .milliseconds(500))
            if behavior != .ticking { outbox.send(Message(), to: nodes[0]) }
        case .command(let request) where behavior != .ticking && behavior != .talking:
            let isServed = behavior == .serving || (behavior == .readOnly && !request.operation.isWrite)
            let result: KeyValueStore.Result = request.operation.isWrite ? .done : .value(nil)
            outbox.output(KeyValueStore.Reply(to: request, isServed ? result : nil))
        case .command, .receive, .persisted: break
        }
    }
}

/// The subject of `run echo`, with any checker.
enum EchoSubject<PropertyChecker: Checker>: Subject where PropertyChecker.Machine == Echo {
    static var name: StaticString { "echo" }
    static var operand: StaticString? { "the behaviour" }
    static var operations: [StaticString] { ["poke"] }

    static func makeMachine(_ plan: NodePlan<NoSettings>) -> Echo {
        Echo(behavior: EchoBehavior(rawValue: plan.operand.description) ?? .idle, nodes: plan.nodes)
    }
}
