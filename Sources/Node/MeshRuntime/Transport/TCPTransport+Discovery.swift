public import MeshCore

// Discovery of members whose address is unknown. It only finds addresses: the nodes there must still authenticate, and
// the usual trust rules apply.
extension TCPTransport {
    /// Where to look for members whose address is unknown.
    public struct Search: Hashable, Sendable {
        /// Hosts whose addresses may all belong to members, such as the name of a headless service in Kubernetes.
        public var hosts: [Address] = []
        /// The interval for resolving and contacting the hosts, 30 s; every second while there is no link at all.
        public var interval = Interval.seconds(30)
        /// The settings of discovery on the local network; `nil` disables it.
        public var local: LocalDiscovery.Settings?

        /// Creates a search that looks nowhere.
        public init() {}
    }

    /// Processes the events of local discovery.
    mutating func takeNeighbours(into events: inout [TransportEvent]) {
        for event in localDiscovery?.take() ?? [] {
            events.append(.neighbour(event))
            switch event {
            case .found(let contact):
                neighbours[contact.key.id] = contact
                connectToNeighbour(contact.key.id)
            case .lost(let contact): neighbours[contact.key.id] = nil
            }
        }
    }

    /// Connects to a trusted neighbour that has no link, unless its address is configured.
    mutating func connectToNeighbour(_ id: NodeID) {
        guard let contact = neighbours[id], let known = trust[id], known.key == contact.key,
            known.address != contact.address, !configured.contains(id), peers[id]?.link == nil, trust.learn(contact)
        else { return }
        syncPeer(id)
        hasNewTrust = true
    }

    /// Resolves the hosts, and connects to those of their addresses that have no link.
    ///
    /// - Parameter dialCount: The number of connection attempts in progress.
    /// - Returns: The time of the next search.
    mutating func searchMembers(at now: Instant, dialCount: Int) -> Instant {
        guard !search.hosts.isEmpty else { return .distantFuture }
        if searchCandidates.nextLookUp <= now {
            searchCandidates.nextLookUp = now + (linkCount == 0 ? .seconds(1) : search.interval)
            // Skip a host whose resolution is still pending.
            for host in search.hosts where searchCandidates.beginResolving(host) { resolver.resolve(host, for: nil) }
        }
        var (next, dialCount) = (searchCandidates.nextLookUp, dialCount)
        for candidate in searchCandidates.due(at: now) {
            if let key = candidate.key, key == identity.publicKey || isReached(key.id) { continue }
            guard dialCount < limits.handshakes, linkCount < limits.links else {
                next = min(next, now + limits.heartbeat)
                break
            }
            dialCount += 1
            searchCandidates.begin(at: candidate.address)
            if connect(candidate.address, target: nil, at: now) == nil {
                searchCandidates.end(at: candidate.address, pause: nil, now)
            }
        }
        return min(next, searchCandidates.nextDial(after: now))
    }

    /// Whether a peer is linked, or its own address is being tried and has not failed often.
    private func isReached(_ id: NodeID) -> Bool {
        guard let peer = peers[id] else { return false }
        return peer.link != nil || peer.contact.address != nil && peer.failures < 4
    }
}

/// The addresses of the searched hosts, and the peers that answered there.
struct SearchCandidates {
    struct Candidate {
        var host: Address
        var address: SocketAddress
        /// The last peer that answered.
        var key: PublicKey?
        var isDialing = false
        var failures = 0
        var nextDial: Instant
    }

    private var candidates: [Candidate] = []
    private var resolving: Set<Address> = []
    var nextLookUp = Instant.zero

    /// Marks a host as being resolved; returns `false` if it already was.
    mutating func beginResolving(_ host: Address) -> Bool { resolving.insert(host).inserted }

    /// Updates the addresses of a host; a temporarily unknown host keeps them.
    ///
    /// - Returns: The peers that answered at removed addresses.
    mutating func take(_ answer: Resolver.Answer, limit: Int, at now: Instant) -> [Contact] {
        resolving.remove(answer.address)
        guard !answer.endpoints.isEmpty else { return [] }
        let gone = candidates.filter { $0.host == answer.address && !answer.endpoints.contains($0.address) }
        candidates.removeAll { candidate in gone.contains { $0.address == candidate.address } }
        for address in answer.endpoints
        where candidates.count < limit && !candidates.contains(where: { $0.address == address }) {
            candidates.append(Candidate(host: answer.address, address: address, nextDial: now))
        }
        return gone.compactMap { candidate in candidate.key.map { Contact(key: $0, address: candidate.address.address) }
        }
    }

    /// The addresses that are due for a connection.
    func due(at now: Instant) -> [Candidate] { candidates.filter { !$0.isDialing && $0.nextDial <= now } }

    /// The time at which the next address is due.
    func nextDial(after now: Instant) -> Instant {
        candidates.filter { !$0.isDialing && $0.nextDial > now }.map(\.nextDial).min() ?? .distantFuture
    }

    private mutating func change(_ address: SocketAddress, _ body: (inout Candidate) -> Void) {
        if let index = candidates.firstIndex(where: { $0.address == address }) { body(&candidates[index]) }
    }

    /// Records the start of a connection attempt.
    mutating func begin(at address: SocketAddress) { change(address) { $0.isDialing = true } }

    /// Records the peer that answered at an address, and returns it if it is new.
    mutating func note(_ key: PublicKey, at address: SocketAddress) -> Contact? {
        var contact: Contact?
        change(address) { candidate in
            if candidate.key != key { contact = Contact(key: key, address: address.address) }
            candidate.key = key
        }
        return contact
    }

    /// Records the end of a connection attempt.
    ///
    /// - Parameter pause: The time until the next attempt; `nil` for exponential backoff up to 30 s.
    mutating func end(at address: SocketAddress, pause: Interval?, _ now: Instant) {
        change(address) { candidate in
            candidate.isDialing = false
            candidate.failures = pause == nil ? min(candidate.failures + 1, 10) : 0
            candidate.nextDial = now + (pause ?? min(.milliseconds(50) * Int64(1 << candidate.failures), .seconds(30)))
        }
    }
}
