import MeshHarness

/// Viewstamped Replication (Liskov and Cowling, 2012), with a durable log in place of its recovery protocol.
struct Viewstamped: LogMachine {
    typealias Command = KeyValueStore.Request
    typealias Output = LogOutput
    typealias Stable = Log
    typealias Timer = LogTimer

    struct Mistakes: CustomSettings {
        var truncatesEarly = false
        var forgetsView = false
        var acceptsOldPrepares = false
        var repeatsStartView = false

        mutating func list(into list: inout SettingList) {
            list.add("truncates-early", &truncatesEarly)
            list.add("forgets-view", &forgetsView)
            list.add("accepts-old-prepares", &acceptsOldPrepares)
            list.add("repeats-start-view", &repeatsStartView)
        }
    }

    enum Message: NetworkMessage, FieldListable {
        case prepare(view: Int, after: Int, [Log.Entry], commit: Int)
        case prepareOK(view: Int, count: Int)
        case startViewChange(view: Int)
        case doViewChange(view: Int, lastNormalView: Int, [Log.Entry])
        case startView(view: Int, [Log.Entry])
        case getState(view: Int, after: Int)
        case newState(view: Int, after: Int, [Log.Entry])

        static var kinds: [StaticString] {
            ["prepare", "prepare-ok", "start-view-change", "do-view-change", "start-view", "get-state", "new-state"]
        }

        func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .prepare(let view, let after, let entries, let commit): sink.tag(0, view, after, entries, commit)
            case .prepareOK(let view, let count): sink.tag(1, view, count)
            case .startViewChange(let view): sink.tag(2, view)
            case .doViewChange(let view, let normal, let entries): sink.tag(3, view, normal, entries)
            case .startView(let view, let entries): sink.tag(4, view, entries)
            case .getState(let view, let after): sink.tag(5, view, after)
            case .newState(let view, let after, let entries): sink.tag(6, view, after, entries)
            }
        }
    }

    var host: Host
    let mistakes: Mistakes
    var log = Log()
    var service = LogService()
    /// The nodes that have started the change to this view.
    var changing = SortedSet<NodeID>()
    var offers = SortedMap<NodeID, (lastNormalView: Int, entries: [Log.Entry])>()

    var primary: NodeID { host.nodes[log.term % host.nodes.count] }
    var isNormal: Bool { log.term == log.syncedTerm }
    var isLeading: Bool { isNormal && primary == host.id }

    mutating func restore(_ stable: Log) {
        log = stable
        guard mistakes.forgetsView else { return }
        var change = log.unchanged
        change.term = log.syncedTerm
        log.apply(change)
    }

    mutating func step(_ input: consuming Input<Viewstamped>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted:
            if isLeading { outbox.output(.leads(term: log.term)) }
            scheduleHeartbeat(at: now, &outbox)
            resetTimeout(at: now, &outbox)
        case .timer(.heartbeat):
            if isLeading { prepare(after: log.count, &outbox) }
            scheduleHeartbeat(at: now, &outbox)
        case .timer(.timeout):
            if !isLeading { startViewChange(to: log.term + 1, at: now, &outbox) }
        case .command(let request):
            guard isLeading else { return outbox.output(.reply(KeyValueStore.Reply(to: request, nil))) }
            append(request, &outbox)
            prepare(after: log.count - 1, &outbox)
        case .receive(let message, from: let sender): handle(message, from: sender, at: now, &outbox)
        case .persisted: break
        }
    }

    private mutating func handle(_ message: Message, from sender: NodeID, at now: Instant, _ outbox: inout Effects) {
        switch message {
        case .prepare(let view, let after, let entries, let committed):
            guard view >= log.term || mistakes.acceptsOldPrepares && view == log.syncedTerm else { return }
            if view >= log.term { resetTimeout(at: now, &outbox) }
            guard view == log.syncedTerm, after <= log.count else { return getState(of: view, from: sender, &outbox) }
            extend(with: entries, after: after, &outbox)
            outbox.send(.prepareOK(view: view, count: log.count), to: sender)
            commit(upTo: committed, &outbox)
        case .prepareOK(let view, let count):
            guard isLeading, view == log.term else { return }
            acknowledge(count, from: sender)
            commit(upTo: replicatedCount(among: host.nodes), &outbox)
        case .startViewChange(let view):
            if view > log.term { startViewChange(to: view, at: now, &outbox) }
            guard view == log.term, !isNormal, !changing.contains(sender) else { return }
            changing.insert(sender)
            guard changing.count == host.majority else { return }
            outbox.send(.doViewChange(view: view, lastNormalView: log.syncedTerm, log.entries), to: primary)
        case .doViewChange(let view, let lastNormalView, let entries):
            if view > log.term { startViewChange(to: view, at: now, &outbox) }
            guard view == log.term, !isNormal else { return }
            offers[sender] = (lastNormalView, entries)
            if offers.count >= host.majority { becomePrimary(&outbox) }
        case .startView(let view, let entries):
            guard view >= log.term, view > log.syncedTerm || mistakes.repeatsStartView else { return }
            becomeNormal(in: view, with: entries, after: 0, &outbox)
            outbox.send(.prepareOK(view: view, count: log.count), to: sender)
            resetTimeout(at: now, &outbox)
        case .getState(let view, let after):
            guard isLeading, view == log.term else { return }
            outbox.send(.newState(view: view, after: after, log.entries(after: after)), to: sender)
        case .newState(let view, let after, let entries):
            guard view >= log.term, after <= log.count else { return }
            if view == log.syncedTerm { return extend(with: entries, after: after, &outbox) }
            becomeNormal(in: view, with: entries, after: after, &outbox)
            resetTimeout(at: now, &outbox)
        }
    }

    private func prepare(after count: Int, _ outbox: inout Effects) {
        broadcast(.prepare(view: log.term, after: count, log.entries(after: count), commit: service.commit), &outbox)
    }

    /// Asks for missing entries; of an earlier view's, only the committed ones are sure to be right.
    private mutating func getState(of view: Int, from primary: NodeID, _ outbox: inout Effects) {
        if mistakes.truncatesEarly, view > log.syncedTerm {
            becomeNormal(in: view, with: [], after: service.commit, &outbox)
        }
        outbox.send(.getState(view: view, after: view == log.syncedTerm ? log.count : service.commit), to: primary)
    }

    private mutating func startViewChange(to view: Int, at now: Instant, _ outbox: inout Effects) {
        write(&outbox) { $0.term = view }
        (changing, offers) = (SortedSet(), SortedMap())
        changing.insert(host.id)
        broadcast(.startViewChange(view: view), &outbox)
        resetTimeout(at: now, &outbox)
    }

    private mutating func becomePrimary(_ outbox: inout Effects) {
        let best = offers.values.max { ($0.lastNormalView, $0.entries.count) < ($1.lastNormalView, $1.entries.count) }
        becomeNormal(in: log.term, with: best?.entries ?? [], after: 0, &outbox)
        service.acknowledged = SortedMap()
        outbox.output(.leads(term: log.term))
        broadcast(.startView(view: log.term, log.entries), &outbox)
    }

    private mutating func becomeNormal(
        in view: Int, with entries: [Log.Entry], after count: Int, _ outbox: inout Effects
    ) {
        let same = log.matches(of: entries, after: count)
        write(&outbox) {
            ($0.term, $0.syncedTerm, $0.kept, $0.entries) = (view, view, count + same, Array(entries.dropFirst(same)))
        }
    }
}

extension Viewstamped: Subject {
    typealias PropertyChecker = LogChecker<Viewstamped>

    static var name: StaticString { "vr" }
    static func makeMachine(_ plan: NodePlan<Mistakes>) -> Self { Self(host: Host(plan), mistakes: plan.settings) }
    static func answer(in output: LogOutput) -> KeyValueStore.Reply? { output.reply }
    static func leads(_ machine: borrowing Self) -> UInt64? { machine.isLeading ? UInt64(machine.log.term) : nil }
    static func facts(of machine: borrowing Self) -> [Fact] { machine.logFacts }
}
