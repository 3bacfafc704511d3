public import MeshCore

extension Mesh {
    /// Returns a channel: a set of CRDTs that several nodes edit concurrently, without a leader, and that converge.
    ///
    /// ```swift
    /// let messages = mesh.channel("project").stream("messages")
    /// try await messages.append("hello", until: .heldBy(1))   // durable here and at another node
    /// for await entry in messages.entries { print(entry.author, entry.value) }
    /// ```
    ///
    /// Any node of the mesh may join a channel, and does so by editing it or by reading one that a peer has. The node
    /// stores the channel in its directory and rejoins it automatically after a restart.
    ///
    /// A name of up to 64 bytes always means an open channel; see ``channel(_:createdBy:)`` for the other kind. If this
    /// node knows a closed channel with the same short name, call ``SharedChannel/join()`` before using the open one.
    public func channel(_ name: Bytes) -> SharedChannel { SharedChannel(name: name, host: channels) }

    /// The names of the channels that this node has joined, in ascending order.
    public var channelNames: [Bytes] {
        get async throws(MeshError) { try await Self.awaitReply { [channels] reply in channels.post(.list(reply)) } }
    }
}

/// A handle to a channel, which is a set of replicated CRDTs; see ``Mesh/channel(_:)``.
public struct SharedChannel: Sendable {
    /// The name; that of a closed channel starts with its creator's key in hexadecimal and a slash.
    public let name: Bytes
    package let host: ChannelHost

    /// Where edits must be durable before a call returns.
    public enum Durability: Hashable, Sendable {
        /// On this node.
        case here
        /// On this node and on the given number of other nodes.
        case heldBy(Int)

        var others: Int {
            switch self {
            case .here: 0
            case .heldBy(let count): max(0, count)
            }
        }
    }

    /// Returns a stream, which is a named group of CRDTs that is created by its first edit.
    public func stream(_ name: Bytes) -> SharedStream { SharedStream(channel: self, name: name) }

    /// The names of all streams, in ascending order.
    public var streams: [Bytes] { get async throws(MeshError) { try await inspect { $0.editedStreams } } }

    /// Edits streams atomically.
    ///
    /// - Returns: The number of other nodes that have acknowledged the edits.
    /// - Throws: ``MeshError/outcomeUnknown`` if too few nodes acknowledge the edits in time; the edits are still
    ///   applied.
    @discardableResult
    public func edit(_ editRequests: [Channel.EditRequest], until durability: Durability = .here)
        async throws(MeshError) -> Int
    {
        try await submit(.fixed(editRequests), until: durability).count
    }

    /// Returns the ID of the first edit, if there is one, and the number of acknowledgements.
    @discardableResult
    package func submit(_ edits: ChannelRequest.Edits, until durability: Durability)
        async throws(MeshError) -> (id: Channel.EntryID?, count: Int)
    {
        try await Mesh.awaitReply { reply in
            submit(edits, until: durability) { id, result in reply(result.map { (id, $0) }) }
        }
    }

    /// Edits streams without a task; `completion` runs on the channel thread.
    package func submit(
        _ edits: ChannelRequest.Edits, until durability: Durability,
        completion: @escaping ChannelHost.Request.AppendCompletion
    ) {
        let deadline = SystemClock.now.elapsed + host.configuration.operationTimeout
        let request: ChannelHost.Request = .append(
            name, edits, others: durability.others, deadline: deadline, completion)
        if let admitted = host.configuration.space.admit(request) { host.post(admitted) }
    }

    /// Asks the online members which edits they have stored, and waits up to a second for their answers.
    package func poll() async throws(MeshError) { try await perform(.poll) }

    /// Waits up to two seconds for the contents of a peer, if this node is new to the channel.
    package func catchUp() async throws(MeshError) { try await perform(.catchUp) }

    @discardableResult
    package func perform(_ action: ChannelHost.Action) async throws(MeshError) -> Bool {
        try await Mesh.awaitReply { [name, host] reply in host.post(.perform(name, action, reply)) }
    }

    /// Reads the channel between two steps of its state machine.
    package func inspect<Value: Sendable>(_ body: @escaping @Sendable (Channel.Node) -> Value) async throws(MeshError)
        -> Value
    {
        try await Mesh.awaitReply { [name, host] reply in host.post(.inspect(name) { reply($0.map(body)) }) }
    }
}
