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
        options: Option.attach,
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
