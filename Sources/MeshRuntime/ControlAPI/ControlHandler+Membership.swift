import MeshCore

/// The routes that change who belongs to the cluster.
extension ControlHandler {
    static let membershipRoutes: [Route] = [
        Route("PUT /trust/KEY") { $0.trust($1) },
        Route("DELETE /trust/KEY", options: ["force"]) { $0.trust($1) },
        Route("DELETE /members/NODE") { $0.remove(try $1.node(at: 1)) },
        Route("POST /leave", options: ["force"]) { handler, request in
            handler.respond {
                try await handler.mesh.beginLeaving(force: request.has("force"))
                return ["leaving": .flag(true)]
            }
        },
    ]

    private func remove(_ node: NodeID) {
        guard node != mesh.id else { return reply(HTTPResponse(400, "a node cannot remove itself; use POST /leave")) }
        mesh.post(.remove(node, replyToExclusion(of: node, flag: "removed")))
    }

    private func trust(_ request: HTTPRequest) {
        let text = String(decoding: request.path[1], as: UTF8.self)
        do throws(TransportError) {
            let contact = try Contact(text)
            let done: Reply<Bool> = { [reply] in reply(makeResponse(to: $0) { HTTPResponse(["changed": .flag($0)]) }) }
            guard request.method == "DELETE" else { return mesh.post(.trust(.trust(contact), done)) }
            let (key, revoked) = (contact.key, replyToExclusion(of: contact.key.id, flag: "changed"))
            mesh.post(request.has("force") ? .trust(.revoke(key), revoked) : .revokeUnlessNeeded(key, revoked))
        } catch {
            reply(HTTPResponse(400, "\(error)"))
        }
    }

    /// Returns a reply that also tells of the channels that only the excluded node may have.
    private func replyToExclusion(of node: NodeID, flag: String) -> Reply<Bool> {
        let lost = node == mesh.id ? [] : mesh.channels.memberships.channels(onlyOn: node)
        let unknownCount = node == mesh.id ? 0 : mesh.channels.memberships.unknownChannelCount(on: node)
        let marks = node == mesh.id ? [:] : mesh.channels.memberships.marks(of: node)
        return { [reply, channels = mesh.channels] result in
            let finish: Reply<[StoredChannel]> = { stored in
                let behind = ((try? stored.get()) ?? []).filter { channel in
                    guard let machine = channel.machine, !lost.contains(channel.name) else { return false }
                    return marks[channel.name]?.hasBatches(missingFrom: machine, on: node) == true
                }
                reply(
                    makeResponse(to: result) {
                        HTTPResponse(
                            .object([
                                (flag, .flag($0)), ("lostChannels", .list(lost.map { .bytes($0) })),
                                ("unknownClosedChannels", .count(unknownCount)),
                                ("incompleteChannels", .list(behind.map { .bytes($0.name) })),
                            ]))
                    })
            }
            if marks.isEmpty { finish(.success([])) } else { channels.post(.stored(nil, finish)) }
        }
    }
}
