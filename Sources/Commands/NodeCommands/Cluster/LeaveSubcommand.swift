import MeshControl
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
        let answer = try client.expect("POST", isForced ? "/leave?force" : "/leave")
        let warnings = try JSON(parsing: answer)["warnings"]?.strings ?? []
        for warning in warnings { Terminal.error("mesh: warning: \(Mesh.Problem.escaped(warning))") }
        if !warnings.isEmpty {
            Terminal.error("keep the node's folder; \(Mesh.Problem.offlineBackupAdvice)")
        }
        return .success
    }
}
