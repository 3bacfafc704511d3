import MeshCore
import MeshHTTP
import MeshRuntime

/// The routes for the members of closed channels, and the paths that name a channel with its creator.
extension ControlHandler {
    static let closedChannelRoutes: [Route] = [
        Route("GET /closed-channels") { handler, _ in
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
        route("POST /channels/CHANNEL?create") { channel, _ in
            let isNew = try await channel.create()
            let former = isNew ? try await channel.inspect { $0.roster?.entries.map(\.member.id) ?? [] } : []
            return ["created": .flag(isNew), "formerMembers": .list(former.map { .node($0) })]
        },
        Route("POST /channels/CHANNEL?add=&role=", options: ["number=", "signature="]) { handler, request in
            guard let role = [Channel.Role.reader, .writer].first(where: { "\($0)" == request.text("role") }) else {
                throw RequestError("\"role\" must be reader or writer")
            }
            let key = try publicKey(request.text("add"), of: "\"add\"")
            let signed: (number: UInt64, signature: Bytes)? = try signature(in: request)
            handler.respond {
                let channel: SharedChannel = handler.mesh.channel(Bytes(request.path[1]))
                let (isChanged, isBehind) =
                    if let signed {
                        (
                            try await channel.add(key, as: role, number: signed.number, signature: signed.signature),
                            false
                        )
                    } else {
                        try await assign(role, to: key, in: channel)
                    }
                let peer = try? await handler.mesh.status.peerDetails.first { $0.contact?.key == key }
                let isSupported = peer?.supportsClosedChannels.map { JSON.flag($0) }
                return ["changed": .flag(isChanged), "supported": isSupported ?? .null, "incomplete": .flag(isBehind)]
            }
        },
        route("POST /channels/CHANNEL?remove=") { channel, request in
            let key = try publicKey(request.text("remove"), of: "\"remove\"")
            let (isChanged, isBehind) = try await assign(.outsider, to: key, in: channel)
            return ["changed": .flag(isChanged), "incomplete": .flag(isBehind)]
        },
    ]

    private static func signature(in request: HTTPRequest) throws -> (number: UInt64, signature: Bytes)? {
        guard request.has("number") || request.has("signature") else { return nil }
        guard let number = request.text("number").flatMap({ Int64($0) }).flatMap({ UInt64(exactly: $0) }),
            let signature = request.text("signature").flatMap({ Bytes(hexadecimalDigits: $0) }), signature.count == 64
        else { throw RequestError("a signed change needs a \"number\", and a \"signature\" of 128 hexadecimal digits") }
        return (number, signature)
    }

    /// Changes a role, and returns whether it was another, and whether that may cost edits which this node lacks.
    private static func assign(_ role: Channel.Role, to key: PublicKey, in channel: SharedChannel) async throws
        -> (isChanged: Bool, isBehind: Bool)
    {
        // The members replace their marks when they learn of the change.
        let marks = channel.host.memberships.marks(in: channel.name)
        let isChanged = try await channel.add(key, as: role)
        guard isChanged, role != .writer else { return (isChanged, false) }
        let isBehind = try? await channel.inspect { machine in
            let writers = (machine.roster?.entries ?? []).filter { $0.role == .writer }.map(\.member.id)
            let missing = (marks[key.id]?.heads ?? []).filter { !machine.contains(reference: $0) }
            // Any head may imply the member's own batches. A reader still relays those that a writer has built on.
            return missing.contains { role == .outsider || !writers.contains($0.author) }
                || marks.values.contains { $0.hasBatches(of: key.id, missingFrom: machine) }
        }
        return (true, isBehind == true)
    }

    /// Adds for each route of `/channels/CHANNEL` the same one for `/closed-channels/CREATOR/CHANNEL`.
    ///
    /// The creator is not a parameter, because a released node would ignore that and use the open channel.
    static func addingClosedPaths(to routes: [Route]) -> [Route] {
        let aliases = routes.filter { $0.path.hasPrefix("/channels/CHANNEL") }.map { route in
            route.aliased(as: "/closed-channels/CREATOR" + route.path.dropFirst("/channels".count)) {
                let text = String(decoding: $1.path[1], as: UTF8.self)
                let own = $0.mesh.channels.identity?.publicKey
                guard let creator = text == "self" ? own : try publicKey(text, of: "the creator") else {
                    throw MeshError.noKeyForClosedChannels
                }
                let name = ClosedChannelName(Bytes($1.path[2]), creator: creator).qualified
                $1.path = [Array("channels".utf8), name.storage] + $1.path.dropFirst(3)
            }
        }
        return routes + aliases
    }

    /// Refuses to join an open channel in place of a closed one, unless the request says that it means the open one.
    static func checkJoin(of channel: SharedChannel, isOpen: Bool) async throws {
        guard channel.creator == nil else {
            if isOpen { throw RequestError("\"open\" does not apply to a closed channel") }
            return
        }
        guard !isOpen else { return }
        do { _ = try await channel.health } catch { if case .creatorOmitted = error { throw error } }
        try channel.checkIsNoOthersClosedChannel()
    }

    private static func publicKey(_ text: String?, of subject: String) throws -> PublicKey {
        guard let contact = try? Contact(text ?? "") else {
            throw RequestError("\(subject) is not a whole public key, as \"mesh keys\" prints it")
        }
        return contact.key
    }
}

extension SharedChannel.Health {
    fileprivate func closedJSON(on mesh: Mesh) -> JSON? {
        guard let closed = ClosedChannelName(qualified: name) else { return nil }
        return [
            "name": .bytes(name), "shortName": .bytes(closed.shortName), "creator": .text("\(closed.creator)"),
            "creatorNode": .node(closed.creator.id),
            "isCreator": .flag(closed.creator == mesh.channels.identity?.publicKey), "role": .text("\(role)"),
        ]
    }
}
