import MeshCore
import MeshHTTP
import MeshRuntime

/// The routes that send signed and sealed messages.
///
/// They have paths of their own, because a release that ignores unknown parameters would send the text unprotected.
extension ControlHandler {
    static let secureMessageRoutes: [Route] = [
        Route("POST /signed-messages", body: .any) { handler, request in
            handler.respond {
                ["sent": .flag(true), "id": .id(try await handler.mesh.broadcastSigned(Bytes(request.body)))]
            }
        },
        Route("POST /signed-messages/NODES", body: .any) { try $0.send($1, .signed) },
        Route("POST /sealed-messages/NODES", body: .any) { try $0.send($1, .sealed) },
    ]

    private func send(_ request: HTTPRequest, _ protection: Mesh.Protection) throws {
        let names = String(decoding: request.path[1], as: UTF8.self).split(
            separator: ",", omittingEmptySubsequences: false)
        let nodes = try names.map { name in
            guard let node = NodeID(text: String(name)) else { throw RequestError("write the nodes as n7 or n7,n9") }
            return node
        }
        respondWith { [mesh] in
            let delivery = try await mesh.send(Bytes(request.body), to: nodes, protection: protection)
            func list(_ nodes: [NodeID]) -> JSON { .list(nodes.map { .node($0) }) }
            var json: JSON = [
                "sent": .flag(true), "ids": .list(delivery.ids.map { $0.map { .id($0) } ?? .null }),
                "confirmed": list(delivery.confirmed), "stale": list(delivery.stale),
                "unconfirmed": list(delivery.unconfirmed),
            ]
            guard !delivery.isComplete else { return HTTPResponse(json) }
            json.add("error", .text("not every recipient confirmed the message"))
            json.add("isDefinite", .flag(false))
            return HTTPResponse(json, status: 504)
        }
    }
}
