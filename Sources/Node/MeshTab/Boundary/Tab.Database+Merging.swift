import MeshCore
import MeshPortable

/// Taking over what another tab of the profile has stored, or an export.
extension Tab.Database {
    /// Returns the records that add the channels and the shared state of another database to this one.
    ///
    /// Its replicas of the DHT, the vault and Raft stay behind, because a copy would count twice in a majority.
    func records(merging other: Self, into id: NodeID, at now: Instant) -> [Tab.Record] {
        var records: [Tab.Record] = Services.records(merging: other.stable.services, into: stable.services).map {
            .service($0)
        }
        for (name, theirs) in other.stable.channels.channels {
            let own = stable.channels.channels[name] ?? Channel.Stable()
            let creator = ClosedChannelName(qualified: name).map { Channel.Identity($0.creator) }
            var merge = ChannelMerge(theirs, into: own, of: id, creator: creator, at: now)
            merge.run()
            for record in merge.records { records.append(.channel(.init(channel: name, record: record))) }
        }
        return records
    }
}

/// Passes one replica's batches to another by the channel's own protocol, without a network.
///
/// Their signatures were verified before they were stored. In a closed channel, both sides act as its creator and know
/// all changes of roles, so exactly the batches pass that a member would accept. Neither side gets anything signed.
private struct ChannelMerge {
    private var receiver: Channel.Node
    private var sender: Channel.Node
    private let id: NodeID
    private let now: Instant
    /// What the receiver has stored.
    private(set) var records: [Channel.Stable.Record] = []

    init(
        _ source: Channel.Stable, into target: Channel.Stable, of id: NodeID, creator: Channel.Identity?,
        at now: Instant
    ) {
        func node(_ id: NodeID, _ stable: Channel.Stable, knowing other: Channel.Stable) -> Channel.Node {
            var node =
                creator.map { Channel.Node($0, creator: $0, settings: .init(), random: Random(seed: 0)) }
                ?? Channel.Node(id: id, members: [], isOpen: true, settings: .init(), random: Random(seed: 0))
            var stable = stable
            for record in stable.missingRoles(of: other) { stable.apply(record) }
            node.restore(stable)
            return node
        }
        receiver = node(id, target, knowing: source)
        sender = node(NodeID(id.rawValue ^ 1), source, knowing: target)
        (records, self.id, self.now) = (target.missingRoles(of: source), id, now)
    }

    mutating func run() {
        // A start withdraws the edits of former writers. A tab that was removed itself keeps its copy as it was.
        if let roles = receiver.roster?.entries, !roles.contains(where: { $0.member.id == id && $0.role == .outsider })
        {
            deliver(.restarted)
        }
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
        deliver(.receive(sender.enclosed(.push(items)), from: sender.id))
    }

    private mutating func deliver(_ first: Input<Channel.Node>) {
        var inputs = [first]
        while let input = inputs.popLast() {
            for effect in Tab.effects(of: &receiver, input, at: now) {
                switch effect {
                case .persist(let record, _): records.append(record)
                case .output(.judge(let ticket, let claims)):
                    inputs.append(.command(.judged(ticket: ticket, claims.map { _ in true })))
                case .send(let message, _):
                    guard message.isRecall else { continue }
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

extension Channel.Stable {
    /// Returns the records of the changes of roles that another replica has, and that are news to this one.
    fileprivate func missingRoles(of other: Self) -> [Record] {
        let known = membershipChanges
        return other.membershipChanges.filter { change in
            !known.contains { $0.member.id == change.member.id && $0.role == change.role && $0.number >= change.number }
        }.map { .membership($0) }
    }
}

extension Channel.Message {
    fileprivate var isRecall: Bool {
        switch self {
        case .recall, .closed(_, .recall): true
        case _: false
        }
    }
}
