import MeshCore
import MeshRuntime

/// A replicated key-value store with an HTTP interface: write on one node, read on another.
///
///     swift run -c release examples http-store 8081
///     curl -X PUT -d blue localhost:8081/colour
///     curl localhost:8082/colour
///
/// The first argument is the port of the first of three nodes; 0 lets the system choose the ports.
enum HTTPStore {
    static func main(_ arguments: [String]) async throws {
        let firstPort = arguments.first.flatMap { UInt16($0) } ?? 8081
        let network = InProcessNetwork()
        let ids = (1...3).map { NodeID($0) }
        for id in ids {
            // To run on several machines, use Mesh(configuration, over: TCPTransport.Configuration(...)).
            let node = Mesh(Mesh.Configuration(id: id, peers: ids)) { () throws(MeshError) in
                try InProcessTransport(network, id)
            }
            try await node.start()
            let port = firstPort == 0 ? 0 : firstPort + UInt16(id.rawValue) - 1
            let server = try HTTPServer(port: port) { await handle($0, from: node) }
            print("\(id) listens on http://127.0.0.1:\(server.port)/KEY")
        }
        // Serve until the process is terminated.
        while true { try await Task.sleep(for: .seconds(3_600)) }
    }

    /// Performs an HTTP request on the store and converts the result to a response.
    static func handle(_ request: HTTPServer.Request, from node: Mesh) async -> HTTPServer.Response {
        let key = Bytes(String(request.path.dropFirst()))
        do throws(MeshError) {
            switch request.method {
            case "GET":
                guard let value = try await node.read(key) else { return .init(404, "no such key\n") }
                return .init(200, "\(value)\n")
            case "PUT":
                _ = try await node.propose(.put(key: key, value: Bytes(request.body)))
                return .init(200, "stored\n")
            case "DELETE":
                _ = try await node.propose(.delete(key: key))
                return .init(200, "deleted\n")
            default: return .init(405, "only GET, PUT and DELETE are supported\n")
            }
        } catch {
            // 503: the request definitely had no effect and can be retried. 504: the outcome is unknown.
            return .init(error.isDefinite ? 503 : 504, "\(error)\n")
        }
    }
}
