import SimulationCommands

/// `mesh attach`: replicates a SQLite database across nodes.
///
/// It executes the separate program `mesh-attach`, so that `mesh` itself does not depend on SQLite.
enum AttachSubcommand {
    private static let program = "mesh-attach"

    static let definition = Subcommand(
        name: "attach",
        group: .data,
        summary: "replicate a SQLite database or some of its tables across nodes",
        operands: "FOLDER DATABASE [-- COMMAND...]",
        options: Option.attach,
        details: """
            Runs alongside the node in FOLDER until you stop it; run it on every machine. It needs the program
            mesh-attach, next to mesh or in PATH.

            One machine writes, and the others get the whole file, whatever its schema, and refuse writes. An
            attachment follows the database with its --name if there is one, and otherwise starts it from its file.
            COMMAND runs once the file is usable, and again whenever the role changes, which MESH_ROLE tells it.

            With --tables, every machine may write to those tables, even offline, and the changes are merged. A schema
            that cannot be merged safely is refused. A value that loses a conflict stays listed until you restore or
            dismiss it.
            """,
        exitStatuses: [
            .success: "success; after --verify, the tables are equal",
            .failure:
                "--dry-run: cannot be shared; --verify: different, withheld or not compared; --status: not attached; "
                + "--take-over: not the writer",
            .usage: "invalid arguments, mesh-attach is missing, or the database cannot be used",
        ],
        examples: [
            ("mesh attach a app.db --name shop", "one writer, through the node in folder a; the same on every machine"),
            ("mesh attach a app.db --name shop -- ./server", "also run the application"),
            ("mesh attach a app.db --name notes --tables notes,tags", "several writers"),
            ("mesh attach a app.db --verify", "check that all machines have the same rows"),
            ("mesh attach a app.db --conflicts", "list conflicting concurrent writes"),
        ],
        operandKind: .wordAndFiles([]),
        run: { try run($0) })

    private static func run(_ arguments: Arguments) throws -> ExitStatus {
        guard arguments.operands.count == 2 || arguments.operands.count > 2 && CommandLine.arguments.contains("--")
        else {
            throw UsageError(
                "\"mesh attach\" needs the folder of a node, and a database",
                hint: "write \"mesh attach a app.db --name shop\"")
        }
        let folder = NodeFolder(arguments.operands[0])
        // This tells a folder without a node from one that the user may not open.
        if !Files.exists(folder.keyPath) { _ = try folder.identity() }
        guard let path = CompanionExecutable.find(program) else {
            throw UsageError(
                "\"mesh attach\" needs the program \(program), which is neither beside mesh nor in PATH",
                hint: "build it with \"apt-get install libsqlite3-dev && swift build -c release --product \(program)\"")
        }
        let words =
            [program] + CompanionExecutable.options(of: definition, in: arguments) + ["--", folder.path]
            + arguments.operands.dropFirst()
        throw UsageError("\(path): \(Platform.replaceProcess(by: path, words))")
    }
}
