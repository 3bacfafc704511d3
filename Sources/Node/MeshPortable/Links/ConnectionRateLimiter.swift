package import MeshCore

/// Limits the rate and the burst size of new connections from each address.
///
/// It stores one theoretical arrival time for each address. An IPv6 /64 network counts as one address.
///
/// Source: the generic cell rate algorithm, ITU-T I.371.
package struct ConnectionRateLimiter: Sendable {
    /// The most addresses that are remembered, one for each node of the largest cluster.
    private static var addressLimit: Int { Trust.contactLimit }

    private var theoreticalArrivals: SortedMap<Bytes, Instant> = SortedMap()
    private let emissionInterval: Interval
    private let burst: Int64

    package init(perSecond: Int, burst: Int) {
        emissionInterval = .nanoseconds(1_000_000_000 / Int64(max(1, perSecond)))
        self.burst = Int64(burst)
    }

    /// Whether an address of 16 bytes may open another connection, which is then counted.
    package mutating func admits(_ address: [UInt8], isIPv4: Bool, at now: Instant) -> Bool {
        let network = Bytes(address, in: 0..<(isIPv4 ? address.count : 8))
        let start = max(theoreticalArrivals[network] ?? now, now)
        guard start - now <= emissionInterval * burst else { return false }
        if theoreticalArrivals.count >= Self.addressLimit { evict(at: now) }
        theoreticalArrivals[network] = start + emissionInterval
        return true
    }

    /// Evicts the addresses whose theoretical arrival time has passed, or all of them if too many remain.
    private mutating func evict(at now: Instant) {
        for (network, time) in exchange(&theoreticalArrivals, with: SortedMap()) where time > now {
            theoreticalArrivals[network] = time
        }
        if theoreticalArrivals.count >= Self.addressLimit { theoreticalArrivals.removeAll() }
    }
}
