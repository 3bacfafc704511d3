import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh status`: shows the state of running nodes.
enum StatusSubcommand {
    static let definition = Subcommand(
        name: "status",
        group: .cluster,
        summary: "show running nodes and their view of the mesh",
        operands: "[FOLDER...]",
        options: [
            Option(name: "--json", value: nil, summary: "print one JSON object per node"),
            Option(name: "--watch", value: nil, summary: "refresh every second"),
            Option(
                name: "--can-lose", value: "PART", summary: "fail, and say why, if the \"disk\" or \"node\" is needed"),
            Option(name: "--acknowledge", value: "KIND", summary: "first clear the warnings of this kind"),
        ],
        details: """
            Without FOLDER, it shows the nodes in the current folder and its direct subfolders. A node without a
            process is "stopped"; one that does not respond within two seconds is "silent". The current problems
            of each node follow the table. A warning of a past loss, such as "writes-may-be-lost", lasts until
            you acknowledge it; other problems end with their cause.
            The column "can lose" says what you can take out now, one at a time. It shows "disk" once all replicas
            of the node's data have confirmed their copies, and "node" if nothing depends on its key either.
            """,
        exitStatuses: [
            .success: "every node is running, knows a leader and has no error",
            .failure:
                "a node has an error, knows no leader, is refilling, paused, stopped or silent, or is still needed",
            .usage: "invalid arguments, a folder contains no node, or there is no such warning to acknowledge",
        ],
        examples: [
            ("mesh status", "a table of all nodes here"), ("mesh status a --json", "JSON output"),
            ("mesh status c --can-lose disk", "before you replace the disk of c"),
        ],
        operandKind: .wordAndFiles([]),
        run: { arguments in
            if let kind = arguments.value("--acknowledge") { try await acknowledge(kind, in: arguments.operands) }
            return try await StatusTable.show(arguments)
        })

    private static func acknowledge(_ kind: String, in folders: [String]) async throws {
        guard !folders.isEmpty, !kind.isEmpty else {
            throw UsageError(
                "--acknowledge needs a kind and a folder",
                hint: "write \"mesh status a --acknowledge writes-may-be-lost\"")
        }
        var count = 0
        for folder in folders {
            var client = try await NodeFolder(folder).connect()
            let answer = try JSON(parsing: client.expect("DELETE", ControlClient.path("errors", Bytes(kind))))
            count += answer["acknowledged"]?.int ?? 0
        }
        guard count == 0 else { return }
        throw UsageError(
            "there is no warning \"\(kind)\" to acknowledge",
            hint: "a warning of a past loss names its kind; other problems end with their cause")
    }
}
