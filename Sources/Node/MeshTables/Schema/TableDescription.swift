import MeshCore

/// The current name of a table or column, and those that it had before.
struct Names: Equatable {
    private(set) var current: String
    /// The former names, folded.
    private(set) var former: [String] = []

    /// Random numbers that stay with the table or column when another takes its name: first that of this database, and
    /// then those of its counterparts in other databases.
    private(set) var tokens: [UInt64] = []

    init(_ name: String) { self.current = name }

    /// Whether both were matched with each other before, or with a third.
    func sharesToken(with other: Names) -> Bool { tokens.contains { other.tokens.contains($0) } }

    mutating func addTokens(_ more: [UInt64]) {
        for token in more where tokens.count < 32 && !tokens.contains(token) { tokens.append(token) }
    }

    /// Removes and returns the tokens after the first few.
    @discardableResult
    mutating func takeTokens(after count: Int = 0) -> [UInt64] {
        defer { tokens = Array(tokens.prefix(count)) }
        return Array(tokens.dropFirst(count))
    }

    var folded: String { current.folded }

    /// Whether this had the name that another has now.
    func follows(_ other: Names) -> Bool { former.contains(other.folded) }

    /// Whether both have or had a common name.
    func overlaps(_ other: Names) -> Bool {
        (former + [folded]).contains { $0 == other.folded || other.former.contains($0) }
    }

    mutating func rename(to name: String) {
        let old = folded
        current = name
        former.removeAll { $0 == name.folded }
        addFormer([old])
    }

    mutating func addFormer(_ names: [String]) {
        for name in names where name != folded && !former.contains(name) { former.append(name) }
    }
}

/// Whether the application has a table or column for which a database stores values.
enum Presence: UInt8, Tagged {
    case present
    /// Other databases have it, and this one has never had it.
    case awaited
    /// It was dropped or is no longer shared; its values continue to merge.
    case dropped
    /// Another one has taken over its name or its values.
    case retired
}

/// What databases tell each other about a table, so that they can match their tables and columns.
struct TableDescription: Equatable {
    struct Column: Equatable {
        var names: Names
        var presence: Presence
        var rule: MergeRule = .lastWriterWins
    }

    var names: Names
    var presence: Presence
    /// The current names of other tables that had this table's name before it.
    var namesakes: [String] = []
    /// The columns by ID, including those of the key.
    var columns: [Column] = []
    /// The column IDs of the primary key.
    var key: [Int] = []

    /// Digests of the names of the present columns in their order, and of the names of all present tables.
    var columnsDigest: UInt64 = 0
    var tablesDigest: UInt64 = 0

    /// The description that batches carry, in which two tokens are enough for a peer to know one.
    var abbreviated: TableDescription {
        var description = self
        description.names.takeTokens(after: 2)
        for id in columns.indices { description.columns[id].names.takeTokens(after: 2) }
        return description
    }

    /// Whether another column has or had one of the names of a column, so that names alone do not identify it.
    func hasReusedName(_ id: Int) -> Bool {
        columns.indices.contains { other in
            other != id && !(columns[id].names.former.isEmpty && columns[other].names.former.isEmpty)
                && !columns[other].names.tokens.isEmpty && columns[other].names.overlaps(columns[id].names)
        }
    }

    /// Whether both tables have the same key columns, under any of their names.
    func hasSameKey(as other: TableDescription) -> Bool {
        key.count == other.key.count
            && zip(key, other.key).allSatisfy { columns[$0].names.overlaps(other.columns[$1].names) }
    }

    /// Returns the ID of the present column with a name.
    func column(named name: String) -> Int? {
        let folded = name.folded
        return columns.firstIndex { $0.presence == .present && $0.names.folded == folded }
    }
}

extension Names: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.strings([current] + former)
        writer.list(tokens)
    }

    init(from reader: inout WireReader) throws(WireError) {
        let names = try reader.strings()
        guard let first = names.first else { throw .invalid("a table or column without a name") }
        (current, former) = (first, Array(names.dropFirst()))
        tokens = try reader.list(limit: 32)
    }
}

extension TableDescription.Column: WireCodable {
    func encode(into writer: inout WireWriter) { writer.values(names, presence, rule) }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(names: try reader.field(), presence: try reader.field(), rule: try reader.field())
    }
}

extension TableDescription: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.values(names, presence)
        writer.strings(namesakes)
        writer.values(columnsDigest, tablesDigest)
        writer.list(columns)
        writer.list(key)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(names: try Names(from: &reader), presence: try Presence(from: &reader))
        namesakes = try reader.strings()
        (columnsDigest, tablesDigest) = (try reader.number(), try reader.number())
        columns = try reader.list(each: 4, limit: 32_768)
        key = try reader.list(limit: columns.count)
        guard key.allSatisfy(columns.indices.contains), Set(key).count == key.count else {
            throw .invalid("the key of a table")
        }
        guard !key.isEmpty else { throw .invalid("a table without a key") }
    }
}
