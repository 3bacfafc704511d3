import MeshCore

typealias HostedChannel = DurableChannel<NativeChannelPlatform>

extension ChannelHost {
    /// A request to the channel thread, and what turns its answer into a reply on that thread.
    struct Request: Sendable {
        typealias Answer = ChannelAnswer<NativeChannelPlatform>
        /// Receives the ID of the first edit if any was applied, even if waiting for acknowledgements then failed, and
        /// the number of other members that have acknowledged the edits.
        typealias AppendCompletion = @Sendable (Channel.EntryID?, Result<Int, MeshError>) -> Void

        let content: ChannelRequest
        var completion: @Sendable (Result<Answer, MeshError>, _ firstEdit: Channel.EntryID?) -> Void = { _, _ in }

        func fail(_ error: MeshError) { completion(.failure(error), nil) }
    }
}

extension ChannelHost.Request {
    /// - Parameter value: Returns `nil` for an answer of another kind than the request has.
    private init<Value>(
        _ content: ChannelRequest, _ reply: @escaping Reply<Value>, _ value: @escaping @Sendable (Answer) -> Value?
    ) {
        self.init(content: content) { result, _ in
            reply(result.flatMap { value($0).map { .success($0) } ?? .failure(.outcomeUnknown) })
        }
    }

    private init<Value>(
        channels content: ChannelRequest, _ reply: @escaping Reply<Value>,
        _ value: @escaping @Sendable ([HostedChannel]) -> Value?
    ) {
        self.init(content, reply) { if case .channels(let all) = $0 { value(all) } else { nil } }
    }

    static func append(
        _ name: Bytes, _ edits: ChannelRequest.Edits, others: Int, deadline: Instant,
        _ completion: @escaping AppendCompletion
    ) -> Self {
        Self(content: .append(name, edits, others: others, deadline: deadline)) { result, firstEdit in
            completion(firstEdit, result.map { if case .count(let count) = $0 { count } else { 0 } })
        }
    }

    static func inspect(_ name: Bytes, _ reply: @escaping Reply<Channel.Node>) -> Self {
        Self(.inspect(name), reply) { if case .machine(let machine) = $0 { machine } else { nil } }
    }

    static func command(_ name: Bytes, _ command: Channel.Command) -> Self { Self(content: .command(name, command)) }

    static func perform(_ name: Bytes, _ action: ChannelHost.Action, _ reply: @escaping Reply<Bool>) -> Self {
        Self(.perform(name, action), reply) { if case .flags(let flags) = $0 { flags.first } else { nil } }
    }

    static func health(_ name: Bytes, _ reply: @escaping Reply<SharedChannel.Health>) -> Self {
        Self(channels: .health(name), reply) { $0.first.map { SharedChannel.Health($0) } }
    }

    static func healthOfAll(_ reply: @escaping Reply<[SharedChannel.Health]>) -> Self {
        Self(channels: .healthOfAll, reply) { $0.map { SharedChannel.Health($0) } }
    }

    static func sync(_ name: Bytes, with peer: NodeID?, _ reply: @escaping Reply<[NodeID]>) -> Self {
        Self(.sync(name, with: peer), reply) { if case .peers(let peers) = $0 { peers } else { nil } }
    }

    static func syncAll(with peer: NodeID?, _ reply: @escaping Reply<Mesh.ChannelSyncReport>) -> Self {
        Self(.syncAll(with: peer), reply) { answer in
            guard case .summary(let summary) = answer else { return nil }
            return Mesh.ChannelSyncReport(
                channelCount: summary.channelCount, matchedCount: summary.matchedCount, peers: Array(summary.peers),
                problems: summary.problems.sorted())
        }
    }

    static func list(_ reply: @escaping Reply<[Bytes]>) -> Self {
        Self(.list, reply) { if case .names(let names) = $0 { names } else { nil } }
    }

    static func readWarning(_ name: Bytes, _ reply: @escaping Reply<String?>) -> Self {
        Self(.readWarning(name), reply) { answer in
            guard case .warning(let text) = answer else { return .none }
            return .some(text)
        }
    }

    static func stored(_ name: Bytes?, _ reply: @escaping Reply<[StoredChannel]>) -> Self {
        Self(channels: .stored(name, publishes: name == nil), reply) { $0.map { StoredChannel($0) } }
    }

    static func depart(keepers: Set<NodeID>?, _ reply: @escaping Reply<[UnconfirmedChannel]>) -> Self {
        Self(.depart(keepers: keepers.map { SortedSet($0) }), reply) {
            if case .unconfirmed(let channels) = $0 { channels } else { nil }
        }
    }

    static var cancelDeparture: Self { Self(content: .cancelDeparture) }

    static func holdings(_ reply: @escaping Reply<[Holding]>) -> Self {
        Self(.holdings, reply) { answer in
            guard case .holdings(var all) = answer else { return nil }
            for index in all.indices { all[index].label = ChannelData.label(of: all[index].id) }
            return all
        }
    }

    static func confirm(_ holdings: [Holding], of asker: NodeID, _ reply: @escaping Reply<[Bool]>) -> Self {
        Self(.confirm(holdings, of: asker), reply) { if case .flags(let flags) = $0 { flags } else { nil } }
    }

    static func dependencies(_ reply: @escaping Reply<[Obstacle]>) -> Self {
        Self(channels: .stored(nil, publishes: false), reply) { ChannelData.obstacles(of: $0) }
    }

    static func reconcile(_ names: [Bytes], with peer: NodeID) -> Self { Self(content: .reconcile(names, with: peer)) }
}

/// A channel as a backup needs it.
struct StoredChannel: Sendable {
    let name: Bytes
    /// `nil` if the channel has failed or is recovering.
    let machine: Channel.Node?
    /// `nil` as well if the node stores nothing.
    let stable: Channel.Stable?
    /// The nodes that may learn anything about a closed channel; `nil` if it is open.
    let readers: Set<NodeID>?
    /// Why the node cannot take data that a peer has.
    let syncProblem: String?
    let hasOnlyCopyOfWithdrawnEdits: Bool
}

extension StoredChannel {
    fileprivate init(_ channel: HostedChannel) {
        let isHealthy = channel.condition == .healthy
        self.init(
            name: channel.name, machine: isHealthy ? channel.machine : nil, stable: isHealthy ? channel.stable : nil,
            readers: channel.backupReaders.map { Set($0) }, syncProblem: isHealthy ? channel.syncProblem : nil,
            hasOnlyCopyOfWithdrawnEdits: channel.hasOnlyCopyOfWithdrawnEdits)
    }
}
