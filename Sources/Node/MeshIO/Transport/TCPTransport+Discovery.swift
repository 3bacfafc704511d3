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
            updateTrust { $0.note(event) }
        }
    }

    /// Resolves the hosts, and connects to those of their addresses that have no link.
    ///
    /// - Returns: The time of the next search.
    mutating func searchMembers(at now: Instant) -> Instant {
        for host in hostSearch.hostsToResolve(hasLink: linkCount > 0, at: now) { resolver.resolve(host, for: nil) }
        for endpoint in hostSearch.due(at: now, isReached: { isReached($0) }) {
            if let pause = limits.dialPause(dialCount: dialCount, linkCount: linkCount, mayEvict: false) {
                return min(now + pause, hostSearch.nextDeadline(after: now))
            }
            hostSearch.begin(at: endpoint)
            if connect(endpoint, target: nil, at: now) == nil { hostSearch.end(at: endpoint, isLinked: false, now) }
        }
        return hostSearch.nextDeadline(after: now)
    }

    /// Whether a key is this node's, or that of a peer which is linked or is being tried at its own address.
    private func isReached(_ key: PublicKey) -> Bool {
        guard let peer = peers[key.id] else { return key == identity.publicKey }
        return peer.link != nil || peer.contact.address != nil && !peer.dialer.isHopeless
    }
}
