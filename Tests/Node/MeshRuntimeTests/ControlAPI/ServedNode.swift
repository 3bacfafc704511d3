import MeshControl
import MeshCore
import MeshRuntime
import Synchronization
import Testing

/// A node in this process with all three listeners of the control API.
final class ServedNode: Sendable {
    private final class Log: Sendable {
        let lines: Mutex<[String]> = Mutex([])
    }

    let mesh: Mesh
    let folder: String
    let clients: Address
    let monitoring: Address
    private let log: Log

    private init(mesh: Mesh, folder: String, clients: Address, monitoring: Address, log: Log) {
        (self.mesh, self.folder, self.clients, self.monitoring, self.log) = (mesh, folder, clients, monitoring, log)
    }

    /// Runs `body` while the node is served.
    ///
    /// - Parameter isBeyondLoopback: Applies the rules for a public address, although the listeners are on loopback.
    static func run(
        policy: AccessPolicy = AccessPolicy(), limits: ClientLimits = ClientLimits(), isBeyondLoopback: Bool = false,
        _ body: (ServedNode) async throws -> Void
    ) async throws {
        let folder = try TemporaryFolder()
        let cluster = try await Cluster(1, timeout: .seconds(60))
        let listeners = try [true, false].map { mayWrite in
            var listener = try ControlListener(address: Address("127.0.0.1:0"), mayWrite: mayWrite, policy: policy)
            listener.isBeyondLoopback = isBeyondLoopback
            return listener
        }
        let log = Log()
        let node = ServedNode(
            mesh: cluster.nodes[0], folder: folder.path, clients: try #require(listeners[0].address),
            monitoring: try #require(listeners[1].address), log: log)
        let socket = try ControlListener(folder: folder.path)
        let server = ControlServer(node.mesh, listeners + [socket], build: "test", limits: limits) { line in
            log.lines.withLock { $0.append(line) }
        }
        await #expect(throws: Never.self) { try await body(node) }
        server.stop()
        await cluster.stop()
        withExtendedLifetime(folder) {}
    }

    /// Sends a request to the address for clients, on a new connection.
    func ask(_ line: String, _ fields: [String] = [], body: String = "") async throws -> RawClient.Response {
        try await RawClient(clients).ask(line, fields, body: body)
    }

    /// The number of lines in the log that contain a text.
    func logCount(of text: String) -> Int { log.lines.withLock { $0.count { $0.contains(text) } } }
}
