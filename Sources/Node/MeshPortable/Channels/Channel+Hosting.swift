package import MeshCore

// What every host needs to know about a channel's machine and its messages.

extension Channel.Address {
    /// The maximum size of a qualified name, 129 bytes.
    package static var qualifiedLimit: Int { 2 * Channel.Identity.keyByteCount + 1 + nameLimit }
}

extension Channel.Node {
    /// Creates the machine of an open or a closed channel, without data.
    ///
    /// - Parameters:
    ///   - creator: `nil` for an open channel.
    ///   - key: The node's key. A closed channel gives a node without one no role.
    package init(
        hostingChannelOf creator: Channel.Identity?, on id: NodeID, key: [UInt8]?, settings: Channel.Settings,
        random: Random
    ) {
        let bytes = Bytes(key ?? [UInt8](repeating: 0, count: Channel.Identity.keyByteCount))
        if let creator, let identity = Channel.Identity(id: id, key: bytes) {
            self.init(identity, creator: creator, settings: settings, random: random)
        } else {
            self.init(id: id, members: [], isOpen: true, settings: settings, random: random)
        }
    }

    /// Whether the creator of a closed channel is known to have removed a node.
    package func hasRemoved(_ node: NodeID) -> Bool {
        roster?.entries.contains { $0.member.id == node && $0.role == .outsider } ?? false
    }

    /// The number of the checkpoint; 0 without one.
    package var checkpointNumber: UInt64 { checkpoint?.number ?? 0 }

    /// The names of the streams, without the unnamed one that batches without edits leave behind.
    package var editedStreams: [Bytes] { streams.filter { !$0.isEmpty || !storedContent(of: $0).isEmpty } }

    /// The total number of log entries in all streams.
    package var entryCount: Int { streams.reduce(0) { $0 + (content(of: $1)?.log.entries.count ?? 0) } }

    /// The message that makes a member send its roster, or the notice of this node's removal, if the rosters differ.
    package var rosterRequest: Channel.Message? { roster.map { .roster($0.hash, []) } }
}

extension Channel.Command {
    /// The presence of a member whose application has announced none.
    package static var defaultPresence: Channel.Command { .appear(status: "", capabilities: []) }
}

extension Channel.Message {
    /// Whether the sender takes a node for a member of a closed channel, so that the node should open it.
    package func invites(_ node: NodeID) -> Bool {
        switch self {
        case .closed: true
        case .roster(_, let changes): !changes.isEmpty && changes.first { $0.member.id == node }?.role != .outsider
        case _: false
        }
    }
}
