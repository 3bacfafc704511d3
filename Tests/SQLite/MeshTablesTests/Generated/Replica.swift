import Foundation
import MeshCore
import MeshTables

/// A database file in a ``SyncRun``, with the application's connection and, while it is attached, the library's.
final class Replica {
    /// The files that the library keeps next to a database.
    static let sidecars: [String] = ["-mesh", "-mesh-pending"]

    let index: Int
    private(set) var path: String
    private(set) var attached: SharedDatabase? { willSet { pastNotices = notices } }
    private var pastNotices: [String] = []
    /// The ids of the tables that the operator has stopped sharing.
    var unshared: Set<Int> = []
    /// The ids of the tables that have been shared since the database was attached.
    private var shared: Set<Int> = []
    /// Whether the library has yet to see a migration.
    var hasUnseenMigration: Bool = false
    /// Whether the file is a backup with uncollected changes that the library has not opened yet.
    var hasInheritedChanges: Bool = false
    /// Whether the file was restored together with its sidecar, which only a peer can reveal, and has not synced since.
    var isRolledBack: Bool = false
    private(set) var wasPaused: Bool = false
    private var connection: ExternalWriter?
    private var cache: ContentsCache = ContentsCache()
    private let scenario: SyncScenario
    private let clock: () -> Instant

    init(index: Int, path: String, scenario: SyncScenario, clock: @escaping () -> Instant) {
        self.index = index
        self.path = path
        self.scenario = scenario
        self.clock = clock
    }

    var name: String { ["a", "b", "c"][index] }

    /// All that the library has logged.
    var notices: [String] {
        pastNotices += attached?.takeNotices() ?? []
        return pastNotices
    }

    var hasKeptTable: Bool { get throws { try application().tableNames().contains(SyncScenario.keptTable) } }

    var usesWAL: Bool { index != 1 }

    /// The application's connection.
    func application() throws -> ExternalWriter {
        if let connection { return connection }
        guard let opened = ExternalWriter(path) else { throw SyncFailure(.application, "\(name) cannot be opened") }
        opened.replaceRandom(seed: UInt64(clock().nanoseconds))
        // The page size and the encoding must be set before the journal mode creates the file. Small pages are faster.
        opened.run("PRAGMA page_size = 1024; PRAGMA secure_delete = OFF")
        opened.run(scenario.schema.first { $0.hasPrefix("PRAGMA encoding") } ?? "")
        opened.run("PRAGMA synchronous = OFF; PRAGMA journal_mode = \(usesWAL ? "WAL" : "DELETE")")
        opened.run("PRAGMA foreign_keys = \(scenario.enforcesForeignKeys); PRAGMA busy_timeout = 0")
        connection = opened
        return opened
    }

    func contents() throws -> [Int: TableContents] { try cache.contents(of: application(), ids: scenario.ids) }

    /// The library's connection.
    ///
    /// Opening it shares the tables, as starting `mesh attach` does.
    func database() throws -> SharedDatabase {
        (hasUnseenMigration, hasInheritedChanges) = (false, false)
        if let attached {
            try answerPause(of: attached)
            return attached
        }
        _ = try application()
        let database = try SharedDatabase(recovered: path, clock: clock) { [clock] in
            // The clock never repeats a time, so each opening gets other numbers, and a run replays.
            Random(seed: UInt64(clock().nanoseconds)).bits(1)
        }
        _ = try database.rows("PRAGMA synchronous = OFF")
        // Writes were made at various times before their capture.
        var count: UInt64 = 0
        database.timeOfWrite = { _, now in
            count += 1
            return now - .milliseconds(Int64(Random(seed: count).bits(1) % 4) * 50)
        }
        // As in `mesh attach`, but with slices of two rows.
        (database.pace.defersBookkeeping, database.pace.worksInSlices) = (
            scenario.defersBookkeeping, scenario.defersBookkeeping
        )
        (database.pace.rowCount, database.pace.pause) = (2, { count, _ in count })
        // Half of the processes rehearse nearly every migration.
        if Random(seed: database.author.rawValue).bits(1) % 2 == 0 { database.pace.rowLimit = 4 }
        attached = database
        try shareTables(again: true)
        return database
    }

    /// Shares the tables that are new or no longer in ``unshared``, or all of them `again`.
    func shareTables(again: Bool = false) throws {
        guard let attached else { return }
        try answerPause(of: attached, mayLackTables: true)
        shared = again ? [] : shared.subtracting(unshared)
        var tables: [SharedTable] = []
        for (id, contents) in try contents().sorted(by: { $0.key < $1.key }) where !unshared.contains(id) {
            guard shared.insert(id).inserted else { continue }
            var table = SharedTable(contents.name)
            for (name, column) in zip(contents.columns, contents.columnIDs) {
                switch column.flatMap({ scenario.rules[$0] }) {
                case .counter: table.counters.append(name)
                case .set: table.sets.append(name)
                case .merge(let expression): table.merges[name] = expression
                case nil: break
                }
            }
            tables.append(table)
        }
        if !tables.isEmpty { try attached.share(tables) }
        try answerPause(of: attached, mayLackTables: true)
    }

    /// Does what an operator does who has meant each migration.
    ///
    /// - Parameter mayLackTables: Whether a new table, to which others may refer, has yet to be shared.
    private func answerPause(of database: SharedDatabase, mayLackTables: Bool = false) throws {
        guard connection?.isInTransaction != true else { return }
        for _ in 0..<8 {
            guard let reason = try database.pauseReason else { return }
            wasPaused = true
            if let range = reason.range(of: "or run --unshare ") {
                try database.unshare(String(reason[range.upperBound...].prefix { $0 != "\n" }))
            } else if reason.contains("--resume local") {
                // This throws if there is another reason, which the next round answers.
                try? database.resume(keeping: .local)
            } else if reason.contains("add that to --tables") {
                return mayLackTables ? () : try shareTables(again: true)
            } else {
                break
            }
        }
        throw SyncFailure(.termination, "\(name) is paused: \(try database.pauseReason ?? "")")
    }

    func detach() { attached = nil }

    /// Closes both connections, which leaves the whole database in one file.
    func close() {
        connection = nil
        attached = nil
    }

    // MARK: - Files

    func backUp(to target: String, by method: SyncScenario.BackupMethod) throws {
        let application = try application()
        var isDone = true
        switch try method == .vacuumInto && application.isDamagedByVacuum() ? .backupAPI : method {
        case .backupAPI: isDone = ExternalWriter(target).map(application.backUp) ?? false
        case .vacuumInto: isDone = application.run("VACUUM INTO '\(target.replacingOccurrences(of: "'", with: "''"))'")
        case .copy:
            isDone = application.run("PRAGMA wal_checkpoint(TRUNCATE)")
            try Self.copy(path, to: target)
        }
        guard isDone else { throw SyncFailure(.application, "\(name) cannot be backed up: \(application.lastError)") }
        for suffix in Self.sidecars { try Self.copy(path + suffix, to: target + suffix) }
    }

    func restore(_ backup: String, by method: SyncScenario.RestoreMethod) throws {
        // SQLite would apply a journal that a crash has left to the restored file, unless a read recovers it first.
        _ = try contents()
        unshared = []
        // The library compares the times of changes with that of the restore, and file times have a coarse resolution.
        usleep(12_000)
        defer { usleep(2_000) }
        switch method {
        case .copy, .copyWithSidecar:
            close()
            for suffix in [""] + (method == .copy ? [] : Self.sidecars) {
                try Self.copy(backup + suffix, to: path + suffix)
            }
        case .move, .moveWhileAttached:
            // SQLite would apply the write-ahead log of an open database to the file that replaces it.
            if try method == .move || application().text("PRAGMA journal_mode") == "wal\n" { close() }
            try Self.copy(backup, to: path + ".new")
            try FileManager.default.removeItem(atPath: path)
            try FileManager.default.moveItem(atPath: path + ".new", toPath: path)
            let isNoticed = attached?.noticesReplacement() ?? true
            close()
            guard isNoticed else { throw SyncFailure(.libraryError, "\(name) keeps using a file that was replaced") }
        case .backupAPI, .backupAPIWhileAttached:
            if method == .backupAPI { detach() }
            guard try ExternalWriter(backup)?.backUp(to: application()) == true else {
                throw SyncFailure(.application, "\(name) cannot be restored: \(try application().lastError)")
            }
            _ = try attached?.progress
            try shareTables(again: true)
        }
    }

    /// Renames the database file, and leaves its sidecar files behind.
    func move() throws {
        close()
        try FileManager.default.moveItem(atPath: path, toPath: path + "2")
        path += "2"
    }

    /// Leaves the files as a power failure would in the middle of a transaction.
    func crash(during statements: [String]) throws {
        let suffixes = ["", "-journal", "-wal"] + Self.sidecars
        do {
            let application = try application()
            // A small cache makes SQLite write pages before the commit.
            application.run("PRAGMA cache_size = 1; BEGIN IMMEDIATE")
            for statement in statements where application.isInTransaction { application.run(statement) }
            for suffix in suffixes { try Self.copy(path + suffix, to: path + ".crash" + suffix) }
        }
        close()
        for suffix in suffixes { try Self.copy(path + ".crash" + suffix, to: path + suffix) }
    }

    /// Copies a file as `cp` does, so that an existing target keeps its inode; removes it if there is no source.
    static func copy(_ source: String, to target: String) throws {
        guard let data = FileManager.default.contents(atPath: source) else {
            try? FileManager.default.removeItem(atPath: target)
            return
        }
        try data.write(to: URL(fileURLWithPath: target))
    }
}

extension SharedDatabase {
    /// Whether the next use of the database reports that its file was replaced.
    fileprivate func noticesReplacement() -> Bool {
        do {
            _ = try progress
            return false
        } catch {
            return error == .replaced
        }
    }
}
