import SimulationCommands

/// `mesh attach`: replicates SQLite tables across nodes.
///
/// It executes the separate program `mesh-attach`, so that `mesh` itself does not depend on SQLite.
enum AttachSubcommand {
    private static let program = "mesh-attach"

    static let definition = Subcommand(
        name: "attach",
        group: .data,
        summary: "replicate a SQLite database or some of its tables across nodes",
        operands: "FOLDER DATABASE",
        options: Option.attach,
        details: """
            Runs alongside the node in FOLDER until you stop it; run it on every machine. It needs the program
            mesh-attach, next to mesh or in PATH.

            With --writer on one machine and --follow on the others, the followers get the whole file, whatever its
            schema, and refuse writes. The file remembers its role, so these two options count only at the first start.

            With --tables, any application may write to those tables on any machine, even offline, and the changes are
            merged. They are replicated through the channel tables/NAME.

            Without --name, databases with the same file name start to sync only if they have the same tables and
            columns. A value that loses a conflict stays listed until you restore or dismiss it.
            """,
        exitStatuses: [
            .success: "success; after --verify, the tables are equal",
            .failure:
                "--dry-run: cannot be shared; --verify: different, withheld or not compared; --status: not attached; "
                + "--take-over: not the writer",
            .usage: "invalid arguments, mesh-attach is missing, or the database cannot be used",
        ],
        examples: [
            ("mesh attach a app.db --name shop --writer", "one writer, through the node in folder a"),
            ("mesh attach b app.db --name shop --follow", "a read-only copy on another machine"),
            ("mesh attach a app.db --tables notes,tags", "several writers"),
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
        guard let path = CompanionExecutable.find(program) else {
            throw UsageError(
                "\"mesh attach\" needs the program \(program), which is neither beside mesh nor in PATH",
                hint: "build it with \"apt-get install libsqlite3-dev && swift build -c release --product \(program)\"")
        }
        let words =
            [program, folder.path] + arguments.operands.dropFirst()
            + CompanionExecutable.options(of: definition, in: arguments)
        throw UsageError("\(path): \(Platform.replaceProcess(by: path, words))")
    }
}
