package import MeshCore

extension BFT {
    /// The latest entries that a node has applied, for the readers of the log.
    package struct AppliedLog: Sendable {
        /// The memory for entries, 32 MiB; a reader that needs older ones gets a snapshot.
        private static var byteLimit: Int { 32 << 20 }
        /// The memory of an item beside its entry; an estimate.
        private static var overhead: Int { 256 }

        package struct Item: Sendable {
            package let applied: AppliedEntry
            package let epoch: UInt64
            package let time: Instant?
            let byteCount: Int

            /// The command as Raft's log would hold it; `nil` for a read, an approval, or a command without effect.
            package var command: Bytes? {
                if case .refused = applied.result { return nil }
                switch applied.entry {
                case .request(let request): return request.operation.isWrite ? request.command : nil
                // The store has not applied it, so a replica that follows the log must not see it.
                case .opaque(let bytes): return Entry(command: bytes) == applied.entry ? bytes : nil
                case .approval: return nil
                }
            }
        }

        private var items: Ring<Item> = Ring()
        private var byteCount: Int = 0
        /// The index before the first entry.
        package private(set) var base: UInt64 = 0

        var lastIndex: UInt64 { base + UInt64(items.count) }

        /// Discards all entries if a snapshot has taken the node past them, and returns whether it has.
        @discardableResult
        mutating func skip(to index: UInt64) -> Bool {
            guard index > lastIndex else { return false }
            (items, byteCount, base) = (Ring(), 0, index)
            return true
        }

        /// Appends the entries of a block, except for those that the service has replayed after a failure.
        mutating func append(_ entries: [AppliedEntry], epoch: UInt64, at time: Instant?) {
            for applied in entries where applied.index > lastIndex {
                skip(to: applied.index - 1)
                let item = Item(applied: applied, epoch: epoch, time: time, byteCount: applied.entry.byteCount)
                items.append(item)
                byteCount += item.byteCount + Self.overhead
            }
            while byteCount > Self.byteLimit, let oldest = items.popFirst() {
                (byteCount, base) = (byteCount - oldest.byteCount - Self.overhead, base + 1)
            }
        }

        /// Returns up to `limit` entries after an index, or the newest ones; fewer once their commands exceed 1 MiB.
        package func items(after position: UInt64?, limit: Int) -> [Item] {
            var index = max(position ?? lastIndex - min(lastIndex, UInt64(max(limit, 0))), base)
            var (found, total): ([Item], Int) = ([], 0)
            while index < lastIndex, found.count < limit, total < 1 << 20 {
                let item = items[Int(index - base)]
                (index, total) = (index + 1, total + item.byteCount)
                found.append(item)
            }
            return found
        }
    }
}

extension BFT.Entry {
    /// Decodes a command as the store does; one that is no request is opaque.
    package init(command: Bytes) {
        var reader = WireReader(command)
        if let request = try? KeyValueStore.Request(from: &reader), reader.remaining == 0 {
            self = .request(request)
        } else {
            self = .opaque(command)
        }
    }
}
