import Foundation
import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh restore`: creates the folders of a new cluster from a backup.
enum RestoreSubcommand {
    static let definition: Subcommand = Subcommand(
        name: "restore",
        group: .cluster,
        summary: "create the folders of a new cluster from a backup",
        operands: "FILE FOLDER...",
        options: InitSubcommand.definition.options.filter { !["--founders", "--peers"].contains($0.name) },
        details: """
            Works like "mesh init", but every node starts with the data in FILE, which "mesh backup" wrote. FILE can
            also be - for standard input, or the folder of a stopped node or a copy of it. The new cluster can have
            any size. Each FOLDER must be missing or empty, and none is created unless all of FILE is intact.
            The nodes get new keys and revoke the old ones, so surviving old nodes cannot connect to them. Settings
            and the trusted keys of other clusters are not restored. Only the first FOLDER gets the closed channels,
            as read-only copies. The new cluster runs Raft unless you add --consensus bft, whichever the old one ran.
            The vault's objects keep their owners and grants, so reading a private one needs an old node's key.
            See docs/guides/backups.md.
            """,
        exitStatuses: [
            .success: "the folders were created from a confirmed backup, or from the intact data of a stopped node",
            .failure: "the folders were created, but from an unconfirmed backup or a folder that has lost data",
            .usage: "invalid arguments, a damaged backup, or a folder that is not empty or cannot be written",
        ],
        examples: [
            ("mesh restore monday.backup x y z", "three nodes; then run \"mesh node run x\" and so on"),
            ("mesh restore monday.backup x --host 10.0.0.1", "one node, which others can join"),
            ("mesh restore copy-of-a x y z", "start from a copy of a node's folder"),
        ],
        operandKind: .wordAndFiles([]),
        run: { arguments in try await BackupReport.translatingErrors { try await run(arguments) } })

    private static func run(_ arguments: Arguments) async throws -> ExitStatus {
        guard let source = arguments.operands.first, arguments.operands.count > 1 else {
            throw UsageError(
                "\"mesh restore\" needs a backup and the folders of the new nodes",
                hint: "write \"mesh restore monday.backup x y z\"")
        }
        let folders = arguments.operands.dropFirst().map { NodeFolder($0) }
        try check(folders)
        signal(SIGXFSZ, SIG_IGN)
        let isBFT = try InitSubcommand.BFTOptions(arguments, folderCount: folders.count) != nil
        // The options are those of the new nodes, and must not override the settings of a folder that is read.
        let noOptions = try Arguments([], subcommand: definition)
        let contents = try await read(source, noOptions)
        try InitSubcommand.create(folders, arguments) { identities in
            let progress = BackupProgress("restoring")
            defer { progress.end() }
            do {
                let founding = isBFT ? try BFTFounding(contents, voters: identities) : nil
                let keys = identities.map(\.publicKey)
                for (number, (folder, key)) in zip(folders, keys).enumerated() {
                    progress.show("writing \(folder.path), \(number + 1) of \(folders.count)")
                    try contents.writeTrust(to: folder.trustPath, for: key)
                    try contents.write(
                        into: folder.logPath, voters: keys.map(\.id), includesClosedChannels: number == 0,
                        bft: founding.map { ($0, key) })
                }
                try folders[0].restoredChannels.write(Array(contents.summary.channels.keys))
            } catch {
                throw UsageError("nothing was restored: \(error)")
            }
        }
        var summary = contents.summary
        summary.path = source
        Terminal.print(BackupReport.text(summary, "restored"))
        if summary.channels.keys.contains(where: { ClosedChannelName(qualified: $0) != nil }) {
            Terminal.print("Closed channels are read-only, and only in \(folders[0].path): no new node is a member.")
            Terminal.print("No other node can replace them if its log is lost, so keep the backup.")
        }
        printNeededKeys(summary, source: source, node: folders[0].path)
        Terminal.print("Add your own settings to each folder, and run \"mesh node run \(folders[0].path)\" and so on.")
        if Files.isFolder(source) == true {
            let original = NodeFolder(source)
            DiscardedDataWarning.print(for: try OfflineBackup(original, noOptions).source, in: original)
        }
        guard summary.gaps.contains(where: { $0 != OfflineBackup.gap }) else { return .success }
        Terminal.error("mesh: \(source) may lack data, for the reasons above; prefer another copy if there is one")
        return .failure
    }

    /// Says what the new nodes cannot do without the keys of the old ones.
    private static func printNeededKeys(_ backup: Backup, source: String, node: String) {
        if backup.ownedDHTValueCount > 0 {
            let values = Units.counted(backup.ownedDHTValueCount, "DHT value", "DHT values")
            Terminal.print("Old keys own \(values), which the new nodes can read with --owner but cannot change.")
        }
        guard backup.vaultObjectCount > 0 else { return }
        let file = source == "-" || Files.isFolder(source) == true ? "BACKUP" : source
        Terminal.print(
            """
            The vault's objects still belong to the old keys, so no new node can change them. With a folder OLD that
            has the file "key" of an old node:
              mesh vault get \(node) NAME --key OLD [--owner KEY]    reads what that key owns or was granted
              mesh vault read \(node) DOCUMENT --key OLD [--owner KEY]    does the same for a shared document
              mesh vault restore \(node) \(file) --key OLD    copies what it owns to the key of \(node), without grants
            Public and frozen objects need no key, only --owner.
            """)
    }

    /// Throws unless the folders are separate from each other, and missing or empty.
    private static func check(_ folders: [NodeFolder]) throws {
        let paths = folders.map { URL(fileURLWithPath: $0.path).resolvingSymlinksInPath().path + "/" }
        for (folder, path) in zip(folders, paths) {
            guard paths.count(where: { path.hasPrefix($0) }) == 1 else {
                throw UsageError("\(folder.path): is named twice, or is inside another of the folders")
            }
            guard let isFolder = Files.isFolder(folder.path) else { continue }
            // The root of a new volume contains lost+found.
            guard isFolder,
                try FileManager.default.contentsOfDirectory(atPath: folder.path).allSatisfy({ $0 == "lost+found" })
            else {
                throw UsageError(
                    "\(folder.path): is not an empty folder, and a restore never overwrites data",
                    hint: "choose a new folder, or move this one away; the backup is the first operand")
            }
        }
    }

    private static func read(_ source: String, _ arguments: Arguments) async throws -> BackupContents {
        let progress = BackupProgress("reading \(source)")
        defer { progress.end() }
        guard Files.isFolder(source) != true else {
            return try await BackupContents(OfflineBackup(NodeFolder(source), arguments))
        }
        return try BackupContents(reading: BackupReport.input(source)) { progress.show("reading \(source)", $0) }
    }
}
