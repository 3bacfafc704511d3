import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh backup`: saves the data of a cluster in one file, or verifies such a file.
enum BackupSubcommand {
    static let definition: Subcommand = Subcommand(
        name: "backup",
        group: .cluster,
        summary: "save the data of a running cluster in one file, or verify such a file",
        operands: "FOLDER FILE | --verify FILE...",
        options: [
            Option(name: "--verify", value: nil, summary: "check backup files and show what they contain"),
            Option(name: "--offline", value: nil, summary: "read the folder of a stopped node instead"),
            Option(
                name: "--timeout", value: "D", summary: "how long each step waits for other nodes (default: 10s)"),
            AcceptedOmissions.option,
            Option(name: "--json", value: nil, summary: "print one JSON object per file"),
        ],
        details: """
            FOLDER is any running node. FILE gets the replicated store, the gossip state, the channels, the DHT and the
            vault from all nodes, with every write that was acknowledged before the command began.
            If that cannot be confirmed, for example because a member is down, the backup is still saved and the
            reasons are printed. It then never replaces an existing backup, but becomes FILE.unconfirmed.
            A replaced backup with data that the cluster may have lost since stays as FILE.kept-N.
            A backup with --offline is always unconfirmed.
            A closed channel is included only if this node may read it; the report lists what was omitted.
            An omission makes the backup incomplete, and fails the command unless you accept it by its id.
            The vault's private objects stay encrypted, and the report lists the keys that decrypt them. Keep those.
            FILE appears atomically, only its owner can read it, and it contains no private key. FILE can be - for
            standard output, or for standard input with --verify. "mesh restore" creates a new cluster from it.
            """,
        exitStatuses: [
            .success:
                "the backup was saved, or every file is intact, and nothing is missing that you have not accepted",
            .failure: "the backup was saved, but is unconfirmed or omits data; --verify: that, or a file is damaged",
            .usage: "invalid arguments, or no backup was saved; --verify: a file cannot be read",
            .interrupted: "interrupted by a signal; no backup was saved",
        ],
        examples: [
            ("mesh backup a monday.backup", "back up the cluster through node a"),
            ("mesh backup --verify monday.backup", "check every byte, and show what the file contains"),
            ("mesh backup a - | gzip > monday.backup.gz", "write to a pipe"),
        ],
        operandKind: .wordAndFiles([]),
        run: { try await run($0) })

    private static func run(_ arguments: Arguments) async throws -> ExitStatus {
        let accepted = try AcceptedOmissions(arguments)
        if arguments.has("--verify") { return try verify(arguments, accepted) }
        guard arguments.operands.count == 2 else {
            throw UsageError(
                "\"mesh backup\" needs the folder of a node and a file", hint: "write \"mesh backup a monday.backup\"")
        }
        let (folder, path) = (NodeFolder(arguments.operands[0]), arguments.operands[1])
        guard path != "-" || !Platform.isTerminal(STDOUT_FILENO) else {
            throw UsageError("a backup is binary, and standard output is a terminal", hint: "name a file")
        }
        if path != "-" { try checkIsOutsideLogs(path, of: folder) }
        // Exceeding the file size limit must be reported as an error, not kill the process.
        signal(SIGXFSZ, SIG_IGN)
        let backup = try await BackupReport.translatingErrors { try await save(folder, to: path, arguments) }
        let isJSON = arguments.has("--json")
        let report = isJSON ? "\(BackupReport.json(backup))" : BackupReport.text(backup, "saved")
        if path == "-" { Terminal.error(report) } else { Terminal.print(report) }
        if let kept = backup.keptPath, let reason = backup.keptReason {
            Terminal.error("mesh: warning: the previous backup is kept as \(kept), because \(reason)")
        }
        guard !backup.gaps.isEmpty else { return accepted.check(backup) }
        if arguments.has("--offline") {
            DiscardedDataWarning.print(for: try OfflineBackup(folder, arguments).source, in: folder)
        }
        let advice =
            backup.gaps == [OfflineBackup.gap]
            ? "only a running cluster can confirm a backup" : "fix the cause and make another one"
        Terminal.error("mesh: the backup may lack acknowledged writes; \(advice)")
        return .failure
    }

    private static func save(_ folder: NodeFolder, to path: String, _ arguments: Arguments) async throws -> Backup {
        let timeout = try OptionValueParser.interval(arguments.value("--timeout") ?? "10s")
        guard timeout >= .milliseconds(1), timeout <= .seconds(3_600) else {
            throw UsageError("--timeout must be between 1ms and 1h")
        }
        let offline = arguments.has("--offline") ? try OfflineBackup(folder, arguments) : nil
        if offline == nil { try await checkIsRunning(folder) }
        let file = path == "-" ? nil : try BackupFile(path)
        let signals = SignalHandler { [temporary = file?.temporaryPath] in
            if let temporary { Platform.removeFile(temporary) }
            Terminal.tryError("mesh: interrupted; no backup was saved")
            _exit(ExitStatus.interrupted.rawValue)
        }
        defer { signals.cancel() }
        let progress = BackupProgress(offline == nil ? "waiting for the other nodes" : "reading \(folder.path)")
        defer { progress.end() }
        // Verify what arrives, so that a saved backup is known to be readable.
        var reader = BackupReader("the backup from \(folder.path)")
        var byteCount = 0
        func take(_ bytes: ArraySlice<UInt8>) throws {
            try reader.add(bytes)
            if let file { try file.append(bytes) } else { Terminal.writeExactly(Array(bytes)) }
            byteCount += bytes.count
            progress.show("saving", byteCount)
        }
        if let offline {
            _ = try await offline.write { try take($0[...]) }
        } else {
            // The node is silent while it waits for others, which it does up to six times in a row.
            var client = try ControlClient(folder: folder.path, timeout: timeout * 6 + .seconds(30))
            do {
                try client.download("/backup?timeout=\(timeout.nanoseconds / 1_000_000)") { try take($0) }
            } catch let error as BackupError {
                throw error
            } catch {
                throw UsageError("no backup was saved: \(error)")
            }
        }
        var backup = try reader.finish()
        backup.path = path
        return try file?.commit(backup, uptime: offline == nil ? try? uptime(of: folder) : nil) ?? backup
    }

    private static func uptime(of folder: NodeFolder) throws -> Interval? {
        var client = try ControlClient(folder: folder.path, timeout: .seconds(10))
        return try JSON(parsing: client.expect("GET", "/status"))["uptime"]?.int.map { .seconds(Int64($0)) }
    }

    /// Refuses a file below the log folder of any node, which manages the files there and loses them together.
    static func checkIsOutsideLogs(_ path: String, of folder: NodeFolder) throws {
        let ownLog = URL(fileURLWithPath: folder.logPath).resolvingSymlinksInPath().path
        // Links are resolved only in a path that exists.
        var parent = URL(fileURLWithPath: path).resolvingSymlinksInPath().deletingLastPathComponent()
            .resolvingSymlinksInPath()
        while parent.pathComponents.count > 1 {
            let owner = NodeFolder(parent.deletingLastPathComponent().path)
            let isLog = parent.path == owner.logPath && Files.exists(owner.keyPath) && Files.exists(owner.settingsPath)
            guard !isLog, parent.path != ownLog else {
                throw UsageError(
                    "\(path) is in the log folder of a node, and would be lost with it; no backup was saved",
                    hint: "name a file elsewhere, preferably on another disk")
            }
            parent.deleteLastPathComponent()
        }
    }

    private static func checkIsRunning(_ folder: NodeFolder) async throws {
        do { _ = try await folder.connect() } catch let error as UsageError where Files.exists(folder.logPath) {
            throw UsageError(error.message, hint: "name a running node, or read this folder with --offline")
        }
    }

    private static func verify(_ arguments: Arguments, _ accepted: AcceptedOmissions) throws -> ExitStatus {
        guard !arguments.operands.isEmpty else { throw UsageError("\"mesh backup --verify\" needs a file") }
        if let other = ["--offline", "--timeout"].first(where: arguments.has) {
            throw UsageError("\(other) cannot be combined with --verify")
        }
        var worst = ExitStatus.success
        for path in arguments.operands {
            let progress = BackupProgress("verifying \(path)")
            let result = Result {
                try Backup.verify(BackupReport.input(path)) { progress.show("verifying \(path)", $0) }
            }
            progress.end()
            switch result {
            case .success(let backup):
                Terminal.print(
                    arguments.has("--json") ? "\(BackupReport.json(backup))" : BackupReport.text(backup, "intact"))
                let hasGaps: Bool = backup.gaps.contains { $0 != OfflineBackup.gap }
                if hasGaps { Terminal.error("mesh: \(path) may lack acknowledged writes") }
                worst = ReplaySubcommand.worse(worst, hasGaps ? .failure : accepted.check(backup))
            case .failure(let error):
                let isDamage = (error as? BackupError)?.isDamage == true
                let verdict = isDamage ? "damaged" : "unreadable"
                let json: JSON = ["file": .text(path), "verdict": .text(verdict), "failure": .text("\(error)")]
                Terminal.print(arguments.has("--json") ? "\(json)" : "\(Terminal.red(verdict))  \(error)")
                worst = ReplaySubcommand.worse(worst, isDamage ? .failure : .usage)
            }
        }
        return worst
    }
}

extension OfflineBackup {
    /// Prepares to read the folder of a stopped node.
    init(_ folder: NodeFolder, _ arguments: Arguments) throws {
        let identity = try folder.identity()
        let settings = try NodeSettings(folder, arguments)
        self.init(folder.logPath, settings.configuration(identity, folder), settings.transport(identity, folder))
    }
}
