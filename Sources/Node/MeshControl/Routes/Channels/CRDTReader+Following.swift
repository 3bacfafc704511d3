import MeshCore
import MeshRuntime

/// Streaming the current state of a CRDT, and then its changes.
extension CRDTReader {
    /// Passes lines to `write` until the node stops; a slow reader skips intermediate states, but no log entry.
    func follow(_ write: (JSON) async throws -> Void) async throws {
        switch path.kind {
        case .log: try await followLog(write)
        case .set, .map: try await followKeys(write)
        case .register, .counter:
            var last: [UInt8] = []
            try await stream.onEveryChange {
                let value = try await read()
                let text = value.encoded(.minimal)
                if text != last { try await write(value) }
                last = text
            }
        case .list:
            try await followSplices(of: { $0.list }, pieceLength: 100, isBoundary: { _ in true }, write) {
                .list($0.map { .bytes($0) })
            }
        case .text:
            let length = Self.textLimits.standard
            try await followSplices(of: { $0.text }, pieceLength: length, isBoundary: { $0 >> 6 != 2 }, write) {
                .bytes(Bytes(Array($0)))
            }
        }
    }

    private func followLog(_ write: (JSON) async throws -> Void) async throws {
        var follower = LogFollower(after: try logCursor)
        try await stream.onEveryChange {
            while true {
                let (all, page): ([JSON], Channel.Log.Page)
                do throws(MeshError) { (all, page) = try await entries(after: follower.cursor) } catch {
                    guard follower.recover(from: error) else { throw error }
                    continue
                }
                let (new, withdrawals) = follower.advance(past: page)
                var items = new.map { all[$0] } + withdrawals.map(\.json)
                if !items.isEmpty { items[items.count - 1].add("next", .text(page.next.description)) }
                for item in items { try await write(item) }
                guard page.hasMore else { return }
            }
        }
    }

    // MARK: - Sets and maps

    /// Reads only the keys that new batches have edited, or all keys if those batches have been compacted.
    private func followKeys(_ write: (JSON) async throws -> Void) async throws {
        // The hash of each item that the client has.
        var sent: [Bytes: Int] = [:]
        func update(_ key: Bytes, _ item: KeyedItem?) async throws {
            let hash = item?.hashValue
            guard sent[key] != hash else { return }
            sent[key] = hash
            var line = (item ?? KeyedItem(key: key)).json(in: path.kind)
            line.add("present", .flag(item != nil))
            try await write(line)
        }
        var progress: EditedKeys?
        var replacementCount = 0
        try await stream.onEveryChange {
            let count = stream.channel.host.watchers.replacementCount(of: stream.channel.name)
            if exchange(&replacementCount, with: count) != count { progress = nil }
            repeat {
                if let seen = progress {
                    progress = try await inspect { _, node in EditedKeys(after: seen.batch, stream.name, path, node) }
                }
                if let edited = progress {
                    try await forEachItem(of: edited.keys.sorted(), update)
                    continue
                }
                progress = EditedKeys(upTo: try await inspect { _, node in node.lastAppliedBatch })
                var removed = Set(sent.keys)
                var page: KeyedItem.Page?
                while page?.hasMore != false {
                    page = try await items(after: page?.last)
                    for item in page?.items ?? [] {
                        removed.remove(item.key)
                        try await update(item.key, item)
                    }
                }
                for key in removed.sorted() { try await update(key, nil) }
            } while progress?.hasMore == true
        }
    }

    /// Passes the current item of each key to `body`, or `nil` if the key is absent.
    private func forEachItem(of keys: [Bytes], _ body: (Bytes, KeyedItem?) async throws -> Void) async throws {
        var rest = keys[...]
        while !rest.isEmpty {
            let page = try await inspect { [rest] content, node in
                KeyedItem.Page(rest, after: nil, limit: Self.limits.standard) {
                    KeyedItem.find($0, in: path.kind, of: content, node)
                }
            }
            var items = page.items[...]
            while let key = rest.popFirst() {
                try await body(key, items.first?.key == key ? items.popFirst() : nil)
                if key == page.last { break }
            }
        }
    }

    // MARK: - Lists and texts

    /// Writes each change as the replacement of one range; the first line inserts the current elements.
    private func followSplices<Unit>(
        of part: @escaping @Sendable (Channel.Content) -> Channel.List<Unit>, pieceLength: Int,
        isBoundary: (Unit) -> Bool, _ write: (JSON) async throws -> Void, json: (ArraySlice<Unit>) -> JSON
    ) async throws {
        var old: [Unit] = []
        try await stream.onEveryChange {
            // Copying the list takes constant time, so only this task walks its elements.
            let new = try await inspect { content, _ in part(content) }.elements
            func splits(_ units: [Unit], _ index: Int) -> Bool { index < units.count && !isBoundary(units[index]) }
            var start = zip(old, new).prefix { $0 == $1 }.count
            while start > 0, splits(old, start) || splits(new, start) { start -= 1 }
            var kept = zip(old[start...].reversed(), new[start...].reversed()).prefix { $0 == $1 }.count
            while splits(new, new.count - kept) { kept -= 1 }
            var removedCount = old.count - kept - start
            old = new
            while removedCount > 0 || start < new.count - kept {
                var end = min(start + pieceLength, new.count - kept)
                while end < new.count - kept, splits(new, end) { end += 1 }
                try await write(["at": .count(start), "remove": .count(removedCount), "insert": json(new[start..<end])])
                (start, removedCount) = (end, 0)
            }
        }
    }
}

/// The keys of a set or a map that some consecutive batches have edited.
private struct EditedKeys: Sendable {
    var keys: Set<Bytes> = []
    /// The last of the batches.
    var batch: Channel.BatchHash?
    var hasMore: Bool = false

    init(upTo batch: Channel.BatchHash?) { self.batch = batch }

    /// Examines about 1,000 operations after a batch; `nil` if they are not available.
    init?(after previous: Channel.BatchHash?, _ stream: Bytes, _ path: CRDTPath, _ node: Channel.Node) {
        batch = previous
        var examined = 0
        while batch != node.lastAppliedBatch, examined < CRDTReader.limits.standard {
            guard let next = node.batch(appliedAfter: batch) else { return nil }
            for operation in next.operations where operation.stream == stream {
                if let key = Self.key(of: operation.change, path.keys[...], path.kind) { keys.insert(key) }
            }
            batch = next.hash
            examined += next.operations.count
        }
        hasMore = batch != node.lastAppliedBatch
    }

    private static func key(
        of change: Channel.Change<Channel.OperationReference>, _ keys: ArraySlice<Bytes>, _ kind: CRDTPath.Kind
    ) -> Bytes? {
        switch change {
        case .at(let key, let nested) where key == keys.first: self.key(of: nested, keys.dropFirst(), kind)
        case .at(let key, _): keys.isEmpty && kind == .map ? key : nil
        case .insert(let value, over: _), .remove(let value, over: _): keys.isEmpty && kind == .set ? value : nil
        case _: nil
        }
    }
}

extension SharedStream {
    /// Calls `body` now and after every change of the stream, until the node stops.
    ///
    /// - Throws: What `body` throws, and an error if the node leaves the channel.
    func onEveryChange(_ body: () async throws -> Void) async throws {
        // Subscribe before the first read, so that no change is missed.
        let changes = channel.host.watchers.changes(of: channel.name, name)
        do {
            try await body()
            for await _ in changes { try await body() }
            try await channel.inspect { _ in }
        } catch MeshError.notRunning {}
    }
}
