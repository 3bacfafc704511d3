package import MeshCore
package import MeshCryptography

/// What waits for a service of a real node, and whether that service runs.
///
/// A service starts with its first use. After a failure of its disk it refuses all input for a while, and the next use
/// starts it again.
package struct ServiceQueue<Command: Sendable, Reply: Sendable, Failure: Sendable>: Sendable {
    /// The most bytes of queued frames, 32 MiB; further ones are dropped, as the network may drop them.
    package static var byteLimit: Int { 32 << 20 }
    /// What a frame counts against its peer beyond its bytes, which are not all that a short one costs.
    private static var frameOverhead: Int { 4_096 }
    /// How long after a disk failure the log is not opened again; a guess.
    package static var retryDelay: Interval { .seconds(5) }

    /// The input that has accumulated since the service last took some.
    package struct Batch: Sendable {
        /// The other nodes, if they have changed.
        package var members: [KeyedNode]?
        package var frames: [(content: [UInt8], peer: NodeID)] = []
        package var commands: [Command] = []
    }

    /// The answer to a use of the service.
    package enum Admission: Sendable {
        case running
        /// The adapter must start the service, and then supply its members.
        case starting
        case failed(Failure)
        case closed
    }

    private let limitsEachPeer: Bool
    private var isRunning: Bool = false
    private var failure: (cause: Failure, retry: Instant)?
    package private(set) var isClosed: Bool = false
    /// The members that the running service was last given.
    package private(set) var members: [KeyedNode]?
    private var batch: Batch = Batch()
    private var byteCount: Int = 0
    private var peerByteCounts: SortedMap<NodeID, Int> = SortedMap()
    private var pending: SortedMap<UInt64, (reply: Reply, deadline: Instant)> = SortedMap()
    private var lastRequest: UInt64 = 0

    #if !hasFeature(Embedded)
    /// Traps unless the fields agree with each other; only simulations call it.
    package func checkInvariants() {
        invariant(byteCount == batch.frames.reduce(0) { $0 + $1.content.count }, "the byte count is that of the frames")
        let charged: Int = limitsEachPeer ? byteCount + batch.frames.count * Self.frameOverhead : 0
        invariant(peerByteCounts.values.reduce(0, +) == charged, "peers are charged for exactly the queued frames")
        invariant(batch.members == nil || batch.members == members, "the service gets the latest members")
        invariant(isRunning || isIdle && pending.isEmpty, "nothing waits for a service that does not run")
        invariant(pending.keys.allSatisfy { $0 <= lastRequest }, "the id of a request is not used again")
    }
    #endif

    /// - Parameter limitsEachPeer: Whether each peer has its own ``byteLimit``, so that none can crowd out the others.
    package init(limitsEachPeer: Bool) { self.limitsEachPeer = limitsEachPeer }

    /// Whether no frame and no command waits, so that the service may be asleep.
    package var isIdle: Bool { batch.frames.isEmpty && batch.commands.isEmpty }

    // MARK: - Starting and stopping

    package mutating func admit(at now: @autoclosure () -> Instant) -> Admission {
        guard !isClosed else { return .closed }
        guard !isRunning else { return .running }
        if let failure, now() < failure.retry { return .failed(failure.cause) }
        (isRunning, members) = (true, nil)
        return .starting
    }

    package mutating func close() { isClosed = true }

    /// Notes that the service has stopped, drops its input, and returns the replies that it still owed.
    ///
    /// - Parameter retries: Whether it may start again after a failure.
    package mutating func stop(because cause: Failure?, retries: Bool, at now: Instant) -> [Reply] {
        isRunning = false
        failure = cause.map { ($0, retries ? now + Self.retryDelay : .distantFuture) }
        _ = removeBatch()
        return expireRequests(at: .distantFuture)
    }

    // MARK: - Input

    package mutating func append(_ command: Command) { batch.commands.append(command) }

    package mutating func receive(_ frame: [UInt8], from peer: NodeID) {
        let queued = limitsEachPeer ? peerByteCounts[peer] ?? 0 : byteCount
        guard queued < Self.byteLimit else { return }
        if limitsEachPeer { peerByteCounts[peer] = queued + frame.count + Self.frameOverhead }
        byteCount += frame.count
        batch.frames.append((frame, peer))
    }

    /// Returns whether the members are new to a running service.
    package mutating func update(members: [KeyedNode]) -> Bool {
        guard isRunning, self.members != members else { return false }
        (self.members, batch.members) = (members, members)
        return true
    }

    /// Removes and returns the input; `nil` until the members are known, which the service must get first.
    package mutating func takeBatch() -> Batch? { members == nil ? nil : removeBatch() }

    private mutating func removeBatch() -> Batch {
        defer { (batch, byteCount, peerByteCounts) = (Batch(), 0, SortedMap()) }
        return batch
    }

    // MARK: - Requests

    package var requestCount: Int { pending.count }

    package mutating func makeRequestID() -> UInt64 {
        lastRequest += 1
        return lastRequest
    }

    package mutating func expect(_ id: UInt64, until deadline: Instant, _ reply: Reply) {
        pending[id] = (reply, deadline)
    }

    /// Returns the reply of a request, unless it has been completed or has expired.
    package mutating func complete(_ id: UInt64) -> Reply? { pending.removeValue(forKey: id)?.reply }

    /// Removes and returns the replies of the requests whose deadline has passed.
    package mutating func expireRequests(at now: Instant) -> [Reply] {
        var (kept, expired): (SortedMap<UInt64, (reply: Reply, deadline: Instant)>, [Reply]) = (SortedMap(), [])
        for (id, request) in pending {
            if request.deadline <= now { expired.append(request.reply) } else { kept[id] = request }
        }
        pending = kept
        return expired
    }
}
