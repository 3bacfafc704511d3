package import MeshCore

/// The manifest of a gossip value of up to 8 MiB that is split into chunks because it does not fit in one entry.
///
/// Each chunk is stored under its own key, and the manifest under the value's key. They all share one version, so one
/// of two concurrent values wins as a whole. Values alternate between two slots, so other nodes can still read the
/// current value until the new manifest arrives, after its chunks.
package struct ChunkedGossipValue: Equatable {
    /// The maximum size of a chunked value.
    static let byteLimit = KeyValueStore.longValueByteLimit

    /// Distinguishes this value's chunks from those of other values in the same slot.
    let number: UInt64
    /// 0 or 1.
    let slot: UInt8
    let byteCount: Int

    /// The result of reading a key.
    enum ReadResult {
        case value(Bytes?)
        /// Some chunks have not reached this node yet.
        case incomplete
    }

    /// The prefix of all chunk keys and all manifests.
    package static let reservedPrefix: Bytes = "\0mesh piece\0"
    /// The bytes that a chunk's key adds to the value's key: the prefix, the slot and the chunk number.
    private static let keyOverhead = reservedPrefix.count + 3
    /// The size of a chunk's header.
    private static let chunkOverhead = 8

    /// Whether a key belongs to a chunk, and so is hidden from the application.
    package static func isChunkKey(_ key: Bytes) -> Bool {
        !key.isEmpty && key[0] == 0 && key.hasPrefix(reservedPrefix)
    }

    /// The key of a note that nodes keep for each other, which is hidden like a chunk; no chunk has the slot 2.
    package static func key(ofNote name: String) -> Bytes { Bytes(reservedPrefix.storage + [2] + Array(name.utf8)) }

    /// The key of the value that an entry can make incomplete, because it is a manifest or replaces a chunk.
    static func affectedKey(of entry: Gossip.Entry) -> Bytes? {
        guard isChunkKey(entry.key) else { return entry.value.flatMap { Self($0) } == nil ? nil : entry.key }
        guard entry.key.count >= keyOverhead, entry.key[reservedPrefix.count] < 2 else { return nil }
        return entry.key.part(keyOverhead..<entry.key.count)
    }

    /// The number of keys, excluding chunk keys.
    package static func keyCount(_ gossip: borrowing Gossip.Node) -> Int {
        gossip.keyCount - gossip.keyCount(under: reservedPrefix)
    }

    /// Parses a manifest; `nil` for an ordinary value.
    package init?(_ value: Bytes) {
        guard value.count == Self.reservedPrefix.count + 17, value.hasPrefix(Self.reservedPrefix) else { return nil }
        var reader = WireReader(value.part(Self.reservedPrefix.count..<value.count))
        guard let slot = try? reader.byte(), let number = try? reader.fixed64(), let count = try? reader.fixed64(),
            slot < 2, count <= UInt64(Self.byteLimit)
        else { return nil }
        (self.slot, self.number, self.byteCount) = (slot, number, Int(count))
    }

    private init(number: UInt64, slot: UInt8, byteCount: Int) {
        (self.number, self.slot, self.byteCount) = (number, slot, byteCount)
    }

    private var manifest: Bytes {
        var writer = WireWriter()
        writer.block(Self.reservedPrefix)
        writer.byte(slot)
        writer.fixed64(number)
        writer.fixed64(UInt64(byteCount))
        return Bytes(writer.take())
    }

    private static func key(of chunk: Int, _ slot: UInt8, _ key: Bytes) -> Bytes {
        Bytes(reservedPrefix.storage + [slot, UInt8(chunk >> 8), UInt8(chunk & 255)] + key.storage)
    }
}

// MARK: - Writing

extension ChunkedGossipValue {
    /// The assignments that write or delete a value; `nil` if the key neither has nor needs chunks.
    static func assignments(
        _ key: Bytes, _ value: Bytes?, number: UInt64, _ gossip: borrowing Gossip.Node
    ) throws(RequestFailure) -> [Gossip.Assignment]? {
        let current = gossip.value(of: key).flatMap { ChunkedGossipValue($0) }
        let valueLimit = gossip.settings.valueLimit
        // If entries are too small even for chunks, the gossip node rejects the value.
        guard let value, value.count > valueLimit, valueLimit >= 1 << 10 else {
            // The chunks of a replaced value outlive a successor that has expired.
            let stale = staleChunkDeletions(key, 0, from: 0, gossip) + staleChunkDeletions(key, 1, from: 0, gossip)
            return current == nil && stale.isEmpty ? nil : stale + [.init(key, value)]
        }
        guard value.count <= byteLimit else { throw .invalidEntry(.valueTooLong(value.count, limit: byteLimit)) }
        let keyLimit = gossip.settings.keyLimit - keyOverhead
        guard key.count <= keyLimit else { throw .invalidEntry(.keyTooLong(key.count, limit: keyLimit)) }
        let new = ChunkedGossipValue(number: number, slot: 1 - (current?.slot ?? 1), byteCount: value.count)
        var all: [Gossip.Assignment] = []
        var start = 0
        while start < value.count {
            let end = min(start + valueLimit - chunkOverhead, value.count)
            var writer = WireWriter()
            writer.fixed64(new.number)
            writer.block(value.part(start..<end))
            all.append(.init(Self.key(of: all.count, new.slot, key), Bytes(writer.take())))
            start = end
        }
        return all + staleChunkDeletions(key, new.slot, from: all.count, gossip) + [.init(key, new.manifest)]
    }

    /// The assignments that delete the chunks of a slot, starting at chunk `first`.
    private static func staleChunkDeletions(
        _ key: Bytes, _ slot: UInt8, from first: Int, _ gossip: borrowing Gossip.Node
    ) -> [Gossip.Assignment] {
        var all: [Gossip.Assignment] = []
        while true {
            let chunk = Self.key(of: first + all.count, slot, key)
            guard gossip.value(of: chunk) != nil else { return all }
            all.append(.init(chunk, nil))
        }
    }
}

// MARK: - Reading

extension ChunkedGossipValue {
    /// Reads a key, and reassembles its value if it is chunked.
    static func read(_ key: Bytes, _ gossip: borrowing Gossip.Node) -> ReadResult {
        let entry = gossip.value(of: key)
        guard let chunked = entry.flatMap({ ChunkedGossipValue($0) }) else { return .value(entry) }
        var bytes: [UInt8] = []
        bytes.reserveCapacity(chunked.byteCount)
        let isWhole = chunked.forEachChunk(of: key, gossip) { bytes += $0.part(chunkOverhead..<$0.count).slice }
        return isWhole ? .value(Bytes(bytes)) : .incomplete
    }

    /// Whether an entry is a chunk of a value that another has replaced.
    package static func isReplaced(_ entry: Gossip.Entry, _ gossip: borrowing Gossip.Node) -> Bool {
        guard isChunkKey(entry.key), entry.value != nil, let key = affectedKey(of: entry) else { return false }
        return gossip.value(of: key).flatMap { ChunkedGossipValue($0) }?.slot != entry.key[reservedPrefix.count]
    }

    /// Whether a key has a manifest of which chunks are missing; it copies none.
    package static func isIncomplete(_ key: Bytes, _ gossip: borrowing Gossip.Node) -> Bool {
        guard let chunked = gossip.value(of: key).flatMap({ ChunkedGossipValue($0) }) else { return false }
        return !chunked.forEachChunk(of: key, gossip) { _ in }
    }

    /// Visits the chunks up to the first that is missing, and returns whether none is.
    private func forEachChunk(of key: Bytes, _ gossip: borrowing Gossip.Node, _ body: (Bytes) -> Void) -> Bool {
        var (index, count) = (0, 0)
        while count < byteCount {
            guard let chunk = gossip.value(of: Self.key(of: index, slot, key)), chunk.count > Self.chunkOverhead
            else { return false }
            var reader = WireReader(chunk)
            guard (try? reader.fixed64()) == number else { return false }
            body(chunk)
            (index, count) = (index + 1, count + chunk.count - Self.chunkOverhead)
        }
        return true
    }
}
