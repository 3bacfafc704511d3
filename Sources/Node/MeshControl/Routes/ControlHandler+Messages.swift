import MeshCore
import MeshCryptography
import MeshHTTP
import MeshRuntime

/// The routes that send and receive messages.
extension ControlHandler {
    static let messageRoutes: [Route] = [
        Route("POST /messages", options: ["envelope"], body: .any) { $0.send(try $0.payload(of: $1), to: nil) },
        Route("POST /messages/NODE", options: ["wait", "envelope"], body: .any) {
            $0.send(try $0.payload(of: $1), ifLive: try $1.node(at: 1), awaitsReceipt: $1.has("wait"))
        },
        Route("GET /messages?follow") { handler, _ in
            handler.subscribe(nil) { subscription in
                guard let (message, missedCount) = subscription.takeMessage() else { return nil }
                var json: JSON = message.json
                if missedCount > 0 { json.add("missed", .count(missedCount)) }
                return json
            }
        },
    ]

    private func payload(of request: HTTPRequest) throws(RequestError) -> Bytes {
        let limit = mesh.configuration.node.broadcast?.maxPayloadBytes ?? .max
        guard request.body.count <= limit else {
            throw RequestError(status: 413, "the message exceeds \(limit) bytes; nothing was sent")
        }
        let payload = Bytes(request.body)
        // A receiver acknowledges such a payload before it checks and drops it.
        guard !SecureMessaging.isEnvelope(payload) || request.has("envelope") else {
            throw RequestError(
                "payloads that begin with 0xFF and \"mesh-envelope-1\" are reserved for signed and sealed messages; "
                    + "nothing was sent; sign the message, or encode it differently")
        }
        return payload
    }

    private func send(_ payload: Bytes, ifLive node: NodeID, awaitsReceipt: Bool) {
        mesh.post(
            .inspect { [self] inspection in
                let swim = try? inspection.get().node.swim
                guard node == mesh.id || swim == nil || swim?.status(of: node)?.isLive == true else {
                    return reply(HTTPResponse(404, "no node \(node) runs here; nothing was sent"))
                }
                send(payload, to: node, awaitsReceipt: awaitsReceipt)
            })
    }

    private func send(_ payload: Bytes, to node: NodeID?, awaitsReceipt: Bool = false) {
        mesh.post(
            .send(payload, to: node, awaitsReceipt: awaitsReceipt) { [reply] in
                reply(makeResponse(to: $0) { HTTPResponse(["sent": .flag(true), "id": .id($0)]) })
            })
    }
}
