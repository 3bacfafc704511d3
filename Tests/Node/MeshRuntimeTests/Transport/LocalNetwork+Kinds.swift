import MeshCore
import MeshRuntime

extension LocalNetwork where TransportType == TCPTransport {
    /// Nodes on TCP that trust each other; the ports are chosen by the system once and kept.
    static func tcp(
        _ count: Int, limits: TCPTransport.Limits = .init(), usesDatagrams: [Bool] = []
    ) throws -> LocalNetwork {
        // A port that was found free may be taken before it is asked for by number: other tests open connections.
        for _ in 0..<9 {
            do { return try linked(count, limits, usesDatagrams) } catch TransportError.inUse { continue }
        }
        return try linked(count, limits, usesDatagrams)
    }

    private static func linked(
        _ count: Int, _ limits: TCPTransport.Limits, _ usesDatagrams: [Bool]
    ) throws -> LocalNetwork {
        let identities = (0..<count).map { _ in Identity() }
        let addresses = try identities.map { _ in try ReservedAddress.next() }
        let contacts = zip(identities, addresses).map { Contact(key: $0.publicKey, address: $1) }
        return try LocalNetwork(identities.map(\.publicKey.id)) { node in
            var configuration = TCPTransport.Configuration(
                identity: identities[node], listen: addresses[node], peers: contacts)
            configuration.limits = limits
            if node < usesDatagrams.count { configuration.usesDatagrams = usesDatagrams[node] }
            return try TCPTransport(configuration)
        }
    }
}

extension LocalNetwork where TransportType == InProcessTransport {
    /// Nodes on a network within the process.
    static func inProcess(_ count: Int) throws -> LocalNetwork {
        let network = InProcessNetwork()
        let ids = (0..<count).map { NodeID(UInt64($0 + 1)) }
        return try LocalNetwork(ids) { try InProcessTransport(network, ids[$0]) }
    }
}
