import MeshHarness

/// A node that serves a key-value store from a replicated log.
protocol LogMachine: StateMachine where Output == LogOutput, Stable == Log, Timer == LogTimer {
    var host: Host { get set }
    var log: Log { get set }
    var service: LogService { get set }
}

enum LogTimer: String, Traceable { case heartbeat, timeout }

enum LogOutput: Traceable, FieldListable {
    case reply(KeyValueStore.Reply)
    case applies(index: Int, Log.Entry)
    case leads(term: Int)

    var reply: KeyValueStore.Reply? { if case .reply(let reply) = self { reply } else { nil } }

    func list<Sink: FieldSink>(into sink: inout Sink) {
        switch self {
        case .reply(let reply): sink.tag(0, reply)
        case .applies(let index, let entry): sink.tag(1, index, entry)
        case .leads(let term): sink.tag(2, term)
        }
    }
}

/// What a crash erases of the replicated store.
struct LogService {
    var store = KeyValueStore()
    /// The number of entries that are known to be committed, all of which are applied.
    var commit = 0
    /// The requests that await a reply from this node, by their index in the log.
    var waiting = SortedMap<Int, KeyValueStore.Request>()
    /// At a leader, the number of its entries that each follower has acknowledged.
    var acknowledged = SortedMap<NodeID, Int>()
}

extension LogMachine {
    var logFacts: [Fact] { [Fact("round", log.term), Fact("length", log.count), Fact("decided", service.commit)] }

    mutating func write(_ outbox: inout Effects, _ edit: (inout Log.Change) -> Void) {
        var change = log.unchanged
        edit(&change)
        log.apply(change)
        outbox.persist(change)
    }

    /// Appends a client's request at the leader, which replies when it applies the entry.
    mutating func append(_ request: KeyValueStore.Request, _ outbox: inout Effects) {
        service.waiting[log.count] = request
        write(&outbox) { $0.entries = [Log.Entry(term: $0.term, request: request)] }
    }

    /// Appends those of `entries` that the log lacks, given that they follow its first `count` entries.
    mutating func extend(with entries: [Log.Entry], after count: Int, _ outbox: inout Effects) {
        let new = Array(entries.dropFirst(log.count - count))
        if !new.isEmpty { write(&outbox) { $0.entries = new } }
    }

    mutating func commit(upTo count: Int, _ outbox: inout Effects) {
        while service.commit < min(count, log.count) {
            let index = service.commit
            service.commit += 1
            outbox.output(.applies(index: index, log.entries[index]))
            guard let request = log.entries[index].request else { continue }
            let result = service.store.apply(request).result
            if service.waiting[index] == request { outbox.output(.reply(KeyValueStore.Reply(to: request, result))) }
            service.waiting[index] = nil
        }
    }

    mutating func acknowledge(_ count: Int, from node: NodeID) {
        service.acknowledged[node] = max(count, service.acknowledged[node] ?? 0)
    }

    /// Returns the number of the leader's entries that a majority of `voters` has.
    func replicatedCount(among voters: [NodeID]) -> Int {
        voters.map { $0 == host.id ? log.count : service.acknowledged[$0] ?? 0 }.sorted(by: >)[voters.count / 2]
    }

    func broadcast(_ message: Message, _ outbox: inout Effects) {
        for peer in host.peers { outbox.send(message, to: peer) }
    }

    mutating func resetTimeout(at now: Instant, _ outbox: inout Effects) {
        outbox.setTimer(.timeout, at: now + host.timeout())
    }

    func scheduleHeartbeat(at now: Instant, _ outbox: inout Effects) {
        outbox.setTimer(.heartbeat, at: now + .milliseconds(50))
    }
}
