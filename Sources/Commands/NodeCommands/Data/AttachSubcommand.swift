import SimulationCommands

/// `mesh attach`: replicates SQLite tables across nodes.
///
/// It executes the separate program `mesh-attach`, so that `mesh` itself does not depend on SQLite.
enum AttachSubcommand {
    private static let program = "mesh-attach"

    static let definition = Subcommand(
        name: "attach",
        group: .data,
        summary: "replicate tables of a SQLite database across all nodes",
        operands: "FOLDER DATABASE",
        options: [
            Option(name: "--tables", value: "NAME,...", summary: "the tables to share"),
            Option(
                name: "--counters", value: "TABLE.COLUMN,...", summary: "columns whose concurrent changes add up"),
            Option(
                name: "--sets", value: "TABLE.COLUMN,...",
                summary: "columns with a JSON array that is merged element by element"),
            Option(
                name: "--merges", value: "TABLE.COLUMN=SQL;...",
                summary: "a custom merge rule: SQL that combines two values, such as max(a, b)"),
            Option(name: "--append-only", value: "NAME,...", summary: "tables whose rows can only be added"),
            Option(
                name: "--name", value: "NAME",
                summary: "the database's name on all nodes (default: the last one, or the file name without .db)"
            ),
            Option(
                name: "--verify-interval", value: "SECONDS",
                summary: "the time between automatic comparisons, or 0 for none (default: 600)"),
            Option(name: "--dry-run", value: nil, summary: "only say of each table whether it is safe to share"),
            Option(name: "--strict", value: nil, summary: "refuse tables that are at risk, instead of warning"),
            Option(name: "--status", value: nil, summary: "show the peers, their lag, and what needs attention"),
            Option(name: "--json", value: nil, summary: "with --status: print JSON"),
            Option(name: "--metrics", value: nil, summary: "print the status in the text format of Prometheus"),
            Option(
                name: "--verify", value: nil, summary: "compare the tables with those of all peers, and repair them"),
            Option(
                name: "--conflicts", value: nil,
                summary: "list values that lost a conflict, parked rows, orphans and waiting changes"),
            Option(name: "--restore", value: "N", summary: "replace the winner of conflict N with the losing value"),
            Option(name: "--dismiss", value: "N", summary: "discard the losing value of conflict N"),
            Option(
                name: "--merge-duplicates", value: "NAME,...",
                summary: "merge the parked rows of tables, with their children, into those with the same unique value"),
            Option(
                name: "--revert-to", value: "BACKUP",
                summary: "give the shared tables the rows of a backup, on all machines"),
            Option(name: "--unshare", value: "NAME,...", summary: "stop sharing tables; their rows stay"),
        ],
        details: """
            Runs alongside the node in FOLDER until you stop it; run it on every machine. Any application may write
            to the database at any time, even offline. Changes are replicated through the channel tables/NAME. It
            needs the program mesh-attach, next to mesh or in PATH.
            """,
        exitStatuses: [
            .success: "success; after --verify, the tables are equal",
            .failure:
                "--dry-run: cannot be shared; --verify: different, withheld or not compared; --status: not attached",
            .usage: "invalid arguments, mesh-attach is missing, or the database cannot be used",
        ],
        examples: [
            ("mesh attach a app.db --tables notes,tags", "through the node in folder a"),
            ("mesh attach a app.db --verify", "check that all machines have the same rows"),
            ("mesh attach a app.db --conflicts", "list conflicting concurrent writes"),
        ],
        operandKind: .wordAndFiles([]),
        run: { try run($0) })

    private static func run(_ arguments: Arguments) throws -> ExitStatus {
        guard arguments.operands.count == 2 else {
            throw UsageError(
                "\"mesh attach\" needs the folder of a node, and a database",
                hint: "write \"mesh attach a app.db --tables notes\"")
        }
        let folder = NodeFolder(arguments.operands[0])
        // This tells a folder without a node from one that the user may not open.
        if !Files.exists(folder.keyPath) { _ = try folder.identity() }
        guard let path = CompanionProgram.find(program) else {
            throw UsageError(
                "\"mesh attach\" needs the program \(program), which is neither beside mesh nor in PATH",
                hint: "build it with \"apt-get install libsqlite3-dev && swift build -c release --product \(program)\"")
        }
        let words =
            [program, folder.path] + arguments.operands.dropFirst()
            + CompanionProgram.options(of: definition, in: arguments)
        throw UsageError("\(path): \(Platform.replaceProcess(by: path, words))")
    }
}
