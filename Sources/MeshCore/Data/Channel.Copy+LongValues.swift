/// Values of registers and logs that are too long for one batch.
///
/// Their pieces are registers of a stream of their own, whose name is that of a ``KeyValueStore/Manifest``. The
/// manifest stands in the place of the value, in a later batch. So whoever sees it has every piece.
///
/// The key of a piece is its number in two bytes. A third byte marks a block of ``LZ4``.
extension Channel.Copy {
    /// The views of a stream with whole values.
    ///
    /// - Complexity: O(log streams), and O(size of the stream) in a channel with long values.
    func content(of stream: Bytes) -> Channel.Content? {
        let content = contents[stream]
        return hasLongValues ? content.map { whole($0) } : content
    }

    /// Whether there are streams with pieces.
    private var hasLongValues: Bool {
        let place = contents.position(of: KeyValueStore.Manifest.mark).index
        return place < contents.count && contents.keys[place].hasPrefix(KeyValueStore.Manifest.mark)
    }

    /// The names of streams that programs use, ascending.
    var streams: [Bytes] {
        hasLongValues ? contents.keys.filter { !$0.hasPrefix(KeyValueStore.Manifest.mark) } : contents.keys
    }

    func whole(_ content: Channel.Content) -> Channel.Content {
        var content = content
        for place in content.register.entries.indices {
            if let value = whole(content.register.entries[place].value) {
                content.register.entries[place].value = value
            }
        }
        content.log.entries = whole(content.log.entries)
        for place in 0..<content.map.count { content.map[at: place] = whole(content.map[at: place]) }
        return content
    }

    func whole(_ entries: [Channel.Log.Entry]) -> [Channel.Log.Entry] {
        guard hasLongValues else { return entries }
        var entries = entries
        for place in entries.indices { if let value = whole(entries[place].value) { entries[place].value = value } }
        return entries
    }

    /// The value that a manifest stands for; `nil` for other values.
    private func whole(_ value: Bytes) -> Bytes? {
        guard let manifest = KeyValueStore.Manifest(value), let pieces = contents[manifest.family]?.map else {
            return nil
        }
        var bytes: [UInt8] = []
        bytes.reserveCapacity(manifest.valueByteCount)
        for (key, piece) in zip(pieces.keys, pieces.values) {
            guard let part = piece.register.value else { continue }
            if key.count == 2 {
                bytes += part.slice
            } else if (try? LZ4.expand(part, onto: &bytes, limit: manifest.valueByteCount)) == nil {
                return nil
            }
        }
        // Anybody can write a false manifest.
        return bytes.count == manifest.valueByteCount ? Bytes(bytes) : nil
    }

    /// The wishes that write the pieces of long values, and then the others with manifests; `nil` for too long ones.
    func parts(
        of wishes: [Channel.Wish], pieceByteCount limit: Int, at now: Instant, _ random: (Int) -> UInt64
    ) -> [[Channel.Wish]]? {
        // A text is typed piece by piece.
        if wishes.count == 1, case .type(let text, let index) = wishes[0].edit {
            guard text.count <= KeyValueStore.longValueByteLimit else { return nil }
            return Self.pieces(of: text, limit, isText: true).map { start, part in
                [Channel.Wish(wishes[0].stream, .type(part, at: index + start))]
            }
        }
        var parts: [[Channel.Wish]] = []
        var last: [Channel.Wish] = []
        for wish in wishes {
            let edit = wish.edit.withManifests { value in
                guard value.count > limit / 2, value.count <= KeyValueStore.longValueByteLimit else { return nil }
                let manifest = KeyValueStore.Manifest(
                    milliseconds: UInt64(clamping: now.nanoseconds / 1_000_000), number: random(parts.count),
                    valueByteCount: value.count)
                for (number, (_, part)) in Self.pieces(of: value, limit).enumerated() {
                    let block = LZ4.compress(part)
                    var key = [UInt8(truncatingIfNeeded: number >> 8), UInt8(truncatingIfNeeded: number)]
                    if block != nil { key.append(1) }
                    parts.append([Channel.Wish(manifest.family, .at(Bytes(key), .write(block ?? part)))])
                }
                return manifest.bytes
            }
            last.append(Channel.Wish(wish.stream, edit))
        }
        return parts.isEmpty ? nil : parts + [last]
    }

    /// - Parameter isText: Whether to cut between characters only.
    private static func pieces(of value: Bytes, _ limit: Int, isText: Bool = false) -> [(start: Int, part: Bytes)] {
        var pieces: [(start: Int, part: Bytes)] = []
        var start = 0
        while start < value.count {
            var end = min(start + limit, value.count)
            // Bytes that are no text are cut anywhere.
            if isText { for _ in 0..<3 where end < value.count && value[end] >> 6 == 2 { end -= 1 } }
            pieces.append((start, value.part(start..<end)))
            start = end
        }
        return pieces
    }

    /// The wishes that remove the pieces of long values which some edits replace.
    func leftovers(of wishes: [Channel.Wish]) -> [Channel.Wish] {
        guard hasLongValues else { return [] }
        var clearings: [Channel.Wish] = []
        for wish in wishes {
            guard let content = contents[wish.stream] else { continue }
            for manifest in content.replaced(by: wish.edit) {
                for key in contents[manifest.family]?.keys ?? [] {
                    clearings.append(Channel.Wish(manifest.family, .clear(key)))
                }
            }
        }
        return clearings
    }
}

extension Channel.Content {
    /// The long values that an edit takes away.
    fileprivate func replaced(by edit: Channel.Edit) -> [KeyValueStore.Manifest] {
        switch edit {
        case .write: register.values.compactMap { KeyValueStore.Manifest($0) }
        case .at(let key, let edit): map[key]?.replaced(by: edit) ?? []
        case .clear(let key): map[key]?.registers ?? []
        case .add, .reset, .insert, .remove, .append, .type, .erase, .place, .drop: []
        }
    }

    /// The long values of the register, and of those in maps.
    private var registers: [KeyValueStore.Manifest] {
        register.values.compactMap { KeyValueStore.Manifest($0) } + map.values.flatMap { $0.registers }
    }
}

extension Channel.Edit {
    /// The size of what it adds.
    var valueByteCount: Int {
        switch self {
        case .write(let value?), .append(let value), .insert(let value), .type(let value, at: _): value.count
        case .place(let elements, at: _): elements.reduce(0) { $0 + $1.count }
        case .at(let key, let edit): key.count + edit.valueByteCount
        case .write(nil), .add, .reset, .remove, .erase, .drop, .clear: 0
        }
    }

    /// The same edit with other bytes in the place of long values.
    fileprivate func withManifests(_ manifest: (Bytes) -> Bytes?) -> Channel.Edit {
        switch self {
        case .write(let value?): manifest(value).map { .write($0) } ?? self
        case .append(let value): manifest(value).map { .append($0) } ?? self
        case .at(let key, let edit): .at(key, edit.withManifests(manifest))
        case .write(nil), .add, .reset, .insert, .remove, .type, .erase, .place, .drop, .clear: self
        }
    }
}
