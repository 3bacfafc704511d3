public import MeshCore

extension Mesh {
    /// Data that several nodes change at once, without a leader, and that ends equal on all of them.
    ///
    /// ```swift
    /// let messages = mesh.channel("project").stream("messages")
    /// try await messages.append("hello", until: .heldBy(1))   // durable here and at another node
    /// for await entry in messages.entries { print(entry.author, entry.value) }
    /// ```
    ///
    /// Every node of the mesh may join. It does so with its first call, keeps the channel in its folder, and continues
    /// after a restart by itself.
    public func channel(_ name: Bytes) -> SharedChannel { SharedChannel(name: name, host: channels) }

    /// The names of the channels that this node has joined, ascending.
    public var channelNames: [Bytes] {
        get async throws(MeshError) { try await Self.answer { [channels] reply in channels.post(.list(reply)) } }
    }
}

/// A channel that this node takes part in; see ``Mesh/channel(_:)``.
public struct SharedChannel: Sendable {
    public let name: Bytes
    let host: ChannelHost

    /// Where edits must be durable before a call returns.
    public enum Holding: Hashable, Sendable {
        /// At this node.
        case here
        /// At this node and this number of others.
        case heldBy(Int)

        var others: Int {
            switch self {
            case .here: 0
            case .heldBy(let count): max(0, count)
            }
        }
    }

    /// A part of the channel with contents of its own; it exists from its first edit on.
    public func stream(_ name: Bytes) -> SharedStream { SharedStream(channel: self, name: name) }

    /// The names of all streams, ascending.
    public var streams: [Bytes] { get async throws(MeshError) { try await look { $0.streams } } }

    /// Edits streams, all at once or not at all.
    ///
    /// - Returns: The number of other nodes that hold the edits for certain.
    /// - Throws: ``MeshError/outcomeUnknown`` if too few others hold them in time; the edits are made nevertheless.
    @discardableResult
    public func edit(_ wishes: [Channel.Wish], until holding: Holding = .here) async throws(MeshError) -> Int {
        try await edit(until: holding) { _ in wishes }
    }

    /// Edits streams in terms of what they have at that moment.
    @discardableResult
    func edit(
        until holding: Holding, _ wishes: @escaping @Sendable (Channel.Node) -> [Channel.Wish]
    ) async throws(MeshError) -> Int {
        let deadline = SystemClock.now.elapsed + host.configuration.patience
        return try await Mesh.answer { [name, host] reply in
            let order = ChannelOrder(wishes: wishes, others: holding.others, deadline: deadline, reply: reply)
            host.post(.append(name, order))
        }
    }

    /// Joins the channel, and gives a node that is new to it two seconds to get what another member has.
    func join() async throws(MeshError) {
        let joined: [Bytes] = try await Mesh.answer { [host] reply in host.post(.list(reply)) }
        guard !joined.contains(name) else { return }
        for _ in 0..<40 {
            if try await look({ $0.lastAgreement != nil }) { return }
            try? await Task.sleep(for: .milliseconds(50))
        }
    }

    /// Reads the channel between two of its steps.
    func look<Value: Sendable>(_ body: @escaping @Sendable (Channel.Node) -> Value) async throws(MeshError) -> Value {
        try await Mesh.answer { [name, host] reply in host.post(.inspect(name) { reply($0.map(body)) }) }
    }
}
