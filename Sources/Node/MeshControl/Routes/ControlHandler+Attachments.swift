import MeshCore
import MeshHTTP
import MeshRuntime

/// The routes through which `mesh attach` reaches the other copies of a database with one writer.
extension ControlHandler {
    static let attachmentRoutes: [Route] = [
        Route("POST /attachments/NAME", options: ["to="], body: .upTo(AttachmentRelay.byteLimit), access: .owner) {
            handler, request in
            let node: NodeID? = try request.value("to").map { text in
                guard let node = NodeID(text: String(decoding: text, as: UTF8.self)) else {
                    throw RequestError("write the node as n7")
                }
                return node
            }
            try handler.mesh.services.attachmentRelay.send(request.body, for: request.databaseName, to: node)
            handler.reply(HTTPResponse(bytes: []))
        },
        Route("GET /attachments/NAME?follow", access: .owner) { handler, request in
            let messages = try handler.mesh.services.attachmentRelay.messages(for: request.databaseName)
            handler.follow { output in
                for await (content, sender) in messages {
                    var head: WireWriter = WireWriter()
                    head.fixed32(UInt32(content.count))
                    head.fixed64(sender.rawValue)
                    try await output.write(head.take() + content)
                }
            }
        },
    ]
}

extension HTTPRequest {
    fileprivate var databaseName: [UInt8] {
        get throws(RequestError) {
            guard path[1].count <= AttachmentRelay.nameLimit else { throw RequestError("the name is too long") }
            return Array(path[1])
        }
    }
}
