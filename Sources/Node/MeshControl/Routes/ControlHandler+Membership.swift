import MeshCore
import MeshRuntime

/// The routes that change who belongs to the cluster.
extension ControlHandler {
    static let membershipRoutes: [Route] = [
        Route("PUT /trust/KEY") { $0.trust($1) },
        Route("DELETE /trust/KEY", options: ["force"]) { $0.trust($1) },
        Route("DELETE /members/NODE") { $0.remove(try $1.node(at: 1)) },
        Route("GET /members/NODE/losses") { handler, request in
            let node = try request.node(at: 1)
            handler.respond {
                let losses = try await handler.mesh.losses(without: node)
                return ["warnings": .texts(losses.warnings), "answered": .flag(losses.reported != nil)]
            }
        },
        Route("POST /leave", options: ["force"]) { handler, request in
            handler.respond {
                let losses = try await handler.mesh.beginLeaving(force: request.has("force"))
                return losses.isEmpty ? ["leaving": .flag(true)] : ["leaving": .flag(true), "warnings": .texts(losses)]
            }
        },
    ]

    private func remove(_ node: NodeID) {
        guard node != mesh.id else { return reply(HTTPResponse(400, "a node cannot remove itself; use POST /leave")) }
        exclude(node, flag: "removed") { .remove(node, $0) }
    }

    private func trust(_ request: HTTPRequest) {
        let text = String(decoding: request.path[1], as: UTF8.self)
        do throws(TransportError) {
            let contact = try Contact(text)
            let done: Reply<Bool> = { [reply] in reply(makeResponse(to: $0) { HTTPResponse(["changed": .flag($0)]) }) }
            guard request.method == "DELETE" else { return mesh.post(.trust(.trust(contact), done)) }
            let (key, isForced) = (contact.key, request.has("force"))
            exclude(key.id, flag: "changed") { isForced ? .trust(.revoke(key), $0) : .revokeUnlessNeeded(key, $0) }
        } catch {
            reply(HTTPResponse(400, "\(error)"))
        }
    }

    /// Removes or revokes a node, and responds also with what only that node may have had.
    private func exclude(
        _ node: NodeID, flag: String, _ request: @escaping @Sendable (@escaping Reply<Bool>) -> Request
    ) {
        respond { [mesh] in
            let (isChanged, losses) = try await mesh.exclude(node, request)
            return .object([
                (flag, .flag(isChanged)), ("lostChannels", .list(losses.lost.map { .bytes($0) })),
                ("unknownClosedChannels", .count(losses.unknownCount)),
                ("incompleteChannels", .list(losses.incomplete.map { .bytes($0) })),
                ("answered", .flag(losses.hasAnswered)), ("withdrawnEdits", .flag(losses.hasWithdrawnEdits)),
                ("losses", losses.reported.map { .texts($0) } ?? .null), ("wasMember", .flag(losses.isMember)),
            ])
        }
    }
}
