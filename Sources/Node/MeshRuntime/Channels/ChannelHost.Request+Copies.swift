import MeshCore

// The requests that sync, count and save channels.
extension ChannelHost.Request {
    static func sync(_ name: Bytes, with peer: NodeID?, _ reply: @escaping Reply<[NodeID]>) -> Self {
        Self(.sync(name, with: peer), reply) { if case .peers(let peers) = $0 { peers } else { nil } }
    }

    static func syncAll(with peer: NodeID?, _ reply: @escaping Reply<Mesh.ChannelSyncReport>) -> Self {
        Self(.syncAll(with: peer), reply) { answer in
            guard case .summary(let summary) = answer else { return nil }
            var report: Mesh.ChannelSyncReport = Mesh.ChannelSyncReport()
            (report.channelCount, report.matchedCount) = (summary.channelCount, summary.matchedCount)
            (report.peers, report.problems) = (Array(summary.peers), summary.problems.sorted())
            return report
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

    static func expects(_ names: [Bytes], from peer: NodeID, _ reply: @escaping Reply<[Bool]>) -> Self {
        Self(.expects(names, from: peer), reply) { if case .flags(let flags) = $0 { flags } else { nil } }
    }

    static func dependencies(_ reply: @escaping Reply<[Obstacle]>) -> Self {
        Self(channels: .stored(nil, publishes: false), reply) { ChannelData.obstacles(of: $0) }
    }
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
