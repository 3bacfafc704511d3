import MeshCore

// Turns the state of a node into items. They share their bytes with that state, or are encoded on demand.
extension BackupItem {
    /// Receives the next item.
    typealias Sink = (BackupItem) async throws -> Void

    /// The first item, with the nodes that a restored cluster must keep out.
    ///
    /// Trusted nodes outside the Raft group belong to other clusters, so their keys are not listed.
    static func origin(of node: MeshNode, at time: Instant, _ trust: Trust?, _ contacts: [Contact]) -> BackupItem {
        let known = ((trust?.contacts ?? []) + contacts).map(\.key)
        let members = Set((node.raft?.configuration.members.map(\.id) ?? known.map(\.id)) + [node.id])
        let keys = Set(known.filter { members.contains($0.id) } + (trust.map { [$0.own] + $0.revoked } ?? []))
        return .origin(
            time: time, node: node.id, members: members.union(keys.map(\.id)).sorted(),
            keys: keys.sorted { $0.id < $1.id })
    }

    /// Throws if a node does not store the commands of its log.
    static func checkIsNoWitness(_ node: MeshNode) throws(BackupError) {
        guard node.raft?.configuration.duties(of: node.id).contains(.witness) == true else { return }
        throw BackupError("\(node.id) is a witness and has no data; back up another node")
    }

    /// Emits the replicated state up to an index.
    ///
    /// If `store` reflects that index and all commands were meant for it, only its current content is emitted.
    /// Otherwise a custom state machine needs the last snapshot and every later command.
    static func emitLog(_ raft: Raft.Node, upTo last: Raft.LogIndex, _ store: KeyValueStore?, to sink: Sink)
        async throws
    {
        let entries = (raft.log.snapshotIndex.rawValue..<last.rawValue).lazy.compactMap {
            raft.log.entry(at: Raft.LogIndex($0 + 1))
        }
        if let store, last > .zero, let term = raft.log.term(at: last), entries.allSatisfy(isForStore),
            store.snapshotByteCount <= Raft.Settings.snapshotSizeLimit
        {
            return try await emitStore(store, at: last, term, to: sink)
        }
        try await sink(.snapshot(raft.log.snapshotIndex, raft.log.snapshotTerm))
        let state = raft.snapshotState
        for start in stride(from: 0, to: state.count, by: BackupFormat.blockBytes) {
            try await sink(.state(state.part(start..<min(start + BackupFormat.blockBytes, state.count))))
        }
        for entry in entries {
            switch entry.payload {
            case .command(let command): try await sink(.entry(entry.term, command: command))
            case .noOp, .configuration: try await sink(.entry(entry.term, command: nil))
            case .elided: throw BackupError("\(raft.id) was a witness and lacks commands; back up another node")
            }
        }
    }

    /// Emits a store as a snapshot without later commands.
    static func emitStore(_ store: KeyValueStore, at index: Raft.LogIndex, _ term: Raft.Term, to sink: Sink)
        async throws
    {
        try await sink(.snapshot(index, term))
        var position: Int? = 0
        while position != nil {
            try await sink(.state(store.snapshotPart(at: &position, byteLimit: BackupFormat.blockBytes)))
        }
    }

    private static func isForStore(_ entry: Raft.Entry) -> Bool {
        guard case .command(let command) = entry.payload else { return true }
        var reader = WireReader(command)
        return (try? KeyValueStore.Request(from: &reader)) != nil && reader.remaining == 0
    }

    /// The gap for a large gossip value of which some chunks are missing.
    static func gap(incomplete key: Bytes) -> BackupItem {
        .gap("the large gossip value \(key) has arrived only in part, and cannot be read after a restore")
    }

    /// The omission of the withdrawn edits that a node keeps; `name` is `nil` if the backup may not reveal it.
    static func omission(withdrawnEditsOf node: NodeID, in name: Bytes?) -> BackupItem {
        let channel = name.flatMap { ClosedChannelName(qualified: $0) }.map { "the \($0)" } ?? "a closed channel"
        return .omission("\(node) may have the only copy of its withdrawn edits in \(channel); \(withdrawalRemedy)")
    }

    /// The omission of the copy that a node keeps of a closed channel from which it was removed.
    static func omission(removedCopyOf name: Bytes, on node: NodeID) -> BackupItem {
        let channel = ClosedChannelName(qualified: name)?.description ?? "channel \(name)"
        return .omission(
            "\(node) was removed from the \(channel); back that up through one of its members, which may lack the "
                + "latest edits of \(node); \(withdrawalRemedy)")
    }

    private static let withdrawalRemedy: String =
        "keep its folder: they return only if the creator makes it a writer again while it is in the cluster"

    /// The items of one channel.
    static func items(of name: Bytes, _ machine: Channel.Node, _ stable: Channel.Stable) -> [BackupItem] {
        let entryCount = machine.streams.reduce(0) { $0 + (machine.content(of: $1)?.log.entries.count ?? 0) }
        return [.channel(name)] + stable.records.map { .channelRecord($0) } + [.channelEnd(entryCount: entryCount)]
    }
}
