import MeshCore

/// A write to the bookkeeping, in a form that can be stored and run later.
struct BookkeepingWrite {
    /// A table whose rows are written by their key.
    struct Target {
        let name: String
        let key: [String]
        let cells: [String]

        fileprivate var statements: [String] {
            let insertion = "INSERT INTO \(name) (\((key + cells).quotedList))"
            let update = cells.map { "\($0) = excluded.\($0)" }.joined(separator: ", ")
            return [
                "\(insertion) VALUES (\(placeholders(key.count + cells.count))) ON CONFLICT DO UPDATE SET \(update)",
                "DELETE FROM \(name) WHERE \(key.condition)",
            ]
        }
    }

    /// All tables but the log and the notes; their order is part of the format.
    static let targets: [Target] = [
        Target(name: "mesh_rows", key: ["t", "k"], cells: ["alias", "deleted", "state"]),
        Target(name: "mesh_state", key: ["name"], cells: ["value"]),
        Target(name: "mesh_tables", key: ["t"], cells: ["name", "definition"]),
        Target(name: "mesh_authors", key: ["author"], cells: ["stamp", "forgotten"]),
        Target(name: "mesh_waiting", key: ["author", "stamp"], cells: ["previous", "reason", "batch"]),
        Target(name: "mesh_parked", key: ["t", "k"], cells: ["reason"]),
        Target(name: "mesh_numbers", key: ["origin"], cells: ["number"]),
        Target(name: "mesh_deleted", key: ["hash"], cells: ["day"]),
        Target(name: "mesh_conflicts", key: ["n"], cells: ["t", "k", "c", "lost", "stamp", "author"]),
    ]

    /// Deleting this many notes takes about as long as storing one row.
    static let notesPerRow: Int = 16

    private static let others: [String] = [
        Bookkeeping.logBatch, Bookkeeping.advanceAuthor, "DELETE FROM mesh_notes WHERE n <= ?",
    ]
    private static let statements: [String] = others + targets.flatMap { $0.statements }

    private let statement: Int
    var values: [SQLValue]

    /// Whether the last value is a batch.
    var isLogEntry: Bool { statement == 0 }

    /// Takes a timestamp, an author and a batch.
    static func logEntry(_ values: [SQLValue]) -> Self { Self(statement: 0, values: values) }
    /// Takes a timestamp and an author.
    static func progress(_ values: [SQLValue]) -> Self { Self(statement: 1, values: values) }
    static func deletingNotes(upTo last: Int64) -> Self { Self(statement: 2, values: [.integer(last)]) }
    static func row(_ values: [SQLValue]) -> Self { saving(values, inTarget: 0) }
    static func setting(_ values: [SQLValue]) -> Self { saving(values, inTarget: 1) }

    static func saving(_ values: [SQLValue], inTarget index: Int) -> Self {
        Self(statement: others.count + 2 * index, values: values)
    }

    static func deleting(_ key: [SQLValue], inTarget index: Int) -> Self {
        Self(statement: others.count + 2 * index + 1, values: key)
    }

    /// Returns as how many rows the write counts.
    @discardableResult
    func run(on connection: Connection) throws(TablesError) -> Int {
        try connection.run(Self.statements[statement], values)
        return 1 + connection.changeCount / Self.notesPerRow
    }
}

/// The stored form.
extension BookkeepingWrite: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.number(statement)
        writer.list(values)
    }

    init(from reader: inout WireReader) throws(WireError) {
        let statement = Int(clamping: try reader.number())
        guard statement < Self.statements.count else { throw .invalid("a staged write") }
        self.init(statement: statement, values: try reader.list(limit: reader.remaining))
    }
}
