import MeshCore
import MeshPortable

/// Taking over what another tab of the profile has stored, or an export.
extension Tab.Database {
    /// Returns the records that add the open channels and the shared state of another database to this one.
    ///
    /// Closed channels, the vault and Raft belong to the other tab's key, and stay behind.
    func records(merging other: Self, into id: NodeID, at now: Instant) -> [Tab.Record] {
        var records: [Tab.Record] = Services.records(merging: other.stable.services, into: stable.services).map {
            .service($0)
        }
        for (name, theirs) in other.stable.channels.channels where name.count <= Channel.Address.nameLimit {
            var merge = ChannelMerge(theirs, into: stable.channels.channels[name] ?? Channel.Stable(), of: id, at: now)
            merge.run()
            for record in merge.records { records.append(.channel(.init(channel: name, record: record))) }
        }
        return records
    }
}

/// Passes one replica's batches to another by the channel's own protocol, without a network.
///
/// Their signatures were verified before they were stored.
private struct ChannelMerge {
    private var receiver: Channel.Node
    private var sender: Channel.Node
    private let now: Instant
    /// What the receiver has stored.
    private(set) var records: [Channel.Stable.Record] = []

    init(_ source: Channel.Stable, into target: Channel.Stable, of id: NodeID, at now: Instant) {
        func node(_ id: NodeID, _ stable: Channel.Stable) -> Channel.Node {
            var node = Channel.Node(id: id, members: [], isOpen: true, settings: .init(), random: Random(seed: 0))
            node.restore(stable)
            return node
        }
        (receiver, sender, self.now) = (node(id, target), node(NodeID(id.rawValue ^ 1), source), now)
    }

    mutating func run() {
        var (compacted, batches) = ([Channel.SyncItem](), [Channel.SyncItem]())
        for item in sender.items(.max, from: 0) {
            if case .forgotten = item.kind { compacted.append(item) }
            if case .batch = item.kind { batches.append(item) }
        }
        // The placeholder of a compacted batch makes the receiver fetch the snapshot.
        push(compacted)
        // Only so many batches can wait for their dependencies, and the others are dropped.
        var count = -1
        while count < receiver.batchCount {
            count = receiver.batchCount
            push(batches)
        }
    }

    private mutating func push(_ items: [Channel.SyncItem]) {
        var inputs: [Input<Channel.Node>] = [.receive(.push(items), from: sender.id)]
        while let input = inputs.popLast() {
            for effect in Tab.effects(of: &receiver, input, at: now) {
                switch effect {
                case .persist(let record, _): records.append(record)
                case .output(.judge(let ticket, let claims)):
                    inputs.append(.command(.judged(ticket: ticket, claims.map { _ in true })))
                case .send(let message, _):
                    guard case .recall = message else { continue }
                    for case .send(let part, _) in Tab.effects(
                        of: &sender, .receive(message, from: receiver.id), at: now)
                    {
                        inputs.append(.receive(part, from: sender.id))
                    }
                case _: break
                }
            }
        }
    }
}
