import MeshBFT
import MeshCore

/// The latest entries that Byzantine consensus has applied, for the readers of the log.
struct AppliedLog: Sendable {
    /// The memory for entries, 32 MiB; a reader that needs older ones gets a snapshot.
    private static let byteLimit: Int = 32 << 20

    private struct Item {
        let applied: BFT.AppliedEntry
        let epoch: UInt64
        let time: Instant?
        let byteCount: Int

        /// The command as Raft's log would hold it; `nil` for a read, an approval, or a command without effect.
        var command: Bytes? {
            if case .refused = applied.result { return nil }
            switch applied.entry {
            case .request(let request): return request.operation.isWrite ? request.command : nil
            // The store has not applied it, so a replica that follows the log must not see it.
            case .opaque(let bytes): return KeyValueStore.Request(command: bytes) == nil ? bytes : nil
            case .approval: return nil
            }
        }
    }

    private var items: Ring<Item> = Ring()
    private var byteCount: Int = 0
    /// The index before the first entry.
    private(set) var base: UInt64 = 0

    var lastIndex: UInt64 { base + UInt64(items.count) }

    /// Discards all entries if a snapshot has taken the node past them.
    mutating func skip(to index: UInt64) {
        if index > lastIndex { (items, byteCount, base) = (Ring(), 0, index) }
    }

    /// Appends the entries of a block, except for those that the service has replayed after a failure.
    mutating func append(_ entries: [BFT.AppliedEntry], epoch: UInt64, at time: Instant?) {
        for applied in entries where applied.index > lastIndex {
            skip(to: applied.index - 1)
            let item = Item(applied: applied, epoch: epoch, time: time, byteCount: applied.entry.byteCount + 256)
            items.append(item)
            byteCount += item.byteCount
        }
        while byteCount > Self.byteLimit, let oldest = items.popFirst() {
            (byteCount, base) = (byteCount - oldest.byteCount, base + 1)
        }
    }

    /// Returns up to `limit` entries after an index, or the newest ones; fewer once their commands exceed 1 MiB.
    func entries(after position: UInt64?, limit: Int) -> [Mesh.LogEntry] {
        var index = max(position ?? lastIndex - min(lastIndex, UInt64(max(limit, 0))), base)
        var (entries, total): ([Mesh.LogEntry], Int) = ([], 0)
        while index < lastIndex, entries.count < limit, total < 1 << 20 {
            let item = items[Int(index - base)]
            (index, total) = (index + 1, total + item.byteCount - 256)
            entries.append(
                Mesh.LogEntry(
                    term: Raft.Term(item.epoch), index: Raft.LogIndex(index),
                    payload: item.command.map { .command($0) } ?? .noOp, timestamp: item.time))
        }
        return entries
    }
}

extension KeyValueStore.Request {
    /// Decodes a command as the store does; `nil` if it is not a request.
    init?(command: Bytes) {
        var reader = WireReader(command)
        guard let request = try? Self(from: &reader), reader.remaining == 0 else { return nil }
        self = request
    }
}
