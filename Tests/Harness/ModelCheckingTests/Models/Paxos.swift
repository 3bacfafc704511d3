import MeshCore
import Scenarios
import Simulator

/// Single-decree Paxos whose first nodes are proposers; the id of each is their only ballot and their value.
///
/// Source: Lamport, "Paxos made simple", 2001.
struct Paxos: StateMachine, Subject {
    enum Message: NetworkMessage, FieldListable {
        case prepare
        case promise(ballot: UInt64, value: UInt64)
        case accept(value: UInt64)
        case accepted

        static var kinds: [StaticString] { ["prepare", "promise", "accept", "accepted"] }

        func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .prepare: sink.tag(0)
            case .promise(let ballot, let value): sink.tag(1, ballot, value)
            case .accept(let value): sink.tag(2, value)
            case .accepted: sink.tag(3)
            }
        }
    }

    /// The highest promise and the last accepted proposal, or for a proposer the highest that it has heard of.
    struct Record: Traceable, FieldListable, WireCodable {
        var (promised, ballot, value): (UInt64, UInt64, UInt64) = (0, 0, 0)

        init() {}
        func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(promised, ballot, value) }
        init(from reader: inout WireReader) throws(WireError) {
            (promised, ballot, value) = try (reader.field(), reader.field(), reader.field())
        }
    }

    typealias Output = UInt64
    typealias Stable = LastRecord<Record>

    struct Settings: CustomSettings {
        var proposers = 2
        var persistsPromises = true
        var adoptsValues = true
        var countsVotersOnce = true

        mutating func list(into list: inout SettingList) {
            list.add("proposers", &proposers)
            list.add("persists-promises", &persistsPromises)
            list.add("adopts-values", &adoptsValues)
            list.add("counts-voters-once", &countsVotersOnce)
        }
    }

    enum Phase { case idle, preparing, accepting }

    static var name: StaticString { "paxos" }

    let id: NodeID
    let acceptors: [NodeID]
    let settings: Settings
    var record = Record()
    var phase = Phase.idle
    var voters: [NodeID] = []

    static func makeMachine(_ plan: NodePlan<Settings>) -> Paxos {
        Paxos(id: plan.id, acceptors: Array(plan.nodes.dropFirst(plan.settings.proposers)), settings: plan.settings)
    }

    mutating func restore(_ stable: LastRecord<Record>) { record = stable.value ?? record }

    mutating func step(_ input: consuming Input<Paxos>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted where !acceptors.contains(id) && record.promised == 0:
            // The record keeps a proposer from using its ballot again after a crash.
            (record.promised, record.value, phase) = (id.rawValue, id.rawValue, .preparing)
            outbox.persist(record)
            for node in acceptors { outbox.send(.prepare, to: node) }
        case .receive(.prepare, from: let node) where node.rawValue > record.promised:
            record.promised = node.rawValue
            if settings.persistsPromises { outbox.persist(record) }
            outbox.send(.promise(ballot: record.ballot, value: record.value), to: node)
        case .receive(.promise(let ballot, let value), from: let node) where phase == .preparing:
            if ballot > record.ballot, settings.adoptsValues { (record.ballot, record.value) = (ballot, value) }
            guard completesQuorum(node) else { return }
            phase = .accepting
            for node in acceptors { outbox.send(.accept(value: record.value), to: node) }
        case .receive(.accept(let value), from: let node) where node.rawValue >= record.promised:
            guard node.rawValue > record.ballot else { return }
            (record.promised, record.ballot, record.value) = (node.rawValue, node.rawValue, value)
            outbox.persist(record)
            outbox.send(.accepted, to: node)
        case .receive(.accepted, from: let node) where phase == .accepting:
            guard completesQuorum(node) else { return }
            phase = .idle
            outbox.output(record.value)
        case .restarted, .receive, .timer, .command, .persisted: break
        }
    }

    private mutating func completesQuorum(_ node: NodeID) -> Bool {
        if !settings.countsVotersOnce || !voters.contains(node) { voters = (voters + [node]).sorted() }
        guard voters.count * 2 > acceptors.count else { return false }
        voters = []
        return true
    }

    struct PropertyChecker: OutputChecker {
        typealias Machine = Paxos

        static let agreement = Property("agreement", "only one value is chosen")
        static var properties: [Property] { [agreement] }

        private(set) var violations: [Violation] = []
        private var chosen: UInt64?

        mutating func didOutput(_ value: UInt64, _ context: EventContext) {
            if let chosen, chosen != value {
                violations.append(Violation(Self.agreement, "\(chosen) and \(value) are chosen", evidence: []))
            }
            chosen = value
        }
    }

    static func scenario(acceptors: Int, proposers: Int = 2, _ settings: String = "") -> String {
        """
        scenario "Paxos"
        format 2
        cluster
          nodes \(acceptors + proposers)
          run paxos
          paxos proposers \(proposers) \(settings)
        expect
          always agreement
        """
    }
}
