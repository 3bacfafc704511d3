import MeshCore

/// The routes that change who belongs to the cluster.
extension ControlHandler {
    static let membershipRoutes: [Route] = [
        Route("PUT /trust/KEY") { $0.trust($1) },
        Route("DELETE /trust/KEY", options: ["force"]) { $0.trust($1) },
        Route("DELETE /members/NODE") { $0.remove(try $1.node(at: 1)) },
        Route("POST /leave") { handler, _ in handler.leave() },
    ]

    private func remove(_ node: NodeID) {
        guard node != mesh.id else { return reply(HTTPResponse(400, "a node cannot remove itself; use POST /leave")) }
        mesh.post(.remove(node) { [reply] in reply(makeResponse(to: $0) { HTTPResponse(["removed": .flag($0)]) }) })
    }

    private func trust(_ request: HTTPRequest) {
        let text = String(decoding: request.path[1], as: UTF8.self)
        do throws(TransportError) {
            let contact = try Contact(text)
            let done: Reply<Bool> = { [reply] in reply(makeResponse(to: $0) { HTTPResponse(["changed": .flag($0)]) }) }
            guard request.method == "DELETE" else { return mesh.post(.trust(.trust(contact), done)) }
            mesh.post(
                request.has("force") ? .trust(.revoke(contact.key), done) : .revokeUnlessNeeded(contact.key, done))
        } catch {
            reply(HTTPResponse(400, "\(error)"))
        }
    }

    private func leave() {
        mesh.post(.leave { [reply] in reply(makeResponse(to: $0) { _ in HTTPResponse(["leaving": .flag(true)]) }) })
    }
}
