import MeshHarness

/// Fast Paxos (Lamport, 2006) for one slot after another, in which round 0 is fast and all later ones are classic.
///
/// Each node is an acceptor, proposes its own ID for the first slot that it believes open, and coordinates a classic
/// round if that fails.
struct FastPaxos: StateMachine {
    typealias Stable = EveryRecord<Acceptor>

    struct Mistakes: CustomSettings {
        var smallFastQuorum = false
        var picksAnyVote = false
        var oneRoundNumber = false
        var voteKeepsPromise = false

        mutating func list(into list: inout SettingList) {
            list.add("small-fast-quorum", &smallFastQuorum)
            list.add("picks-any-vote", &picksAnyVote)
            list.add("one-round-number", &oneRoundNumber)
            list.add("vote-keeps-promise", &voteKeepsPromise)
        }
    }

    /// What a node has promised and voted for in one slot.
    struct Acceptor: Traceable, FieldListable, WireCodable {
        var slot: Int
        var promised = 0
        var votedRound = 0
        var value: NodeID?

        func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(slot, promised, votedRound, value) }
    }

    enum Message: NetworkMessage, FieldListable {
        case prepare(slot: Int, round: Int)
        case promise(Acceptor)
        case accept(slot: Int, round: Int, value: NodeID)
        case vote(slot: Int, round: Int, value: NodeID)
        case chosen(slot: Int)

        static var kinds: [StaticString] { ["prepare", "promise", "accept", "vote", "chosen"] }

        func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .prepare(let slot, let round): sink.tag(0, slot, round)
            case .promise(let acceptor): sink.tag(1, acceptor)
            case .accept(let slot, let round, let value): sink.tag(2, slot, round, value)
            case .vote(let slot, let round, let value): sink.tag(3, slot, round, value)
            case .chosen(let slot): sink.tag(4, slot)
            }
        }
    }

    enum Timer: String, Traceable { case propose }

    /// A value that the node has learned.
    struct Output: Traceable, FieldListable {
        var slot: Int
        var value: NodeID

        func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(slot, value) }
    }

    var host: Host
    let mistakes: Mistakes
    var acceptors = SortedMap<Int, Acceptor>()
    var slot = 0
    /// The round in which the node proposes for `slot`, if it has begun.
    var round: Int?
    var promises = SortedMap<NodeID, Acceptor>()
    var votes = SortedMap<NodeID, NodeID>()

    /// The least size at which any two fast quorums and a majority have a node in common.
    var fastQuorum: Int { mistakes.smallFastQuorum ? host.majority : (2 * host.nodes.count - host.majority) / 2 + 1 }

    mutating func restore(_ stable: Stable) {
        for acceptor in stable.records {
            acceptors[acceptor.slot] = acceptor
            slot = max(slot, acceptor.slot)
        }
    }

    mutating func step(_ input: consuming Input<FastPaxos>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted: outbox.setTimer(.propose, at: now + host.timeout())
        case .timer(.propose):
            propose(&outbox)
            outbox.setTimer(.propose, at: now + host.timeout())
        case .receive(let message, from: let sender): handle(message, from: sender, &outbox)
        case .command, .persisted: break
        }
    }

    private mutating func propose(_ outbox: inout Effects) {
        (promises, votes) = (SortedMap(), SortedMap())
        guard let last = round else {
            round = 0
            return broadcast(.accept(slot: slot, round: 0, value: host.id), &outbox)
        }
        // The node promises its own round first, so that it cannot use the round again after a crash.
        let (size, rank) = (host.nodes.count, host.nodes.count { $0 < host.id })
        let new = (max(last, acceptor(of: slot).promised) / size + 1) * size + rank
        round = new
        handle(.prepare(slot: slot, round: new), from: host.id, &outbox)
        for peer in host.peers { outbox.send(.prepare(slot: slot, round: new), to: peer) }
    }

    private mutating func handle(_ message: Message, from sender: NodeID, _ outbox: inout Effects) {
        switch message {
        case .prepare(let slot, let round):
            var acceptor = acceptor(of: slot)
            guard round > acceptor.promised else { return }
            var report = acceptor
            (acceptor.promised, report.promised) = (round, round)
            if mistakes.oneRoundNumber { acceptor.votedRound = round }
            store(acceptor, &outbox)
            outbox.send(.promise(report), to: sender)
        case .promise(let acceptor):
            guard acceptor.slot == slot, acceptor.promised == round, promises.count < host.majority else { return }
            promises[sender] = acceptor
            guard promises.count == host.majority else { return }
            broadcast(.accept(slot: slot, round: acceptor.promised, value: safeValue), &outbox)
        case .accept(let slot, let round, let value):
            var acceptor = acceptor(of: slot)
            guard round >= acceptor.promised, round > 0 || acceptor.value == nil else { return }
            if !mistakes.voteKeepsPromise { acceptor.promised = round }
            (acceptor.votedRound, acceptor.value) = (round, value)
            store(acceptor, &outbox)
            outbox.send(.vote(slot: slot, round: round, value: value), to: sender)
        case .vote(let slot, let round, let value):
            guard slot == self.slot, round == self.round else { return }
            votes[sender] = value
            guard votes.values.count(where: { $0 == value }) >= (round == 0 ? fastQuorum : host.majority) else {
                return
            }
            outbox.output(Output(slot: slot, value: value))
            broadcast(.chosen(slot: slot), &outbox)
            (self.slot, self.round) = (slot + 1, nil)
        case .chosen(let slot):
            if slot >= self.slot { (self.slot, round) = (slot + 1, nil) }
        }
    }

    /// The most frequent value of the highest round in the promises, as no other can have been chosen.
    private var safeValue: NodeID {
        let voters = promises.values.filter { $0.value != nil }
        let highest = voters.map { $0.votedRound }.max()
        let values = voters.filter { $0.votedRound == highest }.compactMap { $0.value }
        if mistakes.picksAnyVote { return values.first ?? host.id }
        return values.max { left, right in values.count { $0 == left } < values.count { $0 == right } } ?? host.id
    }

    private func acceptor(of slot: Int) -> Acceptor { acceptors[slot] ?? Acceptor(slot: slot) }

    private mutating func store(_ acceptor: Acceptor, _ outbox: inout Effects) {
        acceptors[acceptor.slot] = acceptor
        outbox.persist(acceptor)
    }

    private func broadcast(_ message: Message, _ outbox: inout Effects) {
        for node in host.nodes { outbox.send(message, to: node) }
    }
}

extension FastPaxos.Acceptor {
    init(from reader: inout WireReader) throws(WireError) {
        self.init(
            slot: try reader.field(), promised: try reader.field(), votedRound: try reader.field(),
            value: try reader.field())
    }
}

extension FastPaxos: Subject {
    struct PropertyChecker: OutputChecker {
        typealias Machine = FastPaxos

        static let agreement = Property("agreement", "all nodes learn the same value for each slot")
        static var properties: [Property] { [agreement] }

        private(set) var violations: [Violation] = []
        private var learned = SortedMap<Int, (value: NodeID, evidence: Evidence)>()

        mutating func didOutput(_ output: FastPaxos.Output, _ context: EventContext) {
            let evidence = context.evidence("learns \(output.value) for slot \(output.slot)")
            if let first = learned[output.slot], first.value != output.value {
                let text = "slot \(output.slot) has two values"
                violations.append(Violation(Self.agreement, text, evidence: [first.evidence, evidence]))
            }
            learned[output.slot] = (output.value, evidence)
        }
    }

    static var name: StaticString { "fast-paxos" }
    static func makeMachine(_ plan: NodePlan<Mistakes>) -> Self { Self(host: Host(plan), mistakes: plan.settings) }
    static func facts(of machine: borrowing Self) -> [Fact] { [Fact("slot", machine.slot)] }
}
