import MeshCore
import MeshRuntime

/// A few nodes in this process, without disks.
struct Cluster {
    let network = InProcessNetwork()
    let nodes: [Mesh]

    init(_ count: Int, timeout: Interval = .seconds(10)) async throws {
        let ids = (1...count).map { NodeID(UInt64($0)) }
        nodes = ids.map { [network] id in
            var configuration = Mesh.Configuration(id: id, peers: ids)
            configuration.operationTimeout = timeout
            return Mesh(configuration) { () throws(MeshError) in try InProcessTransport(network, id) }
        }
        for node in nodes { try await node.start() }
    }

    func stop() async { for node in nodes { await node.stop() } }
}
