import MeshCore

/// The empty batches with which the creator of a closed channel has last sealed it, until a member acknowledges them.
///
/// They hold no edit, and the creator writes them of its own accord, also while no member is running. Its records of
/// its progress therefore leave them out: after a loss it would wait for batches that nobody has or needs.
struct UnsharedSeal {
    /// The latest of these batches.
    let batch: Channel.BatchReference
    /// The heads of the replica without them.
    let heads: [Channel.BatchReference]
    /// The creator's latest batch before them.
    let latestOwn: Channel.BatchReference

    /// Returns the seal of a machine that has just started, given what the node had recorded of its progress.
    static func find(
        in machine: Channel.Node, _ storage: ChannelStorage, heads: [Channel.BatchReference],
        latestOwn: Channel.BatchReference?
    ) -> UnsharedSeal? {
        let batch = machine.latestOwnBatch
        guard let latestOwn, latestOwn != batch,
            storage.batches.first(where: { $0.hash == batch.hash })?.hasEdits == false
        else { return nil }
        return UnsharedSeal(batch: batch, heads: heads, latestOwn: latestOwn)
    }

    /// Whether a replica still ends with the seal, and no other member is known to have it.
    func applies(to machine: Channel.Node) -> Bool {
        guard machine.latestOwnBatch == batch, machine.heads.contains(batch) else { return false }
        let count = machine.latestOperations.first { $0.author == machine.id }?.number ?? 0
        return machine.acknowledgedOperationCount < count
    }

    /// Returns the heads of a replica without the seal.
    func removed(from all: [Channel.BatchReference]) -> [Channel.BatchReference] {
        let others = all.filter { $0 != batch }
        // A later batch implies the earlier ones of its author.
        return others + heads.filter { head in !others.contains { $0.author == head.author } }
    }
}

extension Channel.Batch {
    var hasEdits: Bool {
        operations.contains { if case .pass = $0.change { false } else { true } }
    }
}

extension Channel.Stable.Record {
    /// The batch that the record stores, if any.
    var batch: Channel.Batch? {
        if case .keep(let item) = self, case .batch(let batch) = item.kind { batch } else { nil }
    }
}
