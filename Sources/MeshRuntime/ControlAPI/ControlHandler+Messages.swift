import MeshCore
import MeshHTTP

/// The routes that send and receive messages.
extension ControlHandler {
    static let messageRoutes: [Route] = [
        Route("POST /messages", body: .any) { $0.send(try $0.payload(of: $1), to: nil) },
        Route("POST /messages/NODE", body: .any) { $0.send(try $0.payload(of: $1), ifLive: try $1.node(at: 1)) },
        Route("GET /messages?follow") { handler, _ in handler.subscribe(nil) { $0.takeMessage().map(line) } },
    ]

    private static func line(_ envelope: Broadcast.Envelope, isToAll: Bool) -> JSON {
        [
            "from": .node(envelope.id.origin), "id": .text("\(envelope.id)"), "toAll": .flag(isToAll),
            "path": .list(envelope.path.map { .node($0) }), "text": .bytes(envelope.payload),
        ]
    }

    private func payload(of request: HTTPRequest) throws(RequestError) -> Bytes {
        let limit = mesh.configuration.node.broadcast?.maxPayloadBytes ?? .max
        guard request.body.count <= limit else {
            throw RequestError(status: 413, "the message exceeds \(limit) bytes; nothing was sent")
        }
        return Bytes(request.body)
    }

    private func send(_ payload: Bytes, ifLive node: NodeID) {
        mesh.post(
            .inspect { [self] inspection in
                let swim = try? inspection.get().node.swim
                guard node == mesh.id || swim == nil || swim?.status(of: node)?.isLive == true else {
                    return reply(HTTPResponse(404, "no node \(node) runs here; nothing was sent"))
                }
                send(payload, to: node)
            })
    }

    private func send(_ payload: Bytes, to node: NodeID?) {
        mesh.post(
            .message(payload, to: node) { [reply] in
                reply(makeResponse(to: $0) { HTTPResponse(["sent": .flag(true)]) })
            })
    }
}
