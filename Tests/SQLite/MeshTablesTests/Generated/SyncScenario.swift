/// A schema, its migrations, and what applications and operators do to several replicas of it.
///
/// Every step is valid in every state, so a scenario still runs after ``SyncShrinker`` has removed parts of it.
struct SyncScenario: Hashable {
    /// Statements that an application runs in one transaction.
    struct Transaction: Hashable {
        enum Route: Hashable {
            /// Another connection, which continues after a statement has failed.
            case application
            /// `SharedDatabase.write`, which rolls back when a statement fails.
            case library
            /// Another connection with all triggers disabled, which bypasses capture.
            case withoutTriggers
        }

        var statements: [String]
        var route: Route = .application
        var isRolledBack: Bool = false
        /// Whether a statement may change a primary key, which moves the row's values to another row.
        var changesKeys: Bool = false

        /// A temporary trigger runs before those of the library, and can end a statement but keep its change.
        var mayBypassCapture: Bool {
            route == .withoutTriggers
                || statements.contains {
                    $0.hasPrefix("CREATE TEMP") && $0.contains(" AFTER ")
                        && ($0.contains("RAISE(IGNORE") || $0.contains("RAISE(FAIL"))
                }
        }
    }

    /// The statements that take a database to the next `user_version`.
    struct Migration: Hashable {
        var statements: [String] = []
        /// Statements that remove the rows which would make the migration fail; it then runs without its backfill.
        var cleanup: [String] = []
        /// Statements that fill a new column.
        ///
        /// With one writer, only the writer runs them.
        var backfill: [String] = []
        /// Whether every replica fills a new column with a constant.
        var fillsColumn: Bool = false
        /// Whether it runs in one transaction.
        ///
        /// Otherwise an attached replica syncs after each statement.
        var isAtomic: Bool = true
    }

    enum BackupMethod: CaseIterable { case backupAPI, vacuumInto, copy }

    enum RestoreMethod: CaseIterable {
        case copy, move, moveWhileAttached, backupAPI, backupAPIWhileAttached
        /// Also restores the sidecar file, as the snapshot of a disk does.
        case copyWithSidecar
    }

    enum Step: Hashable {
        case write(replica: Int, Transaction)
        /// Stops the machine in the middle of a transaction.
        case crash(replica: Int, Transaction)
        /// Overwrites the first byte of a value with incremental blob I/O, which bypasses capture.
        case writeBlob(replica: Int, table: String, column: String)
        /// Sends batches; a `faultSeed` decides which of them are lost, duplicated and reordered.
        case send(from: Int, to: Int, faultSeed: UInt64?)
        /// Exchanges everything among all replicas.
        case sync
        case migrate(replica: Int, version: Int)
        /// Closes the library's connection until a later step needs it.
        case detach(replica: Int)
        /// Opens the library's connection, which collects the local changes but receives nothing.
        case attach(replica: Int)
        case unshare(replica: Int, table: String)
        case shareAgain(replica: Int)
        /// Compacts the log without waiting for the replica `ignoring`.
        case compact(replica: Int, ignoring: Int?)
        /// Takes a backup; unless `isCollected`, it may contain changes that the library has not collected yet.
        case backUp(replica: Int, BackupMethod, isCollected: Bool)
        /// Restores the latest backup of any replica, or else the file from before the sharing.
        case restore(replica: Int, RestoreMethod)
        case moveFile(replica: Int)
        /// Runs `VACUUM`, which changes root pages and hidden rowids.
        case vacuum(replica: Int)
    }

    /// What the replicas after the first one have of its rows.
    enum Start: CaseIterable { case empty, copyBeforeSharing, copyAfterSharing }

    enum Rule: Hashable {
        case counter, set
        case merge(String)
    }

    /// The columns by which a run checks that a child row still refers to the parent that its author chose.
    struct Link: Hashable {
        var child: Int
        var reference: Int
        /// The child's copy of the parent's `marker`, negated.
        var witness: Int
        var parent: Int
        var key: Int
        /// A value that is unique to one inserted row, and is never updated.
        var marker: Int
    }

    /// The name under which a rebuild keeps the original table, until the replicas converge.
    static let keptTable: String = "kept_table"

    /// Values in this range are written at most once in a scenario, so each identifies a write.
    static let uniqueValues: Range<Int64> = 7_000_000..<8_000_000

    var replicaCount: Int = 2
    /// Whether replicas never write concurrently, so that they must equal a plain SQLite database.
    var hasSingleWriter: Bool = true
    var start: Start = .empty
    var enforcesForeignKeys: Bool = false
    /// Whether the library collects changes without writing to the file, as in `mesh attach`.
    var defersBookkeeping: Bool = false
    /// Whether each row that a replica changes corresponds to the same kind of change at the writer.
    var comparesTriggerCounts: Bool = false
    /// Whether the run ends with the unnoticed loss of all undelivered batches, which verification must repair.
    var losesBatches: Bool = false
    var schema: [String] = []
    /// Statements that fill the tables before they are shared.
    var initialRows: [String] = []
    /// The statements that fill the tables of the other replicas, if they start ``Start/empty``.
    var otherInitialRows: [[String]] = [[], []]
    var migrations: [Migration] = []
    var steps: [Step] = []
    /// The id of each name that a shared table or one of its columns ever has.
    ///
    /// Renaming keeps the id.
    var ids: [String: Int] = [:]
    /// The merge rules, by column id.
    var rules: [Int: Rule] = [:]
    var links: [Link] = []
    /// The marker columns of all tables with unique integer keys.
    var markers: Set<Int> = []
    /// The columns that may repeat the value of another.
    var generatedColumns: Set<Int> = []
    /// A counter in a table with one row, to which each write adds a different power of four.
    var tally: Int?

    /// The same steps with concurrent writers, followed by a loss of batches.
    var losingBatches: SyncScenario {
        var scenario = self
        (scenario.losesBatches, scenario.hasSingleWriter) = (true, false)
        return scenario
    }
}
