import MeshHarness

/// Raft with single-server membership changes (Ongaro, 2014), in which a node that is no voter still gets the log.
struct ChangingRaft: LogMachine {
    typealias Output = LogOutput
    typealias Stable = Log
    typealias Timer = LogTimer

    struct Mistakes: CustomSettings {
        var changesEarly = false
        var overlapsChanges = false
        var commitsOldTerms = false
        var countsVotesTwice = false
        var alwaysTruncates = false

        mutating func list(into list: inout SettingList) {
            list.add("changes-early", &changesEarly)
            list.add("overlaps-changes", &overlapsChanges)
            list.add("commits-old-terms", &commitsOldTerms)
            list.add("counts-votes-twice", &countsVotesTwice)
            list.add("always-truncates", &alwaysTruncates)
        }
    }

    enum Command: Traceable, FieldListable {
        case request(KeyValueStore.Request)
        /// Adds a random node to the voters, or removes it.
        case reconfigure

        func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .request(let request): sink.tag(0, request)
            case .reconfigure: sink.tag(1)
            }
        }
    }

    /// A place in a log: a number of entries, and the term of the last of them.
    struct Position: FieldListable {
        var term: Int
        var count: Int

        func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(term, count) }
    }

    enum Message: NetworkMessage, FieldListable {
        case requestVote(term: Int, last: Position)
        case vote(term: Int)
        case append(term: Int, after: Position, [Log.Entry], commit: Int)
        case appended(term: Int, count: Int)
        case rejected(term: Int, retryAfter: Int)

        static var kinds: [StaticString] { ["request-vote", "vote", "append", "appended", "rejected"] }

        var term: Int {
            switch self {
            case .requestVote(let term, _), .vote(let term), .append(let term, _, _, _): term
            case .appended(let term, _), .rejected(let term, _): term
            }
        }

        func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .requestVote(let term, let last): sink.tag(0, term, last)
            case .vote(let term): sink.tag(1, term)
            case .append(let term, let after, let entries, let commit): sink.tag(2, term, after, entries, commit)
            case .appended(let term, let count): sink.tag(3, term, count)
            case .rejected(let term, let count): sink.tag(4, term, count)
            }
        }
    }

    enum Role { case follower, candidate, leader }

    static let batchLimit = 8
    static let fewestVoters = 3

    var host: Host
    let mistakes: Mistakes
    var log = Log()
    var service = LogService()
    var role = Role.follower
    var votes: [NodeID] = []
    /// At a leader, the number of entries after which it sends to each follower.
    var next = SortedMap<NodeID, Int>()

    /// The latest configuration, which applies whether or not it is committed.
    var voters: [NodeID] { log.entries.last { $0.voters != nil }?.voters ?? host.nodes }

    mutating func restore(_ stable: Log) { log = stable }

    mutating func step(_ input: consuming Input<ChangingRaft>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted:
            scheduleHeartbeat(at: now, &outbox)
            resetTimeout(at: now, &outbox)
        case .timer(.heartbeat):
            if role == .leader { replicate(to: host.peers, &outbox) }
            scheduleHeartbeat(at: now, &outbox)
        case .timer(.timeout):
            resetTimeout(at: now, &outbox)
            if role != .leader, voters.contains(host.id) { becomeCandidate(&outbox) }
        case .command(.request(let request)):
            guard role == .leader else { return outbox.output(.reply(KeyValueStore.Reply(to: request, nil))) }
            append(request, &outbox)
            replicate(to: host.peers, &outbox)
        case .command(.reconfigure):
            if role == .leader { reconfigure(&outbox) }
        case .receive(let message, from: let sender):
            if message.term > log.term {
                write(&outbox) { ($0.term, $0.vote) = (message.term, nil) }
                role = .follower
            }
            if message.term == log.term { return handle(message, from: sender, at: now, &outbox) }
            if case .append(_, let after, _, _) = message {
                outbox.send(.rejected(term: log.term, retryAfter: after.count), to: sender)
            }
        case .persisted: break
        }
    }

    private mutating func handle(_ message: Message, from sender: NodeID, at now: Instant, _ outbox: inout Effects) {
        switch message {
        case .requestVote(let term, let last):
            let isCurrent = (last.term, last.count) >= (log.term(at: log.count), log.count)
            guard isCurrent, log.vote ?? sender == sender else { return }
            write(&outbox) { $0.vote = sender }
            outbox.send(.vote(term: term), to: sender)
            resetTimeout(at: now, &outbox)
        case .vote:
            guard role == .candidate, voters.contains(sender) else { return }
            if mistakes.countsVotesTwice || !votes.contains(sender) { votes.append(sender) }
            if votes.count > voters.count / 2 { becomeLeader(&outbox) }
        case .append(_, let after, let entries, let committed):
            role = .follower
            resetTimeout(at: now, &outbox)
            outbox.send(accept(entries, after: after, committed: committed, &outbox), to: sender)
        case .appended(_, let count):
            guard role == .leader else { return }
            acknowledge(count, from: sender)
            let replicated = replicatedCount(among: voters)
            if mistakes.commitsOldTerms || log.term(at: replicated) == log.term { commit(upTo: replicated, &outbox) }
            guard count > next[sender] ?? 0 else { return }
            next[sender] = count
            if count < log.count { replicate(to: [sender], &outbox) }
        case .rejected(_, let count):
            guard role == .leader, count < next[sender] ?? 0 else { return }
            next[sender] = count
            replicate(to: [sender], &outbox)
        }
    }

    /// Stores a leader's entries if they fit the log, and returns the reply.
    private mutating func accept(
        _ entries: [Log.Entry], after: Position, committed: Int, _ outbox: inout Effects
    ) -> Message {
        guard after.count <= log.count, log.term(at: after.count) == after.term else {
            return .rejected(term: log.term, retryAfter: min(log.count, max(0, after.count - Self.batchLimit)))
        }
        let (same, end) = (log.matches(of: entries, after: after.count), after.count + entries.count)
        if same < entries.count || mistakes.alwaysTruncates && end < log.count {
            write(&outbox) { ($0.kept, $0.entries) = (after.count + same, Array(entries.dropFirst(same))) }
        }
        commit(upTo: min(committed, end), &outbox)
        return .appended(term: log.term, count: end)
    }

    private func replicate(to followers: [NodeID], _ outbox: inout Effects) {
        for follower in followers {
            let count = next[follower] ?? 0
            let after = Position(term: log.term(at: count), count: count)
            let entries = Array(log.entries.dropFirst(count).prefix(Self.batchLimit))
            outbox.send(.append(term: log.term, after: after, entries, commit: service.commit), to: follower)
        }
    }

    private mutating func reconfigure(_ outbox: inout Effects) {
        let hasCommittedInTerm = log.term(at: min(service.commit, log.count)) == log.term
        let isChanging = log.entries.dropFirst(service.commit).contains { $0.voters != nil }
        guard hasCommittedInTerm || mistakes.changesEarly, !isChanging || mistakes.overlapsChanges else { return }
        let (peers, old) = (host.peers, voters)
        let node = peers[Int(host.draw() % UInt64(peers.count))]
        let new = old.contains(node) ? old.filter { $0 != node } : old + [node]
        guard new.count >= Self.fewestVoters else { return }
        write(&outbox) { $0.entries = [Log.Entry(term: $0.term, voters: new)] }
        replicate(to: peers, &outbox)
    }

    private mutating func becomeCandidate(_ outbox: inout Effects) {
        (role, votes) = (.candidate, [host.id])
        let id = host.id
        write(&outbox) { ($0.term, $0.vote) = ($0.term + 1, id) }
        broadcast(
            .requestVote(term: log.term, last: Position(term: log.term(at: log.count), count: log.count)), &outbox)
    }

    private mutating func becomeLeader(_ outbox: inout Effects) {
        (role, service.acknowledged) = (.leader, SortedMap())
        for peer in host.peers { next[peer] = log.count }
        outbox.output(.leads(term: log.term))
        write(&outbox) { $0.entries = [Log.Entry(term: $0.term)] }
        replicate(to: host.peers, &outbox)
    }
}

extension ChangingRaft: Subject {
    typealias PropertyChecker = LogChecker<ChangingRaft>

    static var name: StaticString { "changing-raft" }
    static var operations: [StaticString] { ["reconfigure"] }
    static func makeMachine(_ plan: NodePlan<Mistakes>) -> Self { Self(host: Host(plan), mistakes: plan.settings) }
    static func command(for request: KeyValueStore.Request) -> Command? { .request(request) }
    static func command(for operation: CustomOperation) -> Command? { .reconfigure }
    static func answer(in output: LogOutput) -> KeyValueStore.Reply? { output.reply }
    static func leads(_ machine: borrowing Self) -> UInt64? { machine.role == .leader ? UInt64(machine.log.term) : nil }
    static func facts(of machine: borrowing Self) -> [Fact] {
        machine.logFacts + [Fact("voter-count", machine.voters.count)]
    }
}
