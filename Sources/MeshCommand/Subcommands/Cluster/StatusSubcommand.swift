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
        ],
        details: """
            Without FOLDER, it shows the nodes in the current folder and its direct subfolders. A node without a
            process is "stopped"; one that does not respond within a second is "silent". The current problems
            of each node follow the table.
            """,
        exitStatuses: [
            .success: "every node is running, knows a leader and has no error",
            .failure: "a node has an error, knows no leader, or is paused, stopped or silent",
            .usage: "invalid arguments, or a folder contains no node",
        ],
        examples: [("mesh status", "a table of all nodes here"), ("mesh status a --json", "JSON output")],
        operandKind: .wordAndFiles([]),
        run: { try await StatusTable.show($0) })
}
