import MeshCore
import MeshRuntime

/// Tracks who is online and where their cursors are, using gossiped state that changes often and tolerates delay.
///
/// Each value expires after one second unless it is written again, so no node has to detect that a user has left.
enum Presence {
    static func main() async throws {
        let network = InProcessNetwork()
        let ids = (1...3).map { NodeID($0) }
        let nodes = ids.map { id in
            // To run on several machines, use Mesh(configuration, over: TCPTransport.Configuration(...)).
            Mesh(Mesh.Configuration(id: id, peers: ids)) { () throws(MeshError) in try InProcessTransport(network, id) }
        }
        for node in nodes { try await node.start() }

        let users: [String] = ["ann", "bo", "cy"]
        let sessions = zip(users, nodes).map { name, node in
            Task { try await moveCursor(name, on: node) }
        }
        try await Task.sleep(for: .seconds(1))
        await show("everyone is online", nodes, users)
        sessions[0].cancel()
        try await Task.sleep(for: .seconds(3))
        await show("ann closed her window", nodes, users)
        for session in sessions { session.cancel() }
        for node in nodes { await node.stop() }
    }

    /// Moves a cursor until the task is cancelled.
    static func moveCursor(_ name: String, on node: Mesh) async throws {
        for step in 0... {
            try await node.set(Bytes("cursor:\(name)"), Bytes("\(step * 7 % 100),\(step * 3 % 100)"), for: .seconds(1))
            try await Task.sleep(for: .milliseconds(50))
        }
    }

    /// Prints the users that each node considers online.
    static func show(_ title: String, _ nodes: [Mesh], _ users: [String]) async {
        print(title)
        for node in nodes {
            var online: [String] = []
            for name in users where (try? await node.get(Bytes("cursor:\(name)"))) != nil { online.append(name) }
            print("  \(node.id) sees \(online.joined(separator: ", "))")
        }
    }
}
