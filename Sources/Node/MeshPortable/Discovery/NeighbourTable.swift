package import MeshCore

/// The nodes discovered on the local network, each kept until its beacons time out.
///
/// The table does no I/O: it takes beacons and the current time, and returns changes.
package struct NeighbourTable: Sendable {
    private let mesh: String
    private let ownKey: PublicKey
    private let timeout: Interval
    private var entries: SortedMap<NodeID, Entry> = SortedMap()

    private struct Entry {
        let key: PublicKey
        let address: Address
        /// The times of the node's latest beacon from this address, and from any address.
        var lastConfirmed: Instant
        var lastHeard: Instant
    }

    /// The maximum number of entries, 1,024, which bounds the effect of forged beacons.
    static let limit = 1_024

    /// Creates a table that drops a node after `timeout` without a beacon.
    package init(mesh: String, ownKey: PublicKey, timeout: Interval) {
        self.mesh = mesh
        self.ownKey = ownKey
        self.timeout = timeout
    }

    /// Processes a beacon from a host.
    ///
    /// - Returns: The change; `nil` for a known node, a node of another mesh, or this node.
    package mutating func receive(_ beacon: Beacon, from host: String, at now: Instant) -> DiscoveryEvent? {
        guard beacon.mesh == mesh, beacon.key.id != ownKey.id else { return nil }
        let known = entries[beacon.key.id]
        if beacon.isLeaving {
            entries[beacon.key.id] = nil
            return known.map { .lost(Contact(key: $0.key, address: $0.address)) }
        }
        guard known != nil || entries.count < Self.limit else { return nil }
        let address = Address(host: host, port: beacon.port)
        // A node found over both IPv4 and IPv6 keeps its first address while beacons still come from it.
        if let known, known.address == address || known.address.host != host && now - known.lastConfirmed < timeout {
            entries[beacon.key.id]?.lastHeard = now
            if known.address == address { entries[beacon.key.id]?.lastConfirmed = now }
            return nil
        }
        entries[beacon.key.id] = Entry(key: beacon.key, address: address, lastConfirmed: now, lastHeard: now)
        return .found(Contact(key: beacon.key, address: address))
    }

    /// Removes the nodes that have timed out, and returns their events sorted by id.
    package mutating func expire(at now: Instant) -> [DiscoveryEvent] {
        let gone = entries.values.filter { now - $0.lastHeard >= timeout }
        for entry in gone { entries[entry.key.id] = nil }
        return gone.map { .lost(Contact(key: $0.key, address: $0.address)) }
    }
}

/// A change on the local network.
public enum DiscoveryEvent: Hashable, Sendable {
    /// A node has announced itself. It may or may not be trusted.
    case found(Contact)
    /// A node has announced its departure, or its beacons have timed out.
    case lost(Contact)
}

extension DiscoveryEvent: CustomStringConvertible {
    public var description: String {
        switch self {
        case .found(let contact):
            "found \(contact.key.id.description) at \(contact.address?.description ?? "nowhere")"
        case .lost(let contact): "lost sight of \(contact.key.id.description)"
        }
    }
}
