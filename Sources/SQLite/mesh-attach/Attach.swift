import CommandArguments
import FoundationEssentials
import Glibc
import MeshCore
import MeshTables
import SQLitePages

/// The part of `mesh attach` that needs SQLite.
@main
enum Attach {
    /// The usage text is minimal, because `mesh attach` validates and documents the options.
    private static let usage = "mesh-attach does the work of \"mesh attach\", see \"mesh attach --help\""

    static func main() {
        Application.becomeCommandIfAsked()
        // The files that this program creates are private to their owner; an existing one keeps its mode.
        let mask: mode_t = umask(0o077)
        SharedDatabase.disableMemoryStatistics()
        let arguments = CommandLine.arguments.dropFirst()
        if arguments.prefix(while: { $0 != "--" }).contains(where: { $0 == "--help" || $0 == "-h" }) {
            return Console.print(usage)
        }
        var path = ""
        do {
            let options = try AttachOptions(arguments)
            path = options.path
            if let command = try OneWriterCommand(options, umask: mask) { exit(try command.run()) }
            guard options.command.isEmpty else {
                throw UsageError("with several writers, start the application yourself")
            }
            guard FileManager.default.fileExists(atPath: path) else {
                throw UsageError("\(path): there is no such file")
            }
            exit(try run(options) ? 0 : 1)
        } catch let error as UsageError {
            fail("\(error.message)\n\"mesh attach --help\" lists the options.")
        } catch {
            fail("\(path): \(error)")
        }
    }

    /// Performs the action of a command line, and returns whether its result is positive.
    private static func run(_ options: AttachOptions) throws -> Bool {
        if options.action != "--dry-run", options.action != "--verify" {
            try LostSidecar.recover(of: options.path, from: options.folder, waits: options.action == nil)
        }
        switch options.action {
        case "--dry-run": return try dryRun(options)
        case "--status": return try showStatus(options["--json"] == nil ? .text : .json, options)
        case "--metrics": return try showStatus(.metrics, options)
        case "--verify": return try ControlSocket.ask(.verify, options)
        case "--conflicts": try showConflicts(SharedDatabase.inspecting(options.path))
        case "--dismiss" where options["--dismiss"] == "all": try SharedDatabase(recovered: options.path).dismissAll()
        case "--restore", "--dismiss":
            let database = try SharedDatabase(recovered: options.path)
            let number = options["--restore"] ?? options["--dismiss"] ?? ""
            guard let conflict = try database.conflicts.first(where: { "\($0.id)" == number }) else {
                throw UsageError("there is no conflict \(number)")
            }
            if options.action == "--restore" { try database.restore(conflict) } else { try database.dismiss(conflict) }
        case "--unshare":
            let database = try SharedDatabase(recovered: options.path)
            for name in options.list("--unshare") { try database.unshare(name) }
        case "--resume":
            guard let rows = KeptRows(rawValue: options["--resume"] ?? "") else {
                throw UsageError("--resume needs local or shared")
            }
            let database = try SharedDatabase.inspecting(options.path)
            guard try database.pauseReason != nil else { throw UsageError("syncing is not paused") }
            try database.resume(keeping: rows)
            for notice in database.takeNotices() { Console.print(notice) }
        case "--release":
            let database = try SharedDatabase.inspecting(options.path)
            try database.releaseHeldChanges()
            for notice in database.takeNotices() { Console.print(notice) }
        case "--revert-to": try revert(options)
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
        for line in errors.flatMap({ Console.lines(of: "\($0)") }) { Console.print(line) }
        guard errors.isEmpty else { return false }
        // Starting on a copy finds whatever else the start would refuse.
        let copy = try SharedDatabase(copyOf: options.path)
        do {
            _ = try options.verifyInterval
            try share(tables, options, in: copy)
            if let reason = try copy.pauseReason { throw TablesError.paused(reason) }
        } catch {
            for line in Console.lines(of: (error as? UsageError)?.message ?? "\(error)") { Console.print(line) }
            return false
        }
        Console.print("these tables can be shared: \(tables.map { $0.name }.joined(separator: ", "))")
        Console.print(
            "not checked: rules that only your application enforces, and values that it computes from what it has read")
        return true
    }

    private static func share(_ tables: [SharedTable], _ options: AttachOptions, in database: SharedDatabase) throws {
        // A service keeps its command line when a migration renames or drops one of the tables.
        let gone = try tables.filter { try database.wasShared($0.name) }
        for table in gone { Console.print("--tables names \(table.name), which was renamed or dropped") }
        try database.share(tables.filter { !gone.contains($0) })
        if !tables.isEmpty { try database.setUnlistedTables(options.unlistedTables) }
    }

    private struct Refusal: Error, CustomStringConvertible {
        let description: String
    }

    /// Shares tables, and returns the loop that syncs the database.
    private static func attach(_ tables: [SharedTable], _ options: AttachOptions) throws -> SyncLoop {
        let (verifyInterval, path) = (try options.verifyInterval, options.path)
        if try !SharedDatabase.hasBookkeeping(path) {
            // A file that is refused stays as it is.
            guard !tables.isEmpty else { throw UsageError("these options are for several writers, and need --tables") }
            let errors: [TablesError] = try SharedDatabase.validationErrors(for: tables, in: path)
            guard errors.isEmpty else { throw Refusal(description: errors.map { "\($0)" }.joined(separator: "\n")) }
            _ = try options.name
        }
        let database = try SharedDatabase.deferring(path)
        database.logProgress()
        // The lock is lost if somebody deletes the sidecar file.
        guard lock(path), !ControlSocket.isListening(node: options.folder, database: path) else {
            throw UsageError("\(path): another \"mesh attach\" is running for this database")
        }
        let former = try database.group
        let group = try options.group(remembered: former)
        try share(tables, options, in: database)
        // Taking the write lock now spares the application's first commit.
        try database.flushBookkeeping()
        if try database.sharedTables.isEmpty, try database.pauseReason == nil {
            throw UsageError("no table is shared: name some with --tables, or add --one-writer")
        }
        try database.join(group)
        if let former, former.name != group.name {
            Console.print("\(path) now syncs as \(group.name), not \(former.name)")
        }
        let channel = SyncChannel(folder: options.folder, name: group.name)
        return SyncLoop(database, path: path, group: group, channel: channel, verifyInterval: verifyInterval)
    }

    private static func revert(_ options: AttachOptions) throws {
        let backup = options["--revert-to"] ?? ""
        guard FileManager.default.fileExists(atPath: backup) else {
            throw UsageError("\(backup): there is no such file")
        }
        let database = try SharedDatabase(recovered: options.path)
        guard try !database.sharedTables.isEmpty else { throw UsageError("no table is shared yet") }
        let result = try database.revert(to: backup, of: options["--name"])
        for table in result.skipped { Console.print("\(table) stays as it is, because its rows can only be added") }
        let writes =
            "\(Console.count(result.count, "write")), including \(Console.count(result.deletionCount, "deletion"))"
        Console.print("went back to \(backup) with \(writes), which the attachment sends to all machines")
        let counts = try RowCounts(database)
        if counts.orphans + counts.parkedRows > 0 { Console.print("now \(counts.summary); --conflicts lists them") }
    }

    /// Takes a lock that prevents a second process from writing the same keys, and holds it until the process exits.
    static func lock(_ path: String) -> Bool {
        let sidecar = URL(fileURLWithPath: path).resolvingSymlinksInPath().path + "-mesh"
        SidecarFile.inheritPermissions(sidecar, from: path)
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
        let database = try SharedDatabase.inspecting(options.path)
        for line in try AttachmentStatus(database, RowCounts(database)).lines(format) { Console.printVerbatim(line) }
        return format == .metrics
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
        for line in Console.lines(of: "mesh: \(text)") { Console.print(line, to: STDERR_FILENO) }
        exit(2)
    }
}
