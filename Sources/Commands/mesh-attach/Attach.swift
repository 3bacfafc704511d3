import FoundationEssentials
import Glibc
import MeshCore
import MeshTables

/// The part of `mesh attach` that needs SQLite.
@main
enum Attach {
    private typealias UsageError = AttachOptions.UsageError

    /// The usage text is minimal, because `mesh attach` validates and documents the options.
    private static let usage = "mesh-attach does the work of \"mesh attach\", see \"mesh attach --help\""

    static func main() {
        // The files that this program creates are private to their owner; an existing one keeps its mode.
        _ = umask(0o077)
        SharedDatabase.disableMemoryStatistics()
        let arguments = CommandLine.arguments.dropFirst()
        if arguments.contains("--help") || arguments.contains("-h") { return Console.print(usage) }
        var path = ""
        do {
            let options = try AttachOptions(arguments)
            path = options.path
            guard FileManager.default.fileExists(atPath: path) else {
                throw UsageError("\(path): there is no such file")
            }
            exit(try run(options) ? 0 : 1)
        } catch let error as UsageError {
            fail("\(error.reason)\n\"mesh attach --help\" lists the options.")
        } catch {
            fail("\(path): \(error)")
        }
    }

    /// Performs the action of a command line, and returns whether its result is positive.
    private static func run(_ options: AttachOptions) throws -> Bool {
        switch options.action {
        case "--dry-run": return try dryRun(options)
        case "--status": return try showStatus(options["--json"] == nil ? .text : .json, options)
        case "--metrics": return try showStatus(.metrics, options)
        case "--verify": return try verify(options)
        case "--conflicts": try showConflicts(SharedDatabase.deferring(options.path))
        case "--restore", "--dismiss":
            let database = try SharedDatabase(options.path)
            let number = options["--restore"] ?? options["--dismiss"] ?? ""
            guard let conflict = try database.conflicts.first(where: { "\($0.id)" == number }) else {
                throw UsageError("there is no conflict \(number)")
            }
            if options.action == "--restore" { try database.restore(conflict) } else { try database.dismiss(conflict) }
        case "--unshare":
            let database = try SharedDatabase(options.path)
            for name in options.list("--unshare") { try database.unshare(name) }
        default:
            let syncLoop = try attach(options.tables, options)
            Console.print("\(options.path) is attached: \(try syncLoop.database.sharedTables.joined(separator: ", "))")
            syncLoop.run()
        }
        return true
    }

    private static func dryRun(_ options: AttachOptions) throws -> Bool {
        let tables = try options.tables
        guard !tables.isEmpty else { throw UsageError("--dry-run needs --tables") }
        let errors = try SharedDatabase.validationErrors(for: tables, in: options.path)
        for error in errors { Console.print(error) }
        guard errors.isEmpty else { return false }
        Console.print("these tables can be shared: \(tables.map { $0.name }.joined(separator: ", "))")
        for warning in try SharedDatabase.warnings(for: tables, in: options.path) { Console.print("note: \(warning)") }
        return true
    }

    /// Shares tables, and returns the loop that syncs the database.
    private static func attach(_ tables: [SharedTable], _ options: AttachOptions) throws -> SyncLoop {
        let (name, verifyInterval, path) = (try options.name, try options.verifyInterval, options.path)
        let database = try SharedDatabase.deferring(path)
        // The lock is lost if somebody deletes the sidecar file.
        guard lock(path), !ControlSocket.isListening(node: options.folder, database: path) else {
            throw UsageError("\(path): another \"mesh attach\" is running for this database")
        }
        // A service keeps its command line when a migration renames or drops one of the tables.
        let gone = try tables.filter { try database.wasShared($0.name) }
        for table in gone { Console.print("--tables names \(table.name), which was renamed or dropped") }
        let (present, known) = (tables.filter { !gone.contains($0) }, try database.sharedTables)
        try database.checkKeyCollations(of: present)
        try database.share(present)
        // Taking the write lock now spares the application's first commit.
        try database.flushBookkeeping()
        let new = present.filter { table in !known.contains { $0.folded == table.name.folded } }
        if !new.isEmpty {
            for warning in try SharedDatabase.warnings(for: new, in: path) { Console.print("note: \(warning)") }
        }
        if try database.sharedTables.isEmpty {
            let advice = options.action == nil ? "name some with --tables" : "attach it once without --verify"
            throw UsageError("no table is shared yet: \(advice)")
        }
        let channel = SyncChannel(folder: options.folder, name: name)
        return SyncLoop(database, path: path, channel: channel, verifyInterval: verifyInterval)
    }

    /// Takes a lock that prevents a second process from writing the same keys, and holds it until the process exits.
    static func lock(_ path: String) -> Bool {
        let sidecar = URL(fileURLWithPath: path).resolvingSymlinksInPath().path + "-mesh"
        let file = unsafe open(sidecar, O_RDONLY | O_CLOEXEC)
        return file < 0 || flock(file, LOCK_EX | LOCK_NB) == 0
    }

    private static func showStatus(_ format: AttachmentStatus.Format, _ options: AttachOptions) throws -> Bool {
        do {
            let result = try ControlSocket.send(.status(format), node: options.folder, database: options.path)
            if let result { return result }
        } catch {
            guard format == .metrics else { throw error }
            for line in AttachmentStatus.lines(format, failure: "\(error)") { Console.printVerbatim(line) }
            return true
        }
        let database = try SharedDatabase.deferring(options.path)
        for line in try AttachmentStatus(database, RowCounts(database)).lines(format) { Console.printVerbatim(line) }
        return format == .metrics
    }

    /// Asks the running attachment to verify the database, or else attaches it for as long as that takes.
    private static func verify(_ options: AttachOptions) throws -> Bool {
        try ControlSocket.send(.verify, node: options.folder, database: options.path) ?? attach([], options).verify()
    }

    private static func showConflicts(_ database: SharedDatabase) throws {
        for conflict in try database.conflicts { Console.print("\(conflict.id): \(conflict)") }
        for parked in try database.parkedRows {
            let row = parked.row.map { $0.description }.joined(separator: ", ")
            Console.print("\(parked.table): \(row) is parked: \(parked.reason)")
        }
        for orphan in try database.orphans { Console.print(orphan) }
        for changes in try database.waitingChanges { Console.print("remote changes are waiting for \(changes.reason)") }
        for column in try database.columnsWithOtherRules { Console.print(StatusLog.otherRuleNotice(for: column)) }
    }

    private static func fail(_ text: String) -> Never {
        for line in "mesh: \(text)".split(separator: "\n") { Console.print(line, to: STDERR_FILENO) }
        exit(2)
    }
}
