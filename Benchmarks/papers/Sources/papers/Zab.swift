import MeshHarness

/// ZooKeeper's atomic broadcast (Junqueira, Reed and Serafini, 2011), in which a node that times out tries to lead.
///
/// The log's `term` is the accepted epoch, and its `syncedTerm` is the current epoch.
struct Zab: LogMachine {
    typealias Command = KeyValueStore.Request
    typealias Output = LogOutput
    typealias Stable = Log
    typealias Timer = LogTimer

    struct Mistakes: CustomSettings {
        var epochBeforeHistory = false
        var ackBeforeHistory = false
        var noAcceptedEpoch = false
        var noTruncation = false

        mutating func list(into list: inout SettingList) {
            list.add("epoch-before-history", &epochBeforeHistory)
            list.add("ack-before-history", &ackBeforeHistory)
            list.add("no-accepted-epoch", &noAcceptedEpoch)
            list.add("no-truncation", &noTruncation)
        }
    }

    enum Message: NetworkMessage, FieldListable {
        case elect
        case followerInfo(acceptedEpoch: Int)
        case newEpoch(Int)
        case ackEpoch(Int, currentEpoch: Int, history: [Log.Entry])
        case newLeader(epoch: Int, history: [Log.Entry])
        case propose(epoch: Int, after: Int, [Log.Entry], commit: Int)
        case ack(epoch: Int, count: Int)
        case resync(epoch: Int)

        static var kinds: [StaticString] {
            ["elect", "follower-info", "new-epoch", "ack-epoch", "new-leader", "propose", "ack", "resync"]
        }

        func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .elect: sink.tag(0)
            case .followerInfo(let epoch): sink.tag(1, epoch)
            case .newEpoch(let epoch): sink.tag(2, epoch)
            case .ackEpoch(let epoch, let current, let history): sink.tag(3, epoch, current, history)
            case .newLeader(let epoch, let history): sink.tag(4, epoch, history)
            case .propose(let epoch, let after, let entries, let commit): sink.tag(5, epoch, after, entries, commit)
            case .ack(let epoch, let count): sink.tag(6, epoch, count)
            case .resync(let epoch): sink.tag(7, epoch)
            }
        }
    }

    enum Phase: Equatable {
        case looking, electing, discovering(epoch: Int), synchronizing, leading
        case following(NodeID)
        /// The node writes its current epoch, and will then write this history.
        case writingEpoch(leader: NodeID, history: [Log.Entry])
    }

    var host: Host
    let mistakes: Mistakes
    var log = Log()
    var service = LogService()
    var phase = Phase.looking
    var acceptedEpochs = SortedMap<NodeID, Int>()
    var offers = SortedMap<NodeID, (currentEpoch: Int, history: [Log.Entry])>()

    mutating func restore(_ stable: Log) { log = stable }

    mutating func step(_ input: consuming Input<Zab>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted:
            scheduleHeartbeat(at: now, &outbox)
            resetTimeout(at: now, &outbox)
        case .timer(.heartbeat):
            if phase == .leading { propose(after: log.count, &outbox) }
            scheduleHeartbeat(at: now, &outbox)
        case .timer(.timeout):
            resetTimeout(at: now, &outbox)
            guard phase != .leading else { return }
            (phase, acceptedEpochs) = (.electing, [host.id: log.term])
            broadcast(.elect, &outbox)
        case .command(let request):
            guard phase == .leading else { return outbox.output(.reply(KeyValueStore.Reply(to: request, nil))) }
            append(request, &outbox)
            propose(after: log.count - 1, &outbox)
        case .receive(let message, from: let sender): handle(message, from: sender, at: now, &outbox)
        case .persisted(let ticket):
            guard case .writingEpoch(let leader, let history) = phase, ticket == epochTicket else { return }
            follow(leader, in: log.term, with: history, &outbox)
        }
    }

    private var epochTicket: Ticket { Ticket(UInt64(log.term)) }

    private mutating func handle(_ message: Message, from sender: NodeID, at now: Instant, _ outbox: inout Effects) {
        switch message {
        case .elect: outbox.send(.followerInfo(acceptedEpoch: log.term), to: sender)
        case .followerInfo(let epoch):
            guard phase == .electing else { return }
            acceptedEpochs[sender] = epoch
            guard acceptedEpochs.count >= host.majority, let highest = acceptedEpochs.values.max() else { return }
            accept(highest + 1, &outbox)
            (phase, offers) = (.discovering(epoch: highest + 1), [host.id: (log.syncedTerm, log.entries)])
            broadcast(.newEpoch(highest + 1), &outbox)
        case .newEpoch(let epoch):
            guard epoch > log.term else { return }
            accept(epoch, &outbox)
            phase = .looking
            outbox.send(.ackEpoch(epoch, currentEpoch: log.syncedTerm, history: log.entries), to: sender)
            resetTimeout(at: now, &outbox)
        case .ackEpoch(let epoch, let current, let history):
            guard phase == .discovering(epoch: epoch) else { return }
            offers[sender] = (current, history)
            if offers.count >= host.majority { synchronize(epoch, &outbox) }
        case .newLeader(let epoch, let history):
            guard epoch >= log.term else { return }
            resetTimeout(at: now, &outbox)
            handleNewLeader(sender, in: epoch, with: history, &outbox)
        case .propose(let epoch, let after, let entries, let committed):
            guard epoch >= log.term else { return }
            resetTimeout(at: now, &outbox)
            guard phase == .following(sender), epoch == log.term, after <= log.count else {
                return outbox.send(.resync(epoch: epoch), to: sender)
            }
            extend(with: entries, after: after, &outbox)
            outbox.send(.ack(epoch: epoch, count: log.count), to: sender)
            commit(upTo: committed, &outbox)
        case .ack(let epoch, let count):
            guard epoch == log.term, phase == .synchronizing || phase == .leading else { return }
            acknowledge(count, from: sender)
            guard service.acknowledged.count + 1 >= host.majority else { return }
            if phase == .synchronizing { outbox.output(.leads(term: epoch)) }
            phase = .leading
            commit(upTo: replicatedCount(among: host.nodes), &outbox)
        case .resync(let epoch):
            guard phase == .leading, epoch == log.term else { return }
            outbox.send(.newLeader(epoch: epoch, history: log.entries), to: sender)
        }
    }

    private func propose(after count: Int, _ outbox: inout Effects) {
        broadcast(.propose(epoch: log.term, after: count, log.entries(after: count), commit: service.commit), &outbox)
    }

    private mutating func accept(_ epoch: Int, _ outbox: inout Effects) {
        if !mistakes.noAcceptedEpoch { write(&outbox) { $0.term = epoch } }
    }

    private mutating func synchronize(_ epoch: Int, _ outbox: inout Effects) {
        let best = offers.values.max { ($0.currentEpoch, $0.history.count) < ($1.currentEpoch, $1.history.count) }
        let history = best?.history ?? []
        adopt(history, keeping: log.matches(of: history), in: epoch, &outbox)
        (phase, service.acknowledged) = (.synchronizing, SortedMap())
        broadcast(.newLeader(epoch: epoch, history: history), &outbox)
    }

    private mutating func handleNewLeader(
        _ leader: NodeID, in epoch: Int, with history: [Log.Entry], _ outbox: inout Effects
    ) {
        if case .writingEpoch = phase, epoch == log.term { return }
        guard mistakes.epochBeforeHistory, epoch > log.syncedTerm else {
            return follow(leader, in: epoch, with: history, &outbox)
        }
        var change = log.unchanged
        (change.term, change.syncedTerm) = (epoch, epoch)
        log.apply(change)
        outbox.persist(change, epochTicket)
        phase = .writingEpoch(leader: leader, history: history)
    }

    private mutating func follow(_ leader: NodeID, in epoch: Int, with history: [Log.Entry], _ outbox: inout Effects) {
        // An effect waits only for the writes before it.
        let ack = Message.ack(epoch: epoch, count: history.count)
        if mistakes.ackBeforeHistory { outbox.send(ack, to: leader) }
        let same = log.matches(of: history)
        let isLate = same == history.count && log.term(at: log.count) == epoch
        adopt(history, keeping: isLate || mistakes.noTruncation ? log.count : same, in: epoch, &outbox)
        if !mistakes.ackBeforeHistory { outbox.send(ack, to: leader) }
        phase = .following(leader)
    }

    private mutating func adopt(_ history: [Log.Entry], keeping kept: Int, in epoch: Int, _ outbox: inout Effects) {
        write(&outbox) {
            ($0.term, $0.syncedTerm, $0.kept, $0.entries) = (epoch, epoch, kept, Array(history.dropFirst(kept)))
        }
    }
}

extension Zab: Subject {
    typealias PropertyChecker = LogChecker<Zab>

    static var name: StaticString { "zab" }
    static func makeMachine(_ plan: NodePlan<Mistakes>) -> Self { Self(host: Host(plan), mistakes: plan.settings) }
    static func answer(in output: LogOutput) -> KeyValueStore.Reply? { output.reply }
    static func leads(_ machine: borrowing Self) -> UInt64? {
        machine.phase == .leading ? UInt64(machine.log.term) : nil
    }
    static func facts(of machine: borrowing Self) -> [Fact] { machine.logFacts }
}
