package import MeshCore

/// The search for members at all addresses of some host names, and the peers that have answered there.
package struct HostSearch<Endpoint: IPEndpoint>: Sendable {
    private struct Candidate: Sendable {
        let host: Address
        let endpoint: Endpoint
        /// The last peer that answered.
        var key: PublicKey?
        var failures: Int = 0
        /// The distant future during an attempt.
        var nextDial: Instant
    }

    private let hosts: [Address]
    private let interval: Interval
    private var candidates: [Candidate] = []
    private var resolving: [Address] = []
    private var nextLookUp: Instant = .zero

    package init(hosts: [Address], interval: Interval) { (self.hosts, self.interval) = (hosts, interval) }

    /// Returns the hosts to resolve now: every second while the node has no link, and otherwise once per interval.
    package mutating func hostsToResolve(hasLink: Bool, at now: Instant) -> [Address] {
        guard nextLookUp <= now else { return [] }
        nextLookUp = hosts.isEmpty ? .distantFuture : now + (hasLink ? interval : .seconds(1))
        let count = resolving.count
        for host in hosts where !resolving.contains(host) { resolving.append(host) }
        return Array(resolving[count...])
    }

    /// Updates the addresses of a host; a temporarily unknown host keeps them.
    ///
    /// - Returns: The peers that answered at removed addresses.
    package mutating func resolved(_ host: Address, to endpoints: [Endpoint], limit: Int, at now: Instant) -> [Contact]
    {
        resolving.removeAll { $0 == host }
        guard !endpoints.isEmpty else { return [] }
        let gone = candidates.filter { $0.host == host && !endpoints.contains($0.endpoint) }
        candidates.removeAll { $0.host == host && !endpoints.contains($0.endpoint) }
        for endpoint in endpoints where candidates.count < limit && index(of: endpoint) == nil {
            candidates.append(Candidate(host: host, endpoint: endpoint, nextDial: now))
        }
        return gone.compactMap { gone in gone.key.map { Contact(key: $0, address: gone.endpoint.address) } }
    }

    /// The addresses to dial now, without those whose last peer needs no search.
    package func due(at now: Instant, isReached: (PublicKey) -> Bool) -> [Endpoint] {
        candidates.filter { $0.nextDial <= now && $0.key.map(isReached) != true }.map { $0.endpoint }
    }

    /// The time at which the next host or address becomes due.
    package func nextDeadline(after now: Instant) -> Instant {
        candidates.reduce(nextLookUp) { $1.nextDial > now ? min($0, $1.nextDial) : $0 }
    }

    private func index(of endpoint: Endpoint) -> Int? { candidates.firstIndex { $0.endpoint == endpoint } }

    /// Records the start of a connection attempt.
    package mutating func begin(at endpoint: Endpoint) {
        if let index = index(of: endpoint) { candidates[index].nextDial = .distantFuture }
    }

    /// Records the peer that answered at an address, and returns it if it is new.
    package mutating func note(_ key: PublicKey, at endpoint: Endpoint) -> Contact? {
        guard let index = index(of: endpoint), exchange(&candidates[index].key, with: key) != key else { return nil }
        return Contact(key: key, address: endpoint.address)
    }

    /// Records the end of a connection attempt; failures back off from 100 ms to 30 s, the default interval.
    package mutating func end(at endpoint: Endpoint, isLinked: Bool, _ now: Instant) {
        guard let index = index(of: endpoint) else { return }
        let failures = isLinked ? 0 : min(candidates[index].failures + 1, 10)
        let pause = isLinked ? interval : min(.milliseconds(50) * Int64(1 << failures), .seconds(30))
        (candidates[index].failures, candidates[index].nextDial) = (failures, now + pause)
    }
}
