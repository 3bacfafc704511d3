import MeshCore
import MeshHTTP

/// The routes for the members of closed channels, and the parameter that names a channel's creator.
extension ControlHandler {
    static let closedChannelRoutes: [Route] = [
        Route("GET /channels?closed") { handler, _ in
            handler.respond {
                let all = try await handler.mesh.channelHealth
                return .list(all.compactMap { health in health.closedJSON(on: handler.mesh) })
            }
        },
        read("GET /channels/CHANNEL?roster") { channel, _ in
            let members: [JSON] = try await channel.members.map {
                [
                    "node": .node($0.key.id), "key": .text("\($0.key)"), "role": .text("\($0.role)"),
                    "isCreator": .flag($0.key == channel.creator), "online": .flag($0.isOnline),
                ]
            }
            return .list(members)
        },
        route("POST /channels/CHANNEL?add=&role=") { channel, request in
            guard let role = [Channel.Role.reader, .writer].first(where: { "\($0)" == request.text("role") }) else {
                throw RequestError("\"role\" must be reader or writer")
            }
            return ["changed": .flag(try await channel.add(request.publicKey("add"), as: role))]
        },
        route("POST /channels/CHANNEL?remove=") { channel, request in
            ["changed": .flag(try await channel.remove(request.publicKey("remove")))]
        },
    ]

    /// Lets a route for one channel take `creator=KEY` or `creator=self`, which selects a closed channel.
    static func acceptingCreator(_ route: Route) -> Route {
        guard route.path.hasPrefix("/channels/CHANNEL") else { return route }
        return route.accepting("creator=") { handler, request in
            let own = handler.mesh.channels.signer.identity?.publicKey
            guard let creator = request.text("creator") == "self" ? own : try request.publicKey("creator") else {
                throw MeshError.noKeyForClosedChannels
            }
            request.path[1] = ClosedChannelName(Bytes(request.path[1]), creator: creator).qualified.storage
        }
    }
}

extension SharedChannel.Health {
    fileprivate func closedJSON(on mesh: Mesh) -> JSON? {
        guard let closed = ClosedChannelName(qualified: name) else { return nil }
        return [
            "name": .bytes(name), "shortName": .bytes(closed.shortName), "creator": .text("\(closed.creator)"),
            "creatorNode": .node(closed.creator.id),
            "isCreator": .flag(closed.creator == mesh.channels.signer.identity?.publicKey), "role": .text("\(role)"),
        ]
    }
}

extension HTTPRequest {
    fileprivate func publicKey(_ name: String) throws -> PublicKey {
        guard let contact = try? Contact(text(name) ?? "") else {
            throw RequestError("\"\(name)\" is not a whole public key, as \"mesh keys\" prints it")
        }
        return contact.key
    }
}
