import MeshCore
import Scenarios
import Simulator

/// Counts until it is stopped, and has an output only if that happens at the target.
struct Stopwatch: StateMachine, Subject {
    struct Message: NetworkMessage, FieldListable {
        func list<Sink: FieldSink>(into sink: inout Sink) {}
    }
    enum Timer: String, Traceable { case tick, stop }
    typealias Output = UInt64

    struct Settings: CustomSettings {
        var target = 0

        mutating func list(into list: inout SettingList) { list.add("target", &target) }
    }

    static var name: StaticString { "stopwatch" }

    let target: Int
    var count = 0

    static func makeMachine(_ plan: NodePlan<Settings>) -> Stopwatch { Stopwatch(target: plan.settings.target) }

    mutating func step(_ input: consuming Input<Stopwatch>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted:
            outbox.setTimer(.tick, at: now + .milliseconds(1))
            outbox.setTimer(.stop, at: now + .milliseconds(1))
        case .timer(.tick):
            count += 1
            outbox.setTimer(.tick, at: now + .milliseconds(1))
        case .timer(.stop):
            outbox.cancelTimer(.tick)
            if count == target { outbox.output(UInt64(count)) }
        case .receive, .command, .persisted: break
        }
    }

    struct PropertyChecker: OutputChecker {
        typealias Machine = Stopwatch

        static var properties: [Property] { [Property("positive", "the output is not zero")] }

        private(set) var violations: [Violation] = []

        mutating func didOutput(_ output: UInt64, _ context: EventContext) {
            if output == 0 { violations.append(Violation(Self.properties[0], "it is", evidence: [])) }
        }
    }
}
