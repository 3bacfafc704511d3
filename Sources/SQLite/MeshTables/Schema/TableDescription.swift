import MeshCore

/// The current name of a table or column, and those that it had before; a name never passes to another.
struct Names: Equatable {
    private(set) var current: String
    /// The former names, folded.
    private(set) var former: [String] = []

    init(_ name: String) { self.current = name }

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
    /// The ``ApplicationVersion``s under which the rows mean the same, the current one last; empty if unknown.
    var versions: [String] = []
    /// The columns by ID, including those of the key.
    var columns: [Column] = []
    /// The column IDs of the primary key.
    var key: [Int] = []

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
        // An unused list of numbers.
        writer.number(0)
    }

    init(from reader: inout WireReader) throws(WireError) {
        let names = try reader.strings()
        guard let first = names.first else { throw .invalid("a table or column without a name") }
        (current, former) = (first, Array(names.dropFirst()))
        _ = try reader.list(limit: 32) as [UInt64]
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
        writer.strings(versions)
        // Two unused numbers.
        writer.values(0, 0)
        writer.list(columns)
        writer.list(key)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(names: try Names(from: &reader), presence: try Presence(from: &reader))
        versions = try reader.strings()
        _ = (try reader.number(), try reader.number())
        columns = try reader.list(each: 4, limit: 32_768)
        key = try reader.list(limit: columns.count)
        guard key.allSatisfy(columns.indices.contains), Set(key).count == key.count else {
            throw .invalid("the key of a table")
        }
        guard !key.isEmpty else { throw .invalid("a table without a key") }
    }
}
