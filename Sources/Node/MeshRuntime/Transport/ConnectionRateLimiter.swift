import MeshCore

/// Limits the rate and the burst size of new connections from each address.
///
/// It stores one theoretical arrival time for each address. An IPv6 /64 network counts as one address.
///
/// Source: the generic cell rate algorithm, ITU-T I.371.
struct ConnectionRateLimiter {
    private var theoreticalArrivals: [ArraySlice<UInt8>: Instant] = [:]
    private let emissionInterval: Interval
    private let burst: Int64

    init(perSecond: Int, burst: Int) {
        emissionInterval = .nanoseconds(1_000_000_000 / Int64(max(1, perSecond)))
        self.burst = Int64(burst)
    }

    /// Whether the address may open another connection, which is then counted.
    mutating func admits(_ remote: SocketAddress, at now: Instant) -> Bool {
        let network = remote.isIPv4 ? remote.bytes[...] : remote.bytes[..<8]
        let start = max(theoreticalArrivals[network] ?? now, now)
        guard start - now <= emissionInterval * burst else { return false }
        if theoreticalArrivals.count >= 4_096 { evict(at: now) }
        theoreticalArrivals[network] = start + emissionInterval
        return true
    }

    /// Evicts the addresses whose theoretical arrival time has passed, or all of them if too many remain.
    private mutating func evict(at now: Instant) {
        theoreticalArrivals = theoreticalArrivals.filter { $0.value > now }
        if theoreticalArrivals.count >= 4_096 { theoreticalArrivals.removeAll() }
    }
}
