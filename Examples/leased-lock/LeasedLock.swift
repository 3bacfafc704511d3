import MeshCore

/// A lease-based lock that protects a store, to which only the lock holder should write.
///
/// n1 is the lock server, n2 is the store, and the other nodes are workers. Before each write, a worker checks its
/// lease against its own clock. The textbook bug is to rely on that check alone: the write may arrive after the lease
/// has expired. The fix is a fencing token: each lease has a number, and the store rejects writes from older leases.
///
/// Source: Gray and Cheriton, "Leases: An Efficient Fault-Tolerant Mechanism for Distributed File Cache Consistency",
/// 1989.
struct LeasedLock: StateMachine {
    enum Message: NetworkMessage, FieldListable {
        /// Requests the lock; the grant echoes the worker's local time because it may answer an earlier request.
        case acquire(requestedAt: Instant)
        case grant(token: UInt64, requestedAt: Instant)
        case write(token: UInt64)

        static var kinds: [StaticString] { ["acquire", "grant", "write"] }

        func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .acquire(let requestedAt): sink.tag(0, requestedAt)
            case .grant(let token, let requestedAt): sink.tag(1, token, requestedAt)
            case .write(let token): sink.tag(2, token)
            }
        }
    }

    enum Timer: String, Traceable {
        /// The most recently granted lease expires.
        case leaseExpired = "lease over"
        /// The worker writes if it holds the lock, and requests the lock otherwise.
        case work
    }

    /// The fencing token of a write that the store accepted.
    typealias Output = UInt64
    /// The most recently issued token.
    typealias Stable = LastRecord<UInt64>

    static let lockServer = NodeID(1)
    static let store = NodeID(2)

    let id: NodeID
    let settings: Settings
    /// Whether the lock server considers the lock free.
    private var isFree = false
    /// The highest token that the lock server has issued, or that the store has seen.
    private(set) var lastToken: UInt64 = 0
    /// A worker's token and the time at which its lease expires.
    private var currentLease: (token: UInt64, until: Instant)?

    init(_ id: NodeID, _ settings: Settings) {
        self.id = id
        self.settings = settings
    }

    /// Restores the last token, because a restarted lock server must never issue the same token twice.
    mutating func restore(_ stable: LastRecord<UInt64>) { lastToken = stable.value ?? 0 }

    mutating func step(_ input: consuming Input<LeasedLock>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted:
            // A lease granted before a crash may still be valid, so wait for it to expire.
            if id == Self.lockServer { outbox.setTimer(.leaseExpired, at: now + settings.lease) }
            if id > Self.store { outbox.setTimer(.work, at: now) }
        case .receive(.acquire(let requestedAt), from: let worker): grant(to: worker, requestedAt, at: now, &outbox)
        case .receive(.grant(let token, let requestedAt), from: _):
            // Count from the request, not the grant, so that the lease expires at the worker before the server.
            currentLease = (token, until: requestedAt + settings.lease)
            outbox.setTimer(.work, at: now)
        case .receive(.write(let token), from: _): write(token, &outbox)
        case .timer(.leaseExpired): isFree = true
        case .timer(.work): work(at: now, &outbox)
        case .persisted, .command: break
        }
    }

    private mutating func grant(to worker: NodeID, _ requestedAt: Instant, at now: Instant, _ outbox: inout Effects) {
        guard isFree else { return }
        isFree = false
        lastToken += 1
        // Because the grant follows the record in the outbox, it is sent only once the token is durable.
        outbox.persist(lastToken)
        outbox.send(.grant(token: lastToken, requestedAt: requestedAt), to: worker)
        outbox.setTimer(.leaseExpired, at: now + settings.lease)
    }

    private mutating func work(at now: Instant, _ outbox: inout Effects) {
        if let currentLease, now < currentLease.until {
            outbox.send(.write(token: currentLease.token), to: Self.store)
        } else {
            currentLease = nil
            outbox.send(.acquire(requestedAt: now), to: Self.lockServer)
        }
        outbox.setTimer(.work, at: now + .milliseconds(20))
    }

    private mutating func write(_ token: UInt64, _ outbox: inout Effects) {
        outbox.sometimes(token < lastToken, "a write arrives after its lease")
        if settings.isFenced && token < lastToken { return }
        if token > lastToken { outbox.persist(token) }
        lastToken = max(lastToken, token)
        outbox.output(token)
    }
}
