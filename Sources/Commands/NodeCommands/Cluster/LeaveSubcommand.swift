import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh leave`: makes a running node leave its cluster permanently.
enum LeaveSubcommand {
    static let definition = Subcommand(
        name: "leave",
        group: .cluster,
        summary: "make a running node leave its mesh permanently",
        operands: "FOLDER",
        options: [
            Option(name: "--force", value: nil, summary: "even if some of its data is damaged or on no other node")
        ],
        details: """
            The node gives up its vote in the replicated log, notifies its peers and exits. No member trusts its key
            again. To stop a node temporarily, terminate its process instead.
            The node refuses to leave, and keeps running, unless a majority of the remaining voters is up. Otherwise
            they could not commit anything, not even the admission of another node.
            It also refuses unless other nodes confirm that they have stored its gossip state, its channels, its DHT
            values and its vault objects, and while one of its channels is damaged or its log has diverged. Each
            vault object that it can decrypt must be readable by another member.
            With --force it still hands over what it can, and prints what it leaves behind; the other nodes then warn.
            A node of an earlier release checks nothing. The command then warns, or refuses without --force if the
            folder has closed channels, a vault or a DHT from before a downgrade.
            """,
        exitStatuses: [
            .success: "the node is leaving",
            .usage: "invalid arguments, the node is not running, or it refused to leave",
        ],
        examples: [("mesh leave c", "the node in folder c")],
        operandKind: .wordAndFiles([]),
        run: { try await run($0) })

    private static func run(_ arguments: Arguments) async throws -> ExitStatus {
        guard arguments.operands.count == 1 else { throw UsageError("\"mesh leave\" needs one folder") }
        let (folder, isForced) = (NodeFolder(arguments.operands[0]), arguments.has("--force"))
        var client = try await folder.connect()
        let isOld = try !client.checksParameters()
        let (unchecked, ignored) = isOld ? try heldData(in: folder, &client) : ([], [])
        guard ignored.isEmpty || isForced else {
            throw UsageError(
                "the node has not left, because it is too old to hand over what a newer mesh has stored in its folder: "
                    + list(ignored),
                hint: "run it with this mesh and try again; to leave anyway, add --force")
        }
        let answer = try client.expect("POST", isForced ? "/leave?force" : "/leave")
        let warnings = try JSON(parsing: answer)["warnings"]?.strings ?? []
        for warning in warnings { Terminal.error("mesh: warning: \(Mesh.Problem.escaped(warning))") }
        if !(ignored + unchecked).isEmpty {
            Terminal.error(
                "mesh: warning: this node is too old to hand over its data (\(list(ignored + unchecked))); "
                    + "some writes may be only in its folder, and the other nodes do not warn of that")
        }
        if !(warnings + ignored + unchecked).isEmpty {
            Terminal.error("keep the node's folder; \(Mesh.Problem.offlineBackupAdvice)")
        }
        return .success
    }

    /// Names the data of a node of a released commit that may be on no other node.
    ///
    /// - Returns: What the node replicates without a confirmation, and what it ignores since a downgrade.
    private static func heldData(
        in folder: NodeFolder, _ client: inout ControlClient
    ) throws -> (unchecked: [String], ignored: [String]) {
        let keyCount = try JSON(parsing: client.expect("GET", "/status"))["keys"]?["state"]?.int ?? 0
        var channels = Set(try ChannelResolver.channelNames(&client))
        let ignored: [String]
        do {
            let inventory = try FolderInventory(of: folder.logPath)
            channels.formUnion(inventory.openChannels)
            ignored = inventory.unknownToReleases
        } catch {
            ignored = ["files that cannot be listed, because \(error)"]
        }
        return ((keyCount > 0 ? ["the gossip state"] : []) + channels.sorted().map { "channel \($0)" }, ignored)
    }

    private static func list(_ names: [String]) -> String {
        names.prefix(10).joined(separator: ", ") + (names.count > 10 ? " and \(names.count - 10) more" : "")
    }
}
