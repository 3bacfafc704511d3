import MeshCore

/// A record store that can free the space of obsolete records on request.
protocol CompactableStore<Stable>: FileRecordStore, ~Copyable {
    /// The size of the records in its files, including obsolete ones.
    var byteCount: Int64 { get }
    /// That size with the files that wait for their removal or reuse.
    var purgeableByteCount: Int64 { get }
    /// What a snapshot in progress has written; `nil` without one.
    var partialSnapshotBytes: Int64? { get }
    mutating func finishSnapshot() throws(FileError)
    /// Replaces all files by a snapshot; all records must be durable.
    mutating func purge() throws(FileError)
}

extension LogDriver: CompactableStore {}

extension VolatileRecordStore: CompactableStore {
    var byteCount: Int64 { 0 }
    var purgeableByteCount: Int64 { 0 }
    var partialSnapshotBytes: Int64? { nil }
    func finishSnapshot() {}
    func purge() {}
}

extension StableState {
    /// The size of a snapshot, in which each record has a header of 24 bytes.
    ///
    /// - Complexity: O(records).
    var snapshotFileBytes: Int64 {
        let records: [Record] = records
        var writer: WireWriter = WireWriter.counting()
        for record in records { record.encode(into: &writer) }
        return Int64(writer.count + 24 * records.count)
    }
}

extension CompactableStore where Self: ~Copyable {
    /// Purges the log if that is worth it, or else finishes a snapshot, which only further writes would continue.
    mutating func compact(on disk: DiskSpace) throws(FileError) {
        guard let live = stable?.snapshotFileBytes else { return }
        if let written = partialSnapshotBytes {
            if disk.fits(live - written) { try finishSnapshot() }
        } else if disk.justifiesCompaction(gaining: purgeableByteCount - live, writing: live) {
            try purge()
        }
    }
}

extension NodeDriver where Machine == MeshNode, Log: CompactableStore & ~Copyable {
    var snapshotReserve: Int64 {
        let replaced: Int = recordStore.stable?.raft.snapshotState.count ?? 0
        return DiskSpace.snapshotBytes(ofStoreLog: recordStore.byteCount, replaced: Int64(replaced))
    }

    /// Replaces the applied entries by a snapshot of the store, and purges the log, if that is worth it.
    mutating func compact(on disk: DiskSpace, at now: ClockReading) throws(FileError) {
        guard recordStore.partialSnapshotBytes == nil, let index = compactionIndex(on: disk) else {
            return try withRecordStore { log throws(FileError) in try log.compact(on: disk) }
        }
        if index != machine.raft?.log.snapshotIndex, let state = machine.store?.snapshot {
            take(.command(.raft(.compact(upTo: index, state: state))), at: now)
        }
        guard machine.raft?.log.snapshotIndex == index else { return try settle(at: now) }
        // The entries that Raft keeps for slow followers contain the deleted values. They stay in memory only, and
        // Raft's own record of their removal has no effect later.
        withRecordStore { $0.append(.raft(.compact(upTo: index)), Ticket(0)) }
        try settle(at: now)
        try withRecordStore { log throws(FileError) in try log.purge() }
    }

    /// The last entry to drop; `nil` if that gains too little, or does not fit.
    private func compactionIndex(on disk: DiskSpace) -> Raft.LogIndex? {
        guard let raft = machine.raft, var rest = recordStore.stable else { return nil }
        var index: Raft.LogIndex = raft.log.snapshotIndex
        var added: Int64 = 0
        if raft.appliedIndex > index, let size = machine.store?.snapshotByteCount,
            size <= raft.settings.maxSnapshotBytes, let term = raft.log.term(at: raft.appliedIndex)
        {
            index = raft.appliedIndex
            added = Int64(size)
            rest.apply(.raft(.snapshot(index: index, term: term, configuration: raft.configuration, state: Bytes())))
        }
        rest.apply(.raft(.compact(upTo: index)))
        let live: Int64 = rest.snapshotFileBytes + added
        let store: Int64 = Int64(rest.raft.snapshotState.count) + added
        let after: Int64 = live + DiskSpace.snapshotBytes(ofStoreLog: live, replaced: store)
        let gain: Int64 = recordStore.purgeableByteCount + snapshotReserve - after
        return index > .zero && disk.justifiesCompaction(gaining: gain, writing: added + live) ? index : nil
    }
}
