package import MeshCore
import MeshRuntime

extension Mesh.Status {
    /// The version of the JSON format, which increases only when a field changes its meaning.
    package static let format = 1

    /// The status as `GET /status` returns it.
    package var json: JSON { json(uptime: nil, build: nil, channels: nil) }

    /// - Parameters:
    ///   - uptime: The time since the node started.
    ///   - build: The build fingerprint of its executable.
    ///   - channels: The resource usage of its channels.
    ///   - diskBytes: The disk space of its log and its channels.
    func json(uptime: Interval?, build: String?, channels: ChannelHost.Usage?, diskBytes: Int? = nil) -> JSON {
        var pairs: [(String, JSON)] = [("id", .node(id)), ("leader", .node(leader))]
        if let raft {
            let isMember = raft.configuration.members.contains { $0.id == id }
            pairs += [
                ("role", .text(isMember ? "\(raft.role)" : "outsider")), ("term", .number(raft.term.rawValue)),
                ("committed", .number(raft.commitIndex.rawValue)), ("applied", .number(raft.appliedIndex.rawValue)),
                ("voters", .list(raft.configuration.voters.map { .node($0) })),
            ]
        }
        if let bft {
            pairs += [
                ("consensus", "bft"), ("role", .text(bft.voters.contains(id) ? "voter" : "outsider")),
                ("term", .number(bft.epoch)), ("view", .number(bft.view)),
                ("committed", .number(bft.appliedIndex.rawValue)), ("applied", .number(bft.appliedIndex.rawValue)),
                ("catchingUp", .flag(bft.isCatchingUp)), ("voters", .list(bft.voters.map { .node($0) })),
            ]
        }
        pairs += [
            ("keys", ["store": .count(keyCounts.store), "state": .count(keyCounts.gossip)]),
            ("peers", .list(peers.map { .node($0) })),
            (
                "members",
                .list(
                    members.map { member in
                        [
                            "id": .node(member.id), "status": .text("\(member.status)"),
                            "address": member.metadata.map { .bytes($0.address) } ?? .null,
                            "region": member.metadata.map { .bytes($0.region) } ?? .null,
                        ]
                    })
            ),
        ]
        if let channels {
            let use: JSON = [
                "count": .count(channels.channelCount), "entries": .count(channels.entryCount),
                "bytes": .count(channels.byteCount),
            ]
            pairs.append(("channels", use))
        }
        if let uptime { pairs.append(("uptime", .count(Int(uptime.nanoseconds / 1_000_000_000)))) }
        if let diskBytes { pairs.append(("diskBytes", .count(diskBytes))) }
        pairs += detailPairs + linkPairs
        pairs.append(("format", .count(Self.format)))
        if let build { pairs.append(("build", .text(build))) }
        return .object(pairs)
    }

    /// The peers as `GET /peers` returns them.
    var peersJSON: JSON {
        let nodes = found.map { contact -> JSON in
            let isTrusted = peerDetails.contains { $0.contact?.key == contact.key }
            return ["id": .node(contact.key.id), "contact": .text("\(contact)"), "trusted": .flag(isTrusted)]
        }
        return .object([("peers", .list(peerDetails.map(\.json))), ("found", .list(nodes))] + linkPairs)
    }

    private var detailPairs: [(String, JSON)] {
        let operations: JSON = [
            "pending": .count(operationCounts.pending), "acknowledged": .count(operationCounts.acknowledged),
            "failed": .count(operationCounts.failed),
        ]
        return [
            ("lifecycle", .text(lifecycle.rawValue)), ("healthy", .flag(isHealthy)),
            ("problems", .list(problems.map(\.json))),
            ("incarnation", incarnation.map { .number(UInt64($0.rawValue)) } ?? .null),
            ("clock", clock.map { .text("\($0)") } ?? .null), ("operations", operations),
        ]
    }

    private var linkPairs: [(String, JSON)] {
        var links: JSON = ["limit": linkLimit.map { .count($0) } ?? .null, "canAccept": .flag(canAcceptPeers)]
        for state in Mesh.Peer.Connection.allCases {
            links.add(state.rawValue, .count(peerDetails.count { $0.connection == state }))
        }
        let search: JSON = ["sources": .texts(discovery), "found": .count(found.count)]
        return [("links", links), ("introductions", .flag(allowsIntroductions)), ("discovery", search)]
            + (overlay.map { [("overlay", $0.json)] } ?? [])
    }
}

extension Mesh.Peer {
    fileprivate var json: JSON {
        func text(_ value: (some CustomStringConvertible)?) -> JSON { value.map { .text("\($0)") } ?? .null }
        let address = contact?.address.map { JSON.text("\($0)") } ?? metadata.map { .bytes($0.address) }
        let milliseconds = latency.map { JSON.digits("\(Double($0.nanoseconds / 1_000) / 1_000)") }
        return .object(
            [
                ("id", .node(id)), ("connection", .text(connection.rawValue)), ("status", text(status)),
                ("heartbeat", text(heartbeat)), ("key", text(contact?.key)), ("address", address ?? .null),
                ("region", metadata.map { .bytes($0.region) } ?? .null),
                ("capabilities", .list(metadata?.capabilities.map { .bytes($0) } ?? [])),
                ("latency", milliseconds ?? .null), ("lastSeen", .time(lastSeen)), ("lastSync", .time(lastSync)),
                ("failures", .count(failedAttempts)), ("lastFailure", text(lastFailure)),
                ("lastFailureKind", text(lastFailureKind?.rawValue)),
            ] + (usesWebRTC ? [("transport", .text("webrtc"))] : []))
    }
}
