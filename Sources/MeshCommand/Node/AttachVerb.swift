import Foundation

/// `mesh attach`: tables of SQLite that are equal on all nodes.
///
/// The program `mesh-attach` does the work, so that `mesh` runs without SQLite.
enum AttachVerb {
    private static let program = "mesh-attach"

    static let verb = Verb(
        name: "attach",
        summary: "keep tables of a SQLite database equal on all nodes",
        operands: "FOLDER DATABASE",
        options: [
            Option(name: "--tables", value: "NAME,...", summary: "the tables"),
            Option(
                name: "--counters", value: "TABLE.COLUMN,...", summary: "columns whose concurrent changes add up"),
            Option(
                name: "--sets", value: "TABLE.COLUMN,...",
                summary: "columns with a JSON array that is changed element by element"),
            Option(
                name: "--merges", value: "TABLE.COLUMN=SQL;...",
                summary: "a rule of your own: SQL that makes one value of two, such as max(a, b)"),
            Option(name: "--append-only", value: "NAME,...", summary: "tables whose rows can only be added"),
            Option(
                name: "--name", value: "NAME", summary: "the name on all nodes (default: that of the file, without .db)"
            ),
            Option(name: "--dry-run", value: nil, summary: "tell whether the tables can be shared, and change nothing"),
            Option(
                name: "--conflicts", value: nil,
                summary: "list values that lost, rows that are kept out, and what waits for a schema"),
            Option(name: "--restore", value: "N", summary: "write a lost value in place of the one that won"),
            Option(name: "--dismiss", value: "N", summary: "forget a lost value"),
            Option(name: "--unshare", value: "NAME,...", summary: "stop sharing tables; their rows stay"),
        ],
        details: """
            Runs until you end it, beside the node of FOLDER; run it on each computer. Any program may write to the
            database at any time, also without a connection. Changes travel in the channel tables/NAME. It needs the
            program mesh-attach, beside mesh or in PATH.
            Exit status: 1 if --dry-run finds a reason against it.
            """,
        examples: [
            ("mesh attach a app.db --tables notes,tags", "through the node of folder a"),
            ("mesh attach a app.db --conflicts", "what was written at the same time"),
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
        guard Files.isThere(folder.keyPath) else {
            throw UsageError(
                "\(folder.path): there is no node here", hint: "create one with \"mesh init \(folder.path)\"")
        }
        guard let path = findProgram() else {
            throw UsageError(
                "\"mesh attach\" needs the program \(program), which is neither beside mesh nor in PATH",
                hint: "build it with \"apt-get install libsqlite3-dev && swift build -c release --product \(program)\"")
        }
        var words = [program, folder.path] + arguments.operands.dropFirst()
        for option in verb.options {
            guard let value = arguments.value(option.name) else { continue }
            words.append(option.name)
            if option.value != nil { words.append(value) }
        }
        throw UsageError("\(path): \(Platform.replaceProcess(by: path, words))")
    }

    /// Programs that belong together stand in one folder; packages may put them elsewhere.
    private static func findProgram() -> String? {
        let beside = Platform.executable.map { [$0.deletingLastPathComponent().path] } ?? []
        let path = ProcessInfo.processInfo.environment["PATH"] ?? ""
        return (beside + path.split(separator: ":").map { String($0) }).map { "\($0)/\(program)" }
            .first { FileManager.default.isExecutableFile(atPath: $0) }
    }
}
