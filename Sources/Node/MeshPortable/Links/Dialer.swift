package import MeshCore

/// An IP address with a port, in the platform's form.
package protocol IPEndpoint: Equatable, Sendable {
    /// Parses a numeric address; `nil` for a host name.
    init?(_ address: Address)
    var address: Address { get }
}

/// Decides when and where to dial one peer.
///
/// The node with the larger id dials first. After a failure, the next address of the peer's host is tried, with
/// exponential backoff.
package struct Dialer<Endpoint: IPEndpoint>: Sendable {
    /// How to continue a connection attempt.
    package enum Step: Equatable, Sendable {
        case connect(Endpoint)
        /// Resolve the name, and pass the answer to ``Dialer/resolved(_:at:)``.
        case resolve(Address)
        /// The host has no address, which counts as a failure.
        case fail
    }

    /// The minimum time between two resolutions of the peer's name, 1 s, which bounds the load on the resolver.
    private static var resolutionInterval: Interval { .seconds(1) }

    /// The failures since the last link, whose loss counts as the first.
    package private(set) var failures: Int = 0
    /// The time of the next attempt; the distant future while the name is being resolved.
    package private(set) var nextDial: Instant
    /// When to start a tunnel; `nil` unless one is wanted.
    package private(set) var nextTunnel: Instant?
    package var hints: AddressHints = AddressHints()
    /// The hint whose host name is being resolved.
    package var resolvingHint: Address?
    private let goesFirst: Bool
    /// The addresses of the peer's host; `nil` if the next attempt must look them up.
    private var endpoints: [Endpoint]?
    private var resolvedAt: Instant = .zero

    package init(from own: NodeID, to peer: NodeID, _ limits: some LinkLimits, at now: Instant) {
        goesFirst = own > peer
        nextDial = goesFirst ? now : now + limits.dialDelay
    }

    /// Whether an attempt has failed, beyond the loss of the last link.
    package var hasFailed: Bool { failures > 1 }

    /// Whether a search should try other addresses, after four failures, which take less than a second by default.
    package var isHopeless: Bool { failures >= 4 }

    /// Starts the attempt that is due.
    package mutating func dial(_ address: Address, at now: Instant) -> Step {
        guard let known = endpoints ?? Endpoint(address).map({ [$0] }) else {
            (endpoints, resolvedAt, nextDial) = ([], now, .distantFuture)
            return .resolve(address)
        }
        return known.isEmpty ? .fail : .connect(known[failures % known.count])
    }

    /// Takes the addresses of the peer's host, and makes the attempt due again.
    package mutating func resolved(_ answer: [Endpoint], at now: Instant) { (endpoints, nextDial) = (answer, now) }

    /// Schedules the next attempt after a failed one, or after the loss of the link.
    ///
    /// - Parameter bits: Random bits for the jitter.
    package mutating func backOff(wasLinked: Bool, _ limits: some LinkLimits, at now: Instant, bits: UInt64) {
        var pause = limits.firstRetry
        for _ in 0..<min(failures, 32) where pause < limits.lastRetry { pause = pause * 2 }
        pause = min(pause, limits.lastRetry)
        failures += 1
        // Every address has failed once, and the name may resolve differently by now.
        if failures % max(1, endpoints?.count ?? 1) == 0, now - resolvedAt >= Self.resolutionInterval {
            endpoints = nil
        }
        nextDial = now + Random.interval(pause / 2, pause, from: bits)
        if wasLinked, !goesFirst { nextDial = nextDial + limits.dialDelay }
    }

    package mutating func noteLink() { failures = 0 }

    package mutating func noteNewAddress() { (endpoints, nextDial) = (nil, .zero) }

    /// Dials at once, whichever id is larger and however often that has failed.
    package mutating func hurry(at now: Instant) { if nextDial != .distantFuture { nextDial = now } }

    /// Dials at once for a waiting message, unless the peer is backing off.
    package mutating func noteMessage(at now: Instant) { if !hasFailed { hurry(at: now) } }

    /// Forgets the failures, because they were due to a suspension.
    package mutating func resume(at now: Instant) { (failures, nextDial) = (0, now) }

    /// Returns how to try the next hint, if one is due.
    package mutating func tryHint(at now: Instant) -> Step? {
        guard resolvingHint == nil, let hint = hints.take(at: now) else { return nil }
        if let endpoint = Endpoint(hint) { return .connect(endpoint) }
        resolvingHint = hint
        return .resolve(hint)
    }

    /// Returns whether to start a tunnel to a peer that is in the node's room and has no link.
    package mutating func startsTunnel(isForwarded: Bool, _ limits: some LinkLimits, at now: Instant) -> Bool {
        // TCP goes first, then the larger id, and a link of the room's own before a chain of them.
        let turn: Int64 = (goesFirst ? 0 : 1) + (isForwarded ? 2 : 0)
        let due = nextTunnel ?? now + limits.firstRetry * 2 + limits.dialDelay * turn
        nextTunnel = due <= now ? now + limits.handshakeTime : due
        return due <= now
    }

    package mutating func cancelTunnel() { nextTunnel = nil }
}
