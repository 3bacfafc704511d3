import CommandArguments
import FoundationEssentials
import Glibc
import MeshCore
import MeshFollowers
import MeshRuntime
import MeshTables
import SQLitePages

/// `mesh attach` for a database with one writer.
struct OneWriterCommand {
    /// The options that only such a database has, and those that it shares with the others.
    private static let ownOptions: [String] = [
        "--writer", "--follow", "--take-over", "--force", "--detach", "--one-writer",
    ]
    private static let commonOptions: [String] = [
        "--name", "--status", "--json", "--metrics", "--verify", "--verify-interval",
    ]

    private let options: AttachOptions
    /// Without symbolic links, as in the names of SQLite's own files.
    private let path: String
    /// The mask with which this process was started.
    private let mask: mode_t

    /// Returns `nil` if the command line is about a database with several writers.
    init?(_ options: AttachOptions, umask: mode_t) throws {
        (self.options, mask, path) = (options, umask, Self.resolved(options.path))
        if !options.given.contains(where: Self.ownOptions.contains), !RoleFile.exists(beside: path) {
            guard options.given.allSatisfy(Self.commonOptions.contains), try !sharesTables() else { return nil }
        }
        if let other = options.given.first(where: { !(Self.ownOptions + Self.commonOptions).contains($0) }) {
            throw UsageError("\(other) is for several writers; with one writer, the whole file is shared as it is")
        }
        guard options["--writer"] == nil || options["--follow"] == nil else {
            throw UsageError("--writer and --follow cannot be combined")
        }
        guard options["--force"] == nil || options.action == "--take-over" else {
            throw UsageError("--force needs --take-over")
        }
    }

    /// Performs the action, and returns the exit status.
    func run() throws -> Int32 {
        func ask(_ request: ControlSocket.Request) throws -> Int32 {
            try ControlSocket.ask(request, options, database: path) ? 0 : 1
        }
        if let name = options["--name"], options.action != "--detach", let own = try RoleFile.read(beside: path)?.name,
            name != own
        {
            throw UsageError("\(options.path) is attached as \"\(own)\"; run --detach before you change that")
        }
        switch options.action {
        case "--status": return try showStatus(options["--json"] == nil ? .text : .json) ? 0 : 1
        case "--metrics": return try showStatus(.metrics) ? 0 : 1
        case "--verify": return try ask(.verify)
        case "--take-over": return try ask(.takeOver(isForced: options["--force"] != nil))
        case "--detach": return try detach()
        default: return try attach()
        }
    }

    private func sharesTables() throws -> Bool {
        try FileManager.default.fileExists(atPath: path) && (SQLiteStore.sharesTables(path) || isSharedOnlyByRecords())
    }

    /// A migration may have rebuilt every shared table, and so removed all triggers.
    private func isSharedOnlyByRecords() throws -> Bool {
        try options["--writer"] == nil && options["--follow"] == nil && SharedDatabase.hasBookkeeping(path)
    }

    private func showStatus(_ format: AttachmentStatus.Format) throws -> Bool {
        if let result = try ControlSocket.send(.status(format), node: options.folder, database: path) { return result }
        let role: RoleFile? = try RoleFile.read(beside: path)
        if role == nil { try requireFile() }
        for line in ReplicaStatus(role, path: path).lines(format) { Console.printVerbatim(line) }
        return format == .metrics
    }

    /// Follows the links of a path, even to a file that does not exist yet.
    private static func resolved(_ path: String) -> String {
        var url: URL = URL(fileURLWithPath: path)
        // Linux follows as many.
        for _ in 0..<40 {
            let folder: URL = url.deletingLastPathComponent().resolvingSymlinksInPath()
            url = folder.appendingPathComponent(url.lastPathComponent)
            guard let target = try? FileManager.default.destinationOfSymbolicLink(atPath: url.path) else { break }
            url = target.hasPrefix("/") ? URL(fileURLWithPath: target) : folder.appendingPathComponent(target)
        }
        return url.path
    }

    private func lock() throws(UsageError) -> LockFile {
        let lock: LockFile? = try LockFile(beside: path)
        if let lock, !ControlSocket.isListening(node: options.folder, database: path) { return lock }
        lock?.removeUnlessAttached()
        throw UsageError("\(options.path): another \"mesh attach\" is running for this database")
    }

    /// Creates a follower's file unless it exists.
    ///
    /// If this is root, the folder's owner is probably the application.
    private func createFile() -> Bool {
        let file: Int32 = unsafe open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard file >= 0 else { return false }
        var folder: stat = stat()
        let parent: String = URL(fileURLWithPath: path).deletingLastPathComponent().path
        if geteuid() == 0, unsafe fstatat(AT_FDCWD, parent, &folder, 0) == 0 {
            _ = fchown(file, folder.st_uid, folder.st_gid)
        }
        close(file)
        return true
    }

    private func requireFile() throws(UsageError) {
        guard FileManager.default.fileExists(atPath: path) else {
            throw UsageError("\(options.path): there is no such file")
        }
    }

    /// Ends the sharing of tables, and keeps all that the bookkeeping knows.
    private func endSharing() throws {
        guard !RoleFile.exists(beside: path), FileManager.default.fileExists(atPath: path),
            try SharedDatabase.hasBookkeeping(path)
        else { return }
        guard Attach.lock(path) else {
            throw UsageError("\(options.path): another \"mesh attach\" is running for this database")
        }
        let backups = (1...).lazy.map { "\(path)-mesh-before-\($0)" }
        let backup: String = backups.first { !FileManager.default.fileExists(atPath: $0) } ?? ""
        let count: Int = try SharedDatabase(recovered: path).detach(backingUpTo: backup)
        SidecarFile.inheritPermissions(backup, from: path)
        Console.print("\(options.path) no longer shares tables; \(backup) is the file as it was")
        if count > 0 {
            Console.print("its conflicts and parked rows are in the table \(SharedDatabase.keptValuesTable)")
        }
    }

    private func detach() throws -> Int32 {
        try requireFile()
        let lock: LockFile = try lock()
        defer { lock.removeUnlessAttached() }
        try endSharing()
        // First, so that no crash leaves a writer's record beside a file that has since lived on its own.
        if RoleFile.exists(beside: path) { try FileManager.default.removeItem(atPath: path + RoleFile.suffix) }
        guard try SQLiteStore.makeWritable(path) else { throw PageFailure("the database is locked; try again") }
        Console.print("\(options.path) is an ordinary database now; programs must open it again to write")
        return 0
    }

    private func attach() throws -> Int32 {
        let interval: Double = try options.verifyInterval
        let application: Application? = options.command.isEmpty ? nil : try Application(options.command, umask: mask)
        if !RoleFile.exists(beside: path) {
            _ = try options.name
            if options["--writer"] != nil, application == nil { try requireFile() }
        }
        let lock: LockFile = try lock()
        defer { lock.removeUnlessAttached() }
        let saved: RoleFile? = try RoleFile.read(beside: path)
        let name: String = try saved?.name ?? options.name
        if options["--one-writer"] != nil { try endSharing() }
        if saved == nil, try sharesTables() {
            throw UsageError("\(options.path) shares tables among several writers; add --one-writer to end that")
        }
        Termination.handleSignals()
        let relay: RelayClient = RelayClient(folder: options.folder, name: name)
        let socket: ControlSocket = try ControlSocket(node: options.folder, database: path)
        defer { socket.remove() }
        let enrolment: EnrolmentLoop = EnrolmentLoop(
            name: name, path: path, options: options, relay: relay, socket: socket)
        guard let (record, pageSize) = try saved.map({ ($0.record, nil) }) ?? enrolment.run() else { return 0 }
        if record.database != 0 { NameRegistry(folder: options.folder, name: name).enterInBackground(record.database) }
        let existed: Bool = !createFile()
        SidecarFile.inheritPermissions(path + LockFile.suffix, from: path)
        var role: RoleFile = RoleFile(name: name, record: record)
        let store: SQLiteStore = try SQLiteStore(path, newPageSize: pageSize) { [path] record throws(PageFailure) in
            role.record = record
            try role.save(beside: path)
        }
        role.owner = try FileIdentity(of: path)
        let isSameFile: Bool = saved.map { existed && $0.owner.isSameFile(as: role.owner) } ?? true
        if !isSameFile { lock.note(syncTime: 0) }
        let replica: Replica<SQLiteStore> = try Replica(
            store, record: record, isSameFile: isSameFile, at: SystemClock.now.elapsed)
        try role.save(beside: path)
        return ReplicaLoop(
            replica, name: name, path: path, lock: lock, relay: relay, socket: socket, rescanInterval: interval
        )
        .run(application)
    }
}
