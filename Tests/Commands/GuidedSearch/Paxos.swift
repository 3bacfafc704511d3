import MeshHarness

/// Single-decree Paxos with a mistake behind each flag, compiled with edge coverage for the tests of guided fuzzing.
///
/// The first two nodes also propose their ids, each until it knows the decision.
///
/// Source: Lamport, "Paxos made simple", 2001.
@main struct Paxos: StateMachine, Subject {
    enum Message: NetworkMessage, FieldListable {
        case prepare(ballot: UInt64)
        case promise(ballot: UInt64, accepted: UInt64, value: UInt64)
        case accept(ballot: UInt64, value: UInt64)
        case accepted(ballot: UInt64)

        static var kinds: [StaticString] { ["prepare", "promise", "accept", "accepted"] }

        func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .prepare(let ballot): sink.tag(0, ballot)
            case .promise(let ballot, let accepted, let value): sink.tag(1, ballot, accepted, value)
            case .accept(let ballot, let value): sink.tag(2, ballot, value)
            case .accepted(let ballot): sink.tag(3, ballot)
            }
        }
    }

    struct Record: Traceable, FieldListable, WireCodable {
        var (round, promised, accepted, value): (UInt64, UInt64, UInt64, UInt64) = (0, 0, 0, 0)

        init() {}
        func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(round, promised, accepted, value) }
        init(from reader: inout WireReader) throws(WireError) {
            (round, promised, accepted, value) = try (reader.field(), reader.field(), reader.field(), reader.field())
        }
    }

    typealias Timer = UInt64
    typealias Output = UInt64
    typealias Stable = LastRecord<Record>

    struct Settings: CustomSettings {
        var ignoresValues = false
        var countsDuplicates = false
        var forgetsPromises = false
        var keepsOldPromise = false

        mutating func list(into list: inout SettingList) {
            list.add("ignores-values", &ignoresValues)
            list.add("counts-duplicates", &countsDuplicates)
            list.add("forgets-promises", &forgetsPromises)
            list.add("keeps-old-promise", &keepsOldPromise)
        }
    }

    enum Phase { case idle, preparing, accepting }

    static var name: StaticString { "paxos" }

    let plan: NodePlan<Settings>
    var record = Record()
    var phase = Phase.idle
    var voters: [NodeID] = []
    var proposal: (accepted: UInt64, value: UInt64) = (0, 0)

    private var ballot: UInt64 { record.round * 2 + plan.id.rawValue }

    static func makeMachine(_ plan: NodePlan<Settings>) -> Paxos { Paxos(plan: plan) }

    static func facts(of machine: borrowing Paxos) -> [Fact] {
        let record = machine.record
        return [Fact("promised", record.promised), Fact("accepted", record.accepted), Fact("value", record.value)]
    }

    mutating func restore(_ stable: LastRecord<Record>) {
        record = stable.value ?? record
        if plan.settings.forgetsPromises { record.promised = record.accepted }
    }

    mutating func step(_ input: consuming Input<Paxos>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted where plan.id.rawValue <= 2, .timer where phase != .idle:
            record.round += 1
            (phase, voters, proposal) = (.preparing, [], (0, plan.id.rawValue))
            outbox.persist(record)
            for node in plan.nodes { outbox.send(.prepare(ballot: ballot), to: node) }
            outbox.setTimer(0, at: now + .milliseconds(150 + 70 * Int64(plan.id.rawValue)))
        case .receive(.prepare(let ballot), from: let node) where ballot > record.promised:
            record.promised = ballot
            outbox.persist(record)
            outbox.send(.promise(ballot: ballot, accepted: record.accepted, value: record.value), to: node)
        case .receive(.promise(ballot, let accepted, let value), from: let node) where phase == .preparing:
            if accepted > proposal.accepted, !plan.settings.ignoresValues { proposal = (accepted, value) }
            guard completesQuorum(node) else { return }
            phase = .accepting
            for node in plan.nodes { outbox.send(.accept(ballot: ballot, value: proposal.value), to: node) }
        case .receive(.accept(let ballot, let value), from: let node) where ballot >= record.promised:
            if !plan.settings.keepsOldPromise { record.promised = ballot }
            (record.accepted, record.value) = (ballot, value)
            outbox.persist(record)
            outbox.send(.accepted(ballot: ballot), to: node)
        case .receive(.accepted(ballot), from: let node) where phase == .accepting:
            guard completesQuorum(node) else { return }
            phase = .idle
            outbox.output(proposal.value)
        case .restarted, .receive, .timer, .command, .persisted: break
        }
    }

    private mutating func completesQuorum(_ node: NodeID) -> Bool {
        if voters.count > 1_000 {
            voters.removeAll()  // No run reaches this line.
        }
        if plan.settings.countsDuplicates || !voters.contains(node) { voters.append(node) }
        guard voters.count * 2 > plan.nodes.count else { return false }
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
}
