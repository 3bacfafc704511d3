import MeshCore
import Scenarios
import Simulator

/// n1 sends the numbers 1 and 2 to n2, which counts those that arrive in turn.
struct Courier: StateMachine, Subject {
    struct Message: NetworkMessage, FieldListable {
        var number: UInt64

        func list<Sink: FieldSink>(into sink: inout Sink) { sink.field(number) }
    }
    enum Timer: String, Traceable { case send }
    typealias Output = UInt64

    struct Settings: CustomSettings {
        /// How many numbers n1 sends.
        var sends = 2
        var refuses = false
        /// Whether n1 waits for a timer before it sends.
        var waits = false

        mutating func list(into list: inout SettingList) {
            list.add("sends", &sends)
            list.add("refuses", &refuses)
            list.add("waits", &waits)
        }
    }

    static var name: StaticString { "courier" }

    let id: NodeID
    let settings: Settings
    var count: UInt64 = 0

    static func makeMachine(_ plan: NodePlan<Settings>) -> Courier { Courier(id: plan.id, settings: plan.settings) }
    static func facts(of machine: borrowing Courier) -> [Fact] { [Fact("count", machine.count)] }

    mutating func step(_ input: consuming Input<Courier>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted where id == NodeID(2): break
        case .restarted where settings.waits: outbox.setTimer(.send, at: now + .seconds(1))
        case .restarted, .timer:
            for index in 0..<settings.sends { outbox.send(Message(number: UInt64(index + 1)), to: NodeID(2)) }
        case .receive(let message, from: _):
            if message.number == count + 1, !settings.refuses { count += 1 }
            outbox.sometimes(count == 2, "both arrive")
            outbox.output(message.number)
        case .command, .persisted: break
        }
    }

    struct PropertyChecker: OutputChecker {
        typealias Machine = Courier

        static var properties: [Property] { [Property("ascending", "no number overtakes"), Property("gapless", "")] }
        static var eventualProperties: [Property] { [Property("complete", "n2 has both numbers")] }

        private(set) var violations: [Violation] = []
        private var last: UInt64 = 0

        mutating func didOutput(_ number: UInt64, _ context: EventContext) {
            if number < last { violations.append(Violation(Self.properties[0], "one does", evidence: [])) }
            if number > last + 1 { violations.append(Violation(Self.properties[1], "there is a gap", evidence: [])) }
            last = number
        }

        func untestedReason(for property: Property) -> UntestedReason? {
            property == Self.properties[1] && last < 2 ? UntestedReason(reason: "no second number", advice: "") : nil
        }

        func violation(of property: Property, atEndOf simulation: borrowing Simulation<Courier>) -> Violation? {
            simulation[NodeID(2)].count == 2 ? nil : Violation(property, "a number is missing", evidence: [])
        }
    }

    static func scenario(_ line: String, settings: String = "sends 2", network: String = "reorder 0%") -> String {
        let cluster = "cluster\n nodes 2\n run courier\n courier \(settings)"
        return "scenario \"Courier\"\nformat 2\n\(cluster)\nnetwork\n \(network)\nexpect\n \(line)"
    }
}
