import MeshCore
import MeshRuntime

/// Two serverless applications: `shared-data chat` and `shared-data editor`.
enum SharedData {
    static func main(_ arguments: [String]) async throws {
        switch arguments.first {
        case "chat": try await Chat.run()
        case "editor": try await Editor.run()
        case _: print("usage: examples shared-data chat|editor")
        }
    }

    /// Starts nodes in this process.
    ///
    /// To run on several machines, use `Mesh(configuration, over: TCPTransport.Configuration(...))`.
    static func nodes(_ count: UInt64, in network: InProcessNetwork = InProcessNetwork()) async throws -> [Mesh] {
        let ids = (1...count).map { NodeID($0) }
        let nodes = ids.map { id in
            Mesh(Mesh.Configuration(id: id, peers: ids)) { () throws(MeshError) in try InProcessTransport(network, id) }
        }
        for node in nodes { try await node.start() }
        return nodes
    }
}
