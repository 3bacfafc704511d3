import Foundation
import MeshCore
import MeshTables

/// Databases that edit the same tables at random, through this module and external writers, and sync over a faulty
/// network.
///
/// Batches are lost, duplicated and reordered. Databases are closed in the middle of a transaction, copied and
/// restored. The schema is fixed, so that the checks can include atomic visibility and a search index;
/// ``SyncGenerator`` varies it.
struct TablesFuzzer {
    /// Returns the run's failure, if any, and how often a database resynced from a snapshot.
    ///
    /// A run passes if all databases converge and no transaction was ever partly visible.
    static func run(seed: UInt64, in folder: String) -> (fault: String?, resyncs: Int) {
        do {
            var fuzzer = try TablesFuzzer(seed: seed, in: folder)
            defer { fuzzer.remove() }
            return (try fuzzer.run(), fuzzer.resyncs)
        } catch {
            return ("\(error)", 0)
        }
    }

    /// A wall clock that may be wrong.
    private final class Clock {
        var now = Instant(nanoseconds: 1_700_000_000_000_000_000)
    }

    private struct Node {
        let path: String
        let clock = Clock()
        var database: SharedDatabase?
        var other: ExternalWriter?
    }

    private let random: Random
    private var counter: UInt64 = 0
    private var nodes: [Node] = []
    private var backup: (path: String, node: Int)?
    private let folder: String
    private let hasTriggers: Bool
    private var valueCount = 0
    private var isRestored = false
    private var resyncs = 0
    /// A database that the others do not wait for before they compact, so it may miss batches.
    private var lagging: Int?
    /// Whether one database makes all changes, in which case the others must converge to it.
    private let hasSingleWriter: Bool

    static let shared: [SharedTable] = [
        // An expression that is neither commutative nor associative.
        SharedTable("notes", merges: ["other": "substr(coalesce(b, '') || coalesce(a, 'x'), 1, 9)"]),
        SharedTable("users", counters: ["visits"], sets: ["tags"]), "links", "pairs",
        SharedTable("entries", isAppendOnly: true),
    ]

    static let schema = """
        CREATE TABLE notes (id INT PRIMARY KEY NOT NULL, title TEXT, weight REAL, data BLOB, other);
        CREATE TABLE users (
            name TEXT PRIMARY KEY NOT NULL, email TEXT, visits INTEGER DEFAULT 0 NOT NULL, tags TEXT,
            age INTEGER CHECK (age < 90), shoe INTEGER);
        CREATE UNIQUE INDEX one_shoe ON users (shoe, name) WHERE shoe > 5;
        CREATE TABLE links (a NOT NULL, b NOT NULL, note, PRIMARY KEY (a, b)) WITHOUT ROWID;
        CREATE TABLE pairs (id INT PRIMARY KEY NOT NULL, value);
        CREATE TABLE entries (id TEXT PRIMARY KEY NOT NULL, line TEXT);
        """

    /// Typical application triggers: a search index, a modification stamp and a log.
    static let triggers = """
        CREATE TABLE words (id INTEGER PRIMARY KEY, word TEXT);
        CREATE TRIGGER words_1 AFTER INSERT ON notes BEGIN INSERT INTO words VALUES (NEW.id, upper(NEW.title)); END;
        CREATE TRIGGER words_2 AFTER DELETE ON notes BEGIN DELETE FROM words WHERE id = OLD.id; END;
        CREATE TRIGGER words_3 AFTER UPDATE ON notes BEGIN
            DELETE FROM words WHERE id = OLD.id; INSERT OR REPLACE INTO words VALUES (NEW.id, upper(NEW.title)); END;
        CREATE TRIGGER touch AFTER UPDATE OF title ON notes BEGIN
            UPDATE notes SET other = 'touched ' || NEW.title WHERE id = NEW.id; END;
        CREATE TRIGGER noted AFTER INSERT ON links BEGIN
            INSERT OR REPLACE INTO notes (id, title) VALUES (90, NEW.note); END;
        """

    private init(seed: UInt64, in folder: String) throws {
        self.random = Random(seed: seed)
        self.folder = "\(folder)/tables-\(seed)"
        self.hasTriggers = Random(seed: seed).bits(1) % 3 == 0
        self.hasSingleWriter = Random(seed: seed).bits(3) % 5 == 0
        try? FileManager.default.removeItem(atPath: self.folder)
        try FileManager.default.createDirectory(atPath: self.folder, withIntermediateDirectories: true)
        // Most runs start from copies of one file, which is fast. The others share tables that already differ.
        let template = self.number(below: 8) > 0 ? try Self.template(in: folder, hasTriggers: hasTriggers) : nil
        for number in 0..<(2 + self.number(below: 4)) {
            let path = "\(self.folder)/\(number).db"
            nodes.append(Node(path: path))
            if let template { try FileManager.default.copyItem(atPath: template, toPath: path) }
            try start(number)
            let other = nodes[number].other
            if number % 2 == 0 { other?.run("PRAGMA journal_mode = WAL") }
            if number == 2, self.number(below: 3) > 0 { lagging = number }
            guard template == nil else { continue }
            other?.run(Self.schema + (hasTriggers ? Self.triggers : ""))
            other?.run("INSERT INTO notes (id, title) VALUES (1, 'old \(number)'), (2, 'x')")
            try nodes[number].database?.share(Self.shared)
        }
    }

    /// A database with empty shared tables, created once.
    private static func template(in folder: String, hasTriggers: Bool) throws -> String {
        let path = "\(folder)/template\(hasTriggers ? 1 : 0).db"
        if FileManager.default.fileExists(atPath: path) { return path }
        let database = try SharedDatabase(path + ".new")
        ExternalWriter(path + ".new")?.run(schema + (hasTriggers ? triggers : ""))
        try database.share(shared)
        try database.copy(to: path)
        return path
    }

    private mutating func number(below bound: Int) -> Int {
        counter += 1
        return Int(random.bits(2, counter) % UInt64(bound))
    }

    private mutating func start(_ node: Int) throws {
        let clock = nodes[node].clock
        nodes[node].database = try SharedDatabase(nodes[node].path) { clock.now }
        nodes[node].other = ExternalWriter(nodes[node].path)
        for statement in ["PRAGMA synchronous = OFF", "PRAGMA cache_size = 5"] {
            _ = try nodes[node].database?.rows(statement)
            nodes[node].other?.run(statement)
        }
    }

    private func remove() { try? FileManager.default.removeItem(atPath: folder) }

    // MARK: - Steps

    private mutating func run() throws -> String? {
        let stepCount = number(below: 4) == 0 ? 20 + number(below: 50) : 4 + number(below: 16)
        for _ in 0..<stepCount {
            let node = number(below: nodes.count)
            nodes[node].clock.now = nodes[node].clock.now + .milliseconds(1) * Int64(number(below: 400) - 40)
            let writer = hasSingleWriter ? 0 : node
            if number(below: 6) == 0 { try compact(node) }
            switch number(below: hasSingleWriter ? 18 : 20) {
            case 0...7: try write(writer)
            case 8...11: writeExternally(writer)
            case 12...17: try exchange(node, with: number(below: nodes.count))
            case 18: try crash(node)
            case _: try restore(node)
            }
            if let fault = try checkAtomicity(node) ?? checkStability(writer) { return fault }
        }
        return try settle()
    }

    /// Checks that collecting local writes into a batch does not change the rows.
    private func checkStability(_ node: Int) throws -> String? {
        let queries = Self.queries.prefix(4)
        let before = queries.map { nodes[node].other?.text($0) ?? "" }
        _ = try nodes[node].database?.progress
        let after = queries.map { nodes[node].other?.text($0) ?? "" }
        return before == after ? nil : "database \(node) has changed by itself:\n\(before)\n\(after)"
    }

    private mutating func write(_ node: Int) throws {
        guard let database = nodes[node].database else { return }
        let statements = transaction()
        let isAbandoned = number(below: 8) == 0
        struct Abandoned: Error {}
        do {
            try database.write { database in
                for statement in statements { try? database.run(statement) }
                if isAbandoned { throw Abandoned() }
            }
        } catch is Abandoned {
        } catch TablesError.appendOnly {
        }
    }

    private mutating func writeExternally(_ node: Int) {
        let statements = transaction()
        nodes[node].other?.run("BEGIN IMMEDIATE")
        for statement in statements { nodes[node].other?.run(statement) }
        nodes[node].other?.run(number(below: 8) == 0 ? "ROLLBACK" : "COMMIT")
    }

    /// Passes some batches on, then compacts those that the other databases have applied.
    private mutating func compact(_ node: Int) throws {
        guard node != lagging else { return }
        let others = nodes.indices.filter { $0 != node && $0 != lagging }
        for other in others { try exchange(other, with: node) }
        try nodes[node].database?.compact(heldBy: others.compactMap { try nodes[$0].database?.progress })
    }

    /// The batches that one database lacks from another; resyncs from a snapshot if they were compacted.
    private mutating func batches(
        of source: SharedDatabase, for receiver: SharedDatabase, limit: Int = 1 << 20
    ) throws -> [Batch] {
        do {
            return try source.batches(after: receiver.progress, limit: limit)
        } catch TablesError.forgotten {
            try receiver.resync(with: source.snapshot())
            resyncs += 1
            return []
        }
    }

    private mutating func exchange(_ node: Int, with other: Int) throws {
        guard node != other, let receiver = nodes[node].database, let source = nodes[other].database else { return }
        let limit = number(below: 2) == 0 ? 400 : 100_000
        var batches = try batches(of: source, for: receiver, limit: limit)
        if number(below: 4) == 0 { batches.removeAll { _ in number(below: 4) == 0 } }
        if number(below: 4) == 0 { batches += batches }
        if number(below: 3) == 0 {
            for index in batches.indices { batches.swapAt(index, number(below: batches.count)) }
        }
        if number(below: 2) == 0 { return try receiver.apply(batches.map { try Batch($0.bytes.storage) }) }
        for batch in batches {
            try receiver.apply([batch])
            if let fault = checkAtomicity(node) { throw Fault(text: fault) }
        }
    }

    private struct Fault: Error, CustomStringConvertible {
        let text: String
        var description: String { text }
    }

    /// Stops a writer in the middle of a transaction, leaving its SQLite journal, as a power failure would.
    private mutating func crash(_ node: Int) throws {
        let path = nodes[node].path
        let isOwn = number(below: 2) == 0
        let statements = transaction() + transaction()
        let suffixes = ["", "-journal", "-wal"]
        var files: [Data?] = []
        func save() { files = suffixes.map { FileManager.default.contents(atPath: path + $0) } }
        if isOwn {
            try? nodes[node].database?.write { database in
                for statement in statements { try? database.run(statement) }
                save()
                throw Fault(text: "crash")
            }
        } else {
            nodes[node].other?.run("BEGIN IMMEDIATE")
            for statement in statements { nodes[node].other?.run(statement) }
            save()
        }
        nodes[node].database = nil
        nodes[node].other = nil
        for (suffix, data) in zip(suffixes, files) {
            // The file keeps its inode, as it would in a real crash.
            if let data, let handle = FileHandle(forWritingAtPath: path + suffix) {
                try handle.truncate(atOffset: 0)
                try handle.write(contentsOf: data)
                try handle.close()
            } else if let data {
                _ = FileManager.default.createFile(atPath: path + suffix, contents: data)
            } else {
                try? FileManager.default.removeItem(atPath: path + suffix)
            }
        }
        try? FileManager.default.removeItem(atPath: path + "-shm")
        try start(node)
    }

    /// Backs up a database, or restores the previous backup.
    private mutating func restore(_ node: Int) throws {
        guard let backup else {
            let path = "\(folder)/backup.db"
            try nodes[node].database?.copy(to: path)
            self.backup = (path, node)
            return
        }
        // The backup may replace a different database, so that two files continue from the same state.
        let target = number(below: 2) == 0 ? backup.node : node
        nodes[target].database = nil
        nodes[target].other = nil
        for suffix in ["", "-journal", "-wal", "-shm"] {
            try? FileManager.default.removeItem(atPath: nodes[target].path + suffix)
        }
        try FileManager.default.moveItem(atPath: backup.path, toPath: nodes[target].path)
        self.backup = nil
        isRestored = true
        try start(target)
    }

    // MARK: - Checks

    /// Checks, through an external connection, that rows written in pairs are only ever visible in pairs.
    private func checkAtomicity(_ node: Int) -> String? {
        let query = """
            SELECT 'half a transaction', a.id, quote(a.value), quote(b.value)
            FROM pairs a FULL JOIN pairs b ON b.id = a.id + 1
            WHERE coalesce(a.id % 2 = 0, 0) AND (b.id IS NULL OR a.value IS NOT b.value)
            OR coalesce(b.id % 2 = 1, 0) AND a.id IS NULL
            """
        let text = nodes[node].other?.text(query) ?? ""
        return text.isEmpty ? nil : "database \(node): \(text)"
    }

    private mutating func settle() throws -> String? {
        let databases = nodes.compactMap { $0.database }
        // Applying a batch may create another, as undoing a `REPLACE` in an append-only table does.
        var isQuiet = false
        for _ in 0..<20 where !isQuiet {
            let before = try databases.map { try $0.progress }
            for receiver in databases {
                for source in databases where source !== receiver {
                    while true {
                        let batches = try batches(of: source, for: receiver)
                        if batches.isEmpty { break }
                        try receiver.apply(batches)
                    }
                }
            }
            isQuiet = try databases.map { try $0.progress } == before
        }
        guard isQuiet else { return "the databases still exchange changes after 20 rounds" }
        let first = try state(0)
        for node in nodes.indices {
            let held = try nodes[node].database?.blockedReasons ?? []
            // Batches that only a replaced file had are lost, so batches that depend on them stay blocked.
            if !held.isEmpty, !isRestored { return "database \(node) holds back: \(held)" }
            if let fault = checkAtomicity(node) { return fault }
            let parked = try nodes[node].database?.parkedRows ?? []
            if !parked.isEmpty { return "database \(node) parks rows: \(parked)" }
            let missed = try nodes[node].database?.captureMissedChanges() ?? 0
            if missed > 0 { return "database \(node) had not captured \(missed) rows" }
            let state = try state(node)
            for (table, (one, other)) in zip(Self.queries, zip(first, state)) where one != other {
                return "databases 0 and \(node) of \(nodes.count) differ in \(table):\n\(one)\n\(other)"
            }
            guard hasTriggers else { continue }
            let stale =
                nodes[node].other?.text(
                    "SELECT id, upper(title) FROM notes EXCEPT SELECT id, word FROM words") ?? ""
            let lost =
                nodes[node].other?.text(
                    "SELECT id, word FROM words EXCEPT SELECT id, upper(title) FROM notes") ?? ""
            if !stale.isEmpty || !lost.isEmpty { return "the words of database \(node) are stale: \(stale), \(lost)" }
        }
        return nil
    }

    private static let queries: [String] = [
        "SELECT id, quote(title), quote(weight), quote(data), quote(other), typeof(other) FROM notes ORDER BY id",
        "SELECT name, quote(email), visits, typeof(visits), quote(tags), age, shoe FROM users ORDER BY hex(name)",
        "SELECT quote(a), quote(b), quote(note) FROM links ORDER BY quote(a), quote(b)",
        "SELECT id, quote(value) FROM pairs ORDER BY id", "SELECT id, quote(line) FROM entries ORDER BY id",
        "SELECT author, stamp FROM mesh_authors ORDER BY author", "PRAGMA integrity_check",
    ]

    private func state(_ node: Int) throws -> [String] {
        _ = try nodes[node].database?.progress
        return Self.queries.map { nodes[node].other?.text($0) ?? "" }
    }
}

// MARK: - Random statements

extension TablesFuzzer {
    private mutating func transaction() -> [String] {
        (0...number(below: 4)).flatMap { _ in number(below: 4) == 0 ? pair() : [statement()] }
    }

    private mutating func value() -> String {
        valueCount += 1
        switch number(below: 12) {
        case 0: return "NULL"
        case 1: return "\(number(below: 5))"
        case 2: return "\(number(below: 5)).0"
        case 3: return "0.1"
        case 4: return "-1.5e300"
        case 5: return "x''"
        case 6: return "x'00ff\(10 + number(below: 80))'"
        case 7: return "''"
        case 8: return "'it''s ü \(valueCount)'"
        case 9: return "-0.0"
        case 10: return "9223372036854775807"
        case _: return "'v\(valueCount)'"
        }
    }

    private mutating func pair() -> [String] {
        let id = 2 * number(below: 4)
        let value = value()
        switch number(below: 4) {
        case 0: return ["DELETE FROM pairs WHERE id IN (\(id), \(id + 1))"]
        case 1: return ["UPDATE pairs SET value = \(value) WHERE id / 2 = \(id / 2)"]
        case _:
            return [id, id + 1].map { "INSERT OR REPLACE INTO pairs VALUES (\($0), \(value))" }
        }
    }

    private mutating func statement() -> String {
        switch number(below: 10) {
        case 0...3: return noteStatement()
        case 4...6: return userStatement()
        case 7, 8: return linkStatement()
        case _:
            let id = number(below: 8)
            switch number(below: 8) {
            case 0: return "UPDATE entries SET line = 'forged' WHERE id = 'e\(id)'"
            case 1: return "INSERT OR REPLACE INTO entries VALUES ('e\(id)', \(value()))"
            case _: return "INSERT OR IGNORE INTO entries VALUES ('e\(id)', \(value()))"
            }
        }
    }

    private mutating func noteStatement() -> String {
        let id = number(below: 8)
        let column = ["title", "weight", "data", "other"][number(below: 4)]
        switch number(below: 12) {
        case 0...2:
            return "INSERT OR REPLACE INTO notes VALUES (\(id), \(value()), \(value()), \(value()), \(value()))"
        case 3: return "INSERT INTO notes (id, title) VALUES (\(100 + valueCount), \(value()))"
        case 4, 5, 6: return "UPDATE notes SET \(column) = \(value()) WHERE id = \(id)"
        case 7: return "UPDATE OR REPLACE notes SET id = \(number(below: 8)) WHERE id = \(id)"
        case 8: return "DELETE FROM notes WHERE id = \(id)"
        case 9:
            return """
                INSERT INTO notes (id, title) VALUES (\(id), \(value()))
                ON CONFLICT (id) DO UPDATE SET title = excluded.title
                """
        case 10: return "UPDATE notes SET weight = weight * 1.1"
        case _: return number(below: 4) == 0 ? "DELETE FROM notes" : "INSERT OR IGNORE INTO notes (id) VALUES (\(id))"
        }
    }

    private mutating func userStatement() -> String {
        let name = (number(below: 6) == 0 ? "U" : "u") + "\(number(below: 6))"
        switch number(below: 12) {
        case 0...2:
            return """
                INSERT OR REPLACE INTO users VALUES ('\(name)', 'm\(number(below: 4))', \(number(below: 9)),
                '["a", \(number(below: 3))]', \(number(below: 95)), \(number(below: 9)))
                """
        case 3: return "INSERT OR IGNORE INTO users (name, email) VALUES ('\(name)', 'm\(number(below: 4))')"
        case 4: return "UPDATE users SET visits = visits + \(1 + number(below: 3)) WHERE name = '\(name)'"
        case 5: return "UPDATE OR REPLACE users SET email = 'm\(number(below: 4))' WHERE name = '\(name)'"
        case 6: return "UPDATE users SET tags = '[\(number(below: 4)), \"b\"]' WHERE name = '\(name)'"
        case 7: return "UPDATE users SET age = \(number(below: 60)) WHERE name = '\(name)'"
        case 8: return "UPDATE OR IGNORE users SET shoe = \(number(below: 50)) WHERE name = '\(name)'"
        case 9: return "UPDATE OR REPLACE users SET name = 'u\(number(below: 6))' WHERE name = '\(name)'"
        case 10: return "DELETE FROM users WHERE name = '\(name)'"
        case _: return "UPDATE users SET email = CASE email WHEN 'm1' THEN 'm2' WHEN 'm2' THEN NULL ELSE email END"
        }
    }

    private mutating func linkStatement() -> String {
        // The keys 1 and 1.0 would park each other's rows, which is a documented limit.
        let keys = ["1", "1.5", "'1'", "x'31'", "'a'"]
        let (a, b) = (keys[number(below: 5)], keys[number(below: 3)])
        switch number(below: 6) {
        case 0...2: return "INSERT OR REPLACE INTO links VALUES (\(a), \(b), \(value()))"
        case 3: return "UPDATE links SET note = \(value()) WHERE a = \(a)"
        case 4: return "UPDATE OR REPLACE links SET b = \(keys[number(below: 3)]) WHERE a = \(a) AND b = \(b)"
        case _: return "DELETE FROM links WHERE a = \(a)"
        }
    }
}
