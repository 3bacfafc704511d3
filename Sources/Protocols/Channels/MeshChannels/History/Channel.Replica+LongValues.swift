/// Register values and log entries that are too large for one batch.
///
/// Such a value is split into pieces, which are stored as registers in a separate stream named after a
/// `KeyValueStore.Manifest`. A later batch writes the manifest instead of the value, so by causality a node that has
/// the manifest also has every piece.
///
/// The key of a piece is its two-byte index. A third byte indicates that the piece is an `LZ4` block.
extension Channel.Replica {
    /// Returns the content of a stream with long values reassembled.
    ///
    /// - Complexity: O(log streams), and O(size of the stream) in a channel with long values.
    func content(of stream: Bytes) -> Channel.Content? {
        let content = contents[stream]
        return hasLongValues ? content.map { reassembled($0) } : content
    }

    /// Whether any stream holds pieces of a long value.
    private var hasLongValues: Bool {
        let index = contents.position(of: KeyValueStore.Manifest.magicPrefix).index
        return index < contents.count && contents.keys[index].hasPrefix(KeyValueStore.Manifest.magicPrefix)
    }

    /// The names of the application's streams, in ascending order.
    var streams: [Bytes] {
        hasLongValues ? contents.keys.filter { !$0.hasPrefix(KeyValueStore.Manifest.magicPrefix) } : contents.keys
    }

    func reassembled(_ content: Channel.Content) -> Channel.Content {
        var content = content
        for index in content.register.entries.indices {
            let (stored, value) = (content.register.entries[index].value, content.register.entries[index].bareValue)
            if let whole = reassembled(value) {
                let header = stored.part(0..<stored.count - value.count)
                content.register.entries[index].value = header.isEmpty ? whole : Bytes(header.storage + whole.slice)
            }
        }
        content.log.entries = reassembled(content.log.entries)
        for index in 0..<content.map.count { content.map[at: index] = reassembled(content.map[at: index]) }
        return content
    }

    func reassembled(_ entries: [Channel.Log.Entry]) -> [Channel.Log.Entry] {
        guard hasLongValues else { return entries }
        var entries = entries
        for index in entries.indices {
            if let value = reassembled(entries[index].value) { entries[index].value = value }
        }
        return entries
    }

    /// Reassembles the value that a manifest describes; returns `nil` for any other value.
    private func reassembled(_ value: Bytes) -> Bytes? {
        guard let manifest = KeyValueStore.Manifest(value), let pieces = contents[manifest.keyPrefix]?.map else {
            return nil
        }
        return manifest.value(
            from: zip(pieces.keys, pieces.values).compactMap { key, piece in
                piece.register.value.map { (key, $0) }
            })
    }

    /// Splits edits into groups of one batch each: first the pieces of long values, then the edits with manifests.
    ///
    /// - Returns: `nil` if no value can be split, for example because it exceeds the limit for long values.
    func split(
        of requests: [Channel.EditRequest], pieceByteCount limit: Int, at now: Instant, _ random: (Int) -> UInt64
    ) -> [[Channel.EditRequest]]? {
        // A long text needs no manifest: it is inserted piece by piece.
        if requests.count == 1, case .type(let text, let index) = requests[0].edit {
            guard text.count <= KeyValueStore.longValueByteLimit else { return nil }
            return Self.pieces(of: text, limit, isText: true).map { start, part in
                [Channel.EditRequest(requests[0].stream, .type(part, at: index + start))]
            }
        }
        var parts: [[Channel.EditRequest]] = []
        var last: [Channel.EditRequest] = []
        for request in requests {
            var shortened = request
            shortened.edit = request.edit.withManifests { value in
                guard value.count > limit / 2, value.count <= KeyValueStore.longValueByteLimit else { return nil }
                let manifest = unusedManifest(for: value, number: random(parts.count), at: now)
                for (number, (_, part)) in Self.pieces(of: value, limit).enumerated() {
                    let block = LZ4.compress(part)
                    var key = [UInt8(truncatingIfNeeded: number >> 8), UInt8(truncatingIfNeeded: number)]
                    if block != nil { key.append(1) }
                    parts.append([Channel.EditRequest(manifest.keyPrefix, .at(Bytes(key), .write(block ?? part)))])
                }
                return manifest.bytes
            }
            last.append(shortened)
        }
        return parts.isEmpty ? nil : parts + [last]
    }

    /// Returns a manifest that names no existing stream; the random number repeats for the appends of one instant.
    private func unusedManifest(for value: Bytes, number: UInt64, at now: Instant) -> KeyValueStore.Manifest {
        var number = number
        while true {
            let manifest = KeyValueStore.Manifest(
                milliseconds: UInt64(clamping: now.nanoseconds / 1_000_000), number: number,
                valueByteCount: value.count)
            #if MUTANTS
            if Mutant.longValuesSharePieces.isEnabled { return manifest }
            #endif
            if !contents.contains(manifest.keyPrefix) { return manifest }
            number &+= 1
        }
    }

    /// - Parameter isText: Whether to split only at UTF-8 character boundaries.
    private static func pieces(of value: Bytes, _ limit: Int, isText: Bool = false) -> [(start: Int, part: Bytes)] {
        var pieces: [(start: Int, part: Bytes)] = []
        var start = 0
        while start < value.count {
            var end = min(start + limit, value.count)
            // Invalid UTF-8 may be split anywhere.
            if isText { for _ in 0..<3 where end < value.count && value[end] >> 6 == 2 { end -= 1 } }
            pieces.append((start, value.part(start..<end)))
            start = end
        }
        return pieces
    }

    /// Returns the edits that delete the pieces of the long values that the given edits replace.
    func orphanedPieces(of requests: [Channel.EditRequest]) -> [Channel.EditRequest] {
        guard hasLongValues else { return [] }
        var deletions: [Channel.EditRequest] = []
        for request in requests {
            guard let content = contents[request.stream] else { continue }
            for manifest in content.replaced(by: request.edit, on: request.basis) {
                for key in contents[manifest.keyPrefix]?.keys ?? [] {
                    deletions.append(Channel.EditRequest(manifest.keyPrefix, .clear(key)))
                }
            }
        }
        return deletions
    }
}

extension KeyValueStore.Manifest {
    /// Joins the pieces of a channel's long value, which are in the order of their keys.
    func value(from pieces: [(key: Bytes, part: Bytes)]) -> Bytes? {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(valueByteCount)
        for (key, part) in pieces {
            if key.count == 2 {
                bytes += part.slice
            } else if (try? LZ4.decompress(part, onto: &bytes, limit: valueByteCount)) == nil {
                return nil
            }
        }
        // Manifests are untrusted, because any member can write one.
        return bytes.count == valueByteCount ? Bytes(bytes) : nil
    }
}

extension Channel.Content {
    /// Returns the manifests of the long values that an edit replaces or removes.
    fileprivate func replaced(by edit: Channel.Edit, on basis: WriteBasis?) -> [KeyValueStore.Manifest] {
        switch edit {
        case .write(let value): manifests(replacedBy: value, on: basis)
        case .at(let key, let edit): map[key]?.replaced(by: edit, on: basis) ?? []
        case .clear(let key): map[key]?.clearedManifests(on: basis) ?? []
        case .add, .reset, .insert, .remove, .append, .type, .erase, .place, .drop: []
        }
    }

    /// The manifests that clearing removes from the register and from all nested registers.
    private func clearedManifests(on basis: WriteBasis?) -> [KeyValueStore.Manifest] {
        manifests(replacedBy: nil, on: basis)
            + map.values.flatMap { $0.clearedManifests(on: WriteBasis(dismissing: 0)) }
    }

    private func manifests(replacedBy value: Bytes?, on basis: WriteBasis?) -> [KeyValueStore.Manifest] {
        register.outcome(writing: value, on: basis).replaced.compactMap { KeyValueStore.Manifest($0.bareValue) }
    }
}

extension Channel.Edit {
    /// The size of the data that the edit adds.
    var valueByteCount: Int {
        switch self {
        case .write(let value?), .append(let value), .insert(let value), .type(let value, at: _): value.count
        case .place(let elements, at: _): elements.reduce(0) { $0 + $1.count }
        case .at(let key, let edit): key.count + edit.valueByteCount
        case .write(nil), .add, .reset, .remove, .erase, .drop, .clear: 0
        }
    }

    /// Returns the edit with long values replaced by their manifests.
    fileprivate func withManifests(_ manifest: (Bytes) -> Bytes?) -> Channel.Edit {
        switch self {
        case .write(let value?): manifest(value).map { .write($0) } ?? self
        case .append(let value): manifest(value).map { .append($0) } ?? self
        case .at(let key, let edit): .at(key, edit.withManifests(manifest))
        case .write(nil), .add, .reset, .insert, .remove, .type, .erase, .place, .drop, .clear: self
        }
    }
}
