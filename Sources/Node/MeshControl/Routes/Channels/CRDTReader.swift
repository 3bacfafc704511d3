import MeshCore
import MeshHTTP
import MeshRuntime

/// Reads one CRDT for a client, in steps that each take a short time on the channel thread.
struct CRDTReader: Sendable {
    /// The default and the maximum number of items in a page; for a text, see ``textLimits``.
    static let limits: (standard: Int, maximum: Int) = (1_000, 10_000)
    /// The default and the maximum number of bytes in a page of a text.
    static let textLimits: (standard: Int, maximum: Int) = (64 << 10, 1 << 20)

    let stream: SharedStream
    let path: CRDTPath
    private let limit: Int
    /// The client's cursor, as it was sent.
    private let after: String?
    /// The index at which to start in a list or a text.
    private let index: Int?
    /// The time as of which to read, and the channel then, once ``rewind()`` has made it.
    private let time: Instant?
    private var past: Channel.Node?

    /// - Throws: A `RequestError` if the parameters do not fit the type.
    init(_ stream: SharedStream, _ path: CRDTPath, _ request: HTTPRequest) throws {
        (self.stream, self.path, after) = (stream, path, request.text("after"))
        let limits = path.kind == .text ? Self.textLimits : Self.limits
        limit = try request.number("limit", in: 1...limits.maximum) ?? limits.standard
        index = try request.number("at", in: 0...Int(Int32.max))
        time = try request.instant("time")
        guard time == nil || !request.has("id") else { throw RequestError("an entry is the same at any \"time\"") }
        let allowed: [String] =
            switch path.kind {
            case .log: request.has("id") ? ["id", "raw"] : ["after", "limit"]
            case .register: ["raw"]
            case .counter: []
            case .set, .map: request.has("follow") ? [] : ["after", "limit"]
            case .list, .text: request.has("follow") ? [] : [after == nil ? "at" : "after", "limit"]
            }
        for name in ["after", "limit", "at", "id", "raw"] where request.has(name) && !allowed.contains(name) {
            let hint = allowed.isEmpty ? "" : "; it takes \(allowed.joined(separator: " and "))"
            throw RequestError("\"\(name)\" does not apply to this read of a \(path.kind)\(hint)")
        }
    }

    /// Makes the reader see the past, if the request has a time.
    mutating func rewind() async throws {
        guard let time else { return }
        let now: Instant = stream.channel.host.configuration.standing.now.wall
        past = try await stream.channel.inspect { $0 }.rewound(to: time, for: stream.name, now: now) {
            [path] keys, type in
            guard path.kind != .map else { return keys.count > path.keys.count && keys.starts(with: path.keys) }
            let kinds: [Channel.ErasableType: CRDTPath.Kind] = [
                .register: .register, .list: .list, .text: .text, .set: .set,
            ]
            return keys == path.keys && path.kind == kinds[type]
        }
        guard past == nil else { return }
        throw RequestError(status: 410, "compaction or a checkpoint has erased what the stream contained at that time")
    }

    /// Reads the stored CRDTs at the path between two steps of the channel.
    func inspect<Value: Sendable>(
        _ body: @escaping @Sendable (Channel.Content, Channel.Node) -> Value
    ) async throws(MeshError) -> Value {
        if let past { return body(past.storedContent(of: stream.name, at: path.keys), past) }
        return try await stream.channel.inspect { body($0.storedContent(of: stream.name, at: path.keys), $0) }
    }

    /// Returns the value of a register or a counter, or a page of any other type.
    func read() async throws -> JSON {
        switch path.kind {
        case .counter: return ["value": .digits("\(try await inspect { content, _ in content.counter.value })")]
        case .register:
            let (entries, signatures) = try await inspect { content, node in
                let entries = content.register.storedEntries.map(node.reassembled)
                return (entries, node.authorKeys(of: entries))
            }
            let values = stream.channel.json(of: entries, signatures: signatures)
            return ["value": values.last?["text"] ?? .null, "values": .list(values)]
        case .log:
            let (items, page) = try await entries(after: logCursor)
            return .page(items, next: page.next.description, hasMore: page.hasMore)
        case .set, .map:
            let page = try await items(after: Self.key(ofCursor: after))
            return .page(page.items.map { $0.json(in: path.kind) }, next: Self.cursor(page.last), hasMore: page.hasMore)
        case .list: return try await readList()
        case .text: return try await readText()
        }
    }

    // MARK: - Logs

    var logCursor: Channel.Log.Cursor {
        get throws {
            guard let after else { return Channel.Log.Cursor() }
            guard let cursor = Channel.Log.Cursor(after) else { throw Self.invalidCursor }
            return cursor
        }
    }

    func entries(
        after cursor: Channel.Log.Cursor, includesLaterArrivals: Bool = true
    ) async throws(MeshError) -> (items: [JSON], page: Channel.Log.Page) {
        let found = try await inspect { content, node in
            node.page(of: content.log, after: cursor, limit: limit, includesLaterArrivals: includesLaterArrivals)
                .map { ($0, node.authorKeys(of: $0.entries)) }
        }
        guard let (page, signatures) = found else { throw .unknownCursor }
        return (stream.channel.json(of: page.entries, signatures: signatures), page)
    }

    // MARK: - Sets and maps

    func items(after last: Bytes?) async throws(MeshError) -> KeyedItem.Page {
        try await inspect { KeyedItem.page(of: path.kind, of: $0, $1, after: last, limit: limit) }
    }

    /// Encodes the last key of a page; the letter keeps the cursor of an empty key from being empty.
    static func cursor(_ key: Bytes?) -> String? { key.map { "k" + $0.hexadecimalDigits } }

    static func key(ofCursor cursor: String?) throws -> Bytes? {
        guard let cursor else { return nil }
        guard cursor.hasPrefix("k"), let key = Bytes(hexadecimalDigits: cursor.dropFirst()) else { throw invalidCursor }
        return key
    }

    private static var invalidCursor: RequestError {
        RequestError("\"after\" is not a cursor of this type; pass \"next\" of the previous page")
    }

    // MARK: - Lists and texts

    /// Consecutive elements of a list or a text.
    private struct Slice<Unit: Sendable>: Sendable {
        let start: Int
        let units: [Unit]
        /// The IDs of all elements of a list, or of the last byte of a text.
        let ids: [Channel.EntryID]
        let total: Int
    }

    private func readList() async throws -> JSON {
        let slice = try await slice(of: { $0.list }) { [limit] elements in
            var byteCount = 0
            return elements.prefix(limit).prefix { element in
                defer { byteCount += element.count }
                return byteCount < Channel.Node.pageByteLimit
            }.count
        }
        let items: [JSON] = slice.units.indices.map {
            [
                "index": .count(slice.start + $0), "id": .text(slice.ids[$0].description),
                "value": .bytes(slice.units[$0]),
            ]
        }
        var json: JSON = ["items": .list(items)]
        json += position(of: slice)
        return json
    }

    private func readText() async throws -> JSON {
        // A page ends after a whole character.
        let slice = try await slice(of: { $0.text }) { [limit] bytes in
            min(limit, bytes.count) + bytes.dropFirst(limit).prefix(while: UTF8.isContinuation).count
        }
        guard index == nil || slice.start == 0 || slice.units.first.map(UTF8.isContinuation) != true else {
            throw MeshError.configuration("position \(slice.start) is inside a character; positions count UTF-8 bytes")
        }
        var json: JSON = ["text": .bytes(Bytes(slice.units)), "index": .count(slice.start)]
        json += position(of: slice)
        return json
    }

    private func position<Unit>(of slice: Slice<Unit>) -> JSON {
        [
            "count": .count(slice.total), "next": (slice.ids.last?.description ?? after).map { .text($0) } ?? .null,
            "more": .flag(slice.start + slice.units.count < slice.total),
        ]
    }

    /// - Parameter length: Chooses how many of the elements at the cursor belong to the page.
    private func slice<Unit>(
        of part: @escaping @Sendable (Channel.Content) -> Channel.List<Unit>,
        length: @escaping @Sendable ([Unit]) -> Int
    ) async throws -> Slice<Unit> {
        let last = after.flatMap { Channel.EntryID($0) }
        guard last != nil || after == nil else { throw Self.invalidCursor }
        return try await inspect { content, node -> Result<Slice<Unit>, MeshError> in
            let list = part(content)
            var start = index ?? 0
            if let last {
                guard let next = node.index(after: last, in: list) else { return .failure(.unknownCursor) }
                start = next
            }
            guard start <= list.count else {
                let reason = "position \(start) is out of range: the \(path.kind) has length \(list.count)"
                return .failure(.configuration(reason))
            }
            // A character has at most three more bytes.
            let candidates = list.elements(in: start..<start + limit + 3)
            let end = start + length(candidates)
            let ids = node.ids(in: (path.kind == .text ? max(start, end - 1) : start)..<end, of: list)
            return .success(
                Slice(start: start, units: Array(candidates.prefix(end - start)), ids: ids, total: list.count))
        }.get()
    }
}
