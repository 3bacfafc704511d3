import Foundation

/// `mesh playground`: serves a page for watching and manipulating simulated runs.
enum PlaygroundSubcommand {
    private static let port = Option(
        name: "--port", value: "N", summary: "the port on this machine (default: 6374; 0: any free one)")

    static let definition = Subcommand(
        name: "playground",
        group: .scenarios,
        summary: "serve a web page for cutting links and crashing nodes in a simulated cluster",
        operands: "",
        options: [
            port,
            Option(
                name: "--folder", value: "FOLDER",
                summary: "the folder of the built page (default: where the build put it)"),
        ],
        details: """
            The server listens on localhost only, and the simulation runs in the browser. Any other web server can
            also serve the folder. The command runs until you press Ctrl-C.
            """,
        exitStatuses: [
            .usage: "invalid arguments, the page is not built, or the port is in use",
            .interrupted: "stopped by Ctrl-C",
        ],
        examples: [("mesh playground", "then open the address that it prints")],
        operandKind: .word([]),
        run: { try run($0) })

    /// The variant for an application with custom protocols, which are not in `mesh.wasm`, so this process simulates.
    static let customDefinition = Subcommand(
        name: "playground",
        group: .scenarios,
        summary: "serve a web page for cutting links and crashing nodes in a simulated cluster",
        operands: "[FILE | FOLDER...]",
        options: [port],
        details: """
            The page offers the scenarios in the given files. By default it offers those for this program's
            protocols in scenarios/, or in the current folder if that does not exist, and a generated scenario if
            there are none. The server listens on localhost only and runs the simulation for the page, until you
            press Ctrl-C.
            """,
        exitStatuses: [
            .usage: "invalid arguments, or the port is in use",
            .interrupted: "stopped by Ctrl-C",
        ],
        examples: [("mesh playground", "then open the address that it prints")],
        run: { arguments in
            _ = try Files.find(arguments.operands)
            let site = PlaygroundSite(operands: arguments.operands)
            try serve(arguments) { site.respond($0) }
        })

    static func run(_ arguments: Arguments) throws -> ExitStatus {
        guard arguments.operands.isEmpty else {
            throw UsageError(
                "\"mesh playground\" takes no files", hint: "open a scenario in the page, or paste its text there")
        }
        let folder = try folder(arguments.value("--folder")).resolvingSymlinksInPath()
        try serve(arguments) { .file($0, in: folder) }
    }

    private static func serve(
        _ arguments: Arguments, _ answer: @escaping @Sendable (PageRequest) -> PageResponse
    ) throws -> Never {
        let port = try arguments.value("--port").map { text in
            guard let port = UInt16(text) else {
                throw UsageError("--port takes a number up to 65535, not \"\(text)\"")
            }
            return port
        }
        let server = try PageServer(port: port ?? 6374)
        Terminal.print("http://localhost:\(server.port)/  (Ctrl-C ends it)")
        server.run(answer)
    }

    private static func folder(_ named: String?) throws -> URL {
        let hint = "run scripts/build/build-playground in the repository; it takes some minutes"
        if let named {
            let folder = URL(fileURLWithPath: named)
            guard isBuilt(folder) else { throw UsageError("\(named) does not contain the playground", hint: hint) }
            return folder
        }
        var candidates = [URL(fileURLWithPath: ".build/playground")]
        if let home = Platform.executable?.deletingLastPathComponent() {
            candidates.insert(home.appendingPathComponent("playground"), at: 0)
            // The build at `.build/SYSTEM/debug/mesh` uses `.build/playground`.
            candidates.append(
                home.deletingLastPathComponent().deletingLastPathComponent().appendingPathComponent("playground"))
        }
        guard let folder = candidates.first(where: isBuilt) else {
            throw UsageError("the playground is not built", hint: hint)
        }
        return folder
    }

    private static func isBuilt(_ folder: URL) -> Bool {
        ["index.html", "mesh.wasm"].allSatisfy {
            FileManager.default.fileExists(atPath: folder.appendingPathComponent($0).path)
        }
    }
}
