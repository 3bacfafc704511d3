import Foundation
import MeshCore
import MeshPages

/// `mesh new`: creates a Swift package for a custom protocol, or the files that test an unmodified program.
enum NewSubcommand {
    static let definition = Subcommand(
        name: "new",
        group: .customProtocols,
        summary: "create a Swift protocol or a test of any program, with a sample bug to find",
        operands: "NAME",
        options: [
            Option(name: "--process", value: nil, summary: "write a scenario, a start script and an adapter instead"),
            Option(name: "--path", value: "FOLDER", summary: "depend on this checkout of mesh"),
            Option(name: "--url", value: "URL", summary: "depend on this Git repository of mesh"),
            Option(name: "--branch", value: "NAME", summary: "with --url: depend on this branch"),
            Option(name: "--commit", value: "ID", summary: "with --url: depend on this commit"),
        ],
        details: """
            Creates the folder NAME with a small key-value store as a state machine, the few lines that register it,
            two scenarios, a test and GitHub workflows. Scenarios select the protocol with "run NAME". The
            package's executable has all simulation commands of mesh. It needs Swift 6.3.

            By default, an installed mesh copies its sources and prebuilt libraries to NAME/Vendor/mesh, and a mesh
            that was built in a checkout makes the package depend on that checkout. With --url alone, the package
            depends on the commit that an installed mesh was built from, or else on the branch main. Without
            prebuilt libraries for your compiler, the first build takes minutes.

            With --process, the folder tests an unmodified program in any language instead. It has a scenario, a
            start script, an adapter and a sample server for your program to replace. They need only Python.

            In both cases, .github/workflows/fuzz.yml fuzzes each pull request, and each night on four machines.
            """,
        exitStatuses: [
            .success: "the package was created",
            .usage: "invalid arguments, or the folder already exists or cannot be written",
        ],
        examples: [
            ("mesh new craq", "create craq/"),
            ("cd craq && swift run craq replay scenarios", "find the sample bug"),
            ("mesh new shop --process", "create shop/, which tests an unmodified program"),
            ("mesh new craq --url URL --branch main", "depend on a branch of your clone of mesh"),
        ],
        operandKind: .word([]),
        run: { try run($0) })

    static func run(_ arguments: Arguments) throws -> ExitStatus {
        guard arguments.operands.count == 1 else {
            throw UsageError("\"mesh new\" needs the name of a protocol", hint: "such as: mesh new craq")
        }
        let name = try PackageName(arguments.operands[0], isSwift: !arguments.has("--process"))
        guard !Files.exists(name.word) else {
            throw UsageError("\(name.word) already exists", hint: "choose another name or folder")
        }
        if arguments.has("--process") { return try writeProcessStarter(name, arguments) }
        let dependency = try Dependency(arguments)
        for file in PageFiles.files("starter") {
            let path = "\(name.word)/\(name.substituted(file.path))"
            try Files.makeFolder(PathName(path).openFolder)
            try Files.write(Array(dependency.substituted(name.substituted(file.text)).utf8), to: path)
        }
        try FuzzWorkflow(package: name).write(into: name.word)
        var duration = "; the first build takes minutes"
        if case .vendored(let sources) = dependency {
            let copy = "\(name.word)/\(Dependency.vendorFolder)"
            try self.copy(["Package.swift", "LICENSE", "Sources", "web"], from: sources, to: copy)
            if Files.exists("\(sources)/Prebuilt") {
                try copyPrebuiltLibraries(from: sources, to: copy)
                duration = ""
            }
        }
        Terminal.print(
            """
            \(name.word)/ has a protocol with a deliberate bug. Find it\(duration):
              cd \(name.word)
              swift run \(name.word) replay scenarios
            \(dependency.note)
            """)
        if !isSwiftInstalled {
            Terminal.print("There is no swift in PATH. Install Swift 6.3 first: https://www.swift.org/install/")
        }
        return .success
    }

    private static func writeProcessStarter(_ name: PackageName, _ arguments: Arguments) throws -> ExitStatus {
        if let option = ["--path", "--url", "--branch", "--commit"].first(where: { arguments.has($0) }) {
            throw UsageError("\(option) is for a Swift package, which --process does not write", hint: "leave it out")
        }
        try Files.makeFolder(name.word)
        for file in PageFiles.files("process") {
            try Files.write(Array(name.substituted(file.text).utf8), to: "\(name.word)/\(name.substituted(file.path))")
        }
        try FuzzWorkflow(program: name).write(into: name.word)
        Terminal.print(
            """
            \(name.word)/ tests a sample server with a deliberate bug. Find it:
              mesh replay \(name.word)/\(name.word).mesh
            Then start your own program in \(name.word)/start, and call it in \(name.word)/adapter.py.
            To fuzz it on GitHub, set MESH_REPOSITORY in \(name.word)/\(FuzzWorkflow.path).
            """)
        return .success
    }

    private static var isSwiftInstalled: Bool {
        (ProcessInfo.processInfo.environment["PATH"] ?? "").split(separator: ":")
            .contains { FileManager.default.isExecutableFile(atPath: "\($0)/swift") }
    }

    /// Copies the optimised libraries and the manifest that uses them, and keeps both out of Git.
    private static func copyPrebuiltLibraries(from sources: String, to destination: String) throws {
        let names = ["Prebuilt", "Package@swift-6.3.swift"]
        try copy(names, from: sources, to: destination)
        try Files.write(Array(names.map { "/\($0)\n" }.joined().utf8), to: "\(destination)/.gitignore")
    }

    /// Copies files and folders out of an installation, which also holds the gallery and the editor files.
    ///
    /// Only contents are copied, because the owner and permissions of installed files do not suit a project.
    private static func copy(_ names: [String], from sources: String, to destination: String) throws {
        let parts = names.map { "\(sources)/\($0)" }
        for path in try Files.find(parts, suffix: "") where Files.isFolder(path) == false {
            // pip compiles the Python files that it installs.
            if path.hasSuffix(".pyc") { continue }
            let copy = destination + path.dropFirst(sources.count)
            try Files.makeFolder(PathName(copy).openFolder)
            // Files.write would synchronize each of about a thousand files.
            let content = Data(try Files.bytes(path))
            do { try content.write(to: URL(fileURLWithPath: copy)) } catch {
                throw UsageError("\(copy): cannot be written: \(Files.reason(error))")
            }
        }
    }
}

/// The name of a protocol and its package, spelled as a scenario keyword, a module and a type.
struct PackageName {
    /// As in `run two-phase-commit`.
    let word: String
    private var module: String { word.replacing("-", with: "_") }
    private var type: String { word.split(separator: "-").map { $0.prefix(1).uppercased() + $0.dropFirst() }.joined() }

    /// The names that are already taken after `run`.
    private static let protocols = ["mesh"] + MeshNode.protocols.map(\.description)

    /// - Throws: `UsageError` if the name is not valid in a scenario, or its type name clashes with the template's
    ///   code.
    init(_ word: String, isSwift: Bool = true) throws {
        self.word = word
        let parts = word.split(separator: "-", omittingEmptySubsequences: false)
        let isPlain = word.utf8.allSatisfy { (97...122).contains($0) || (48...57).contains($0) || $0 == 45 }
        guard isPlain, parts.allSatisfy({ !$0.isEmpty }), word.first?.isLetter == true, word.count <= 40 else {
            throw UsageError(
                "\"\(word)\" is not a valid \(isSwift ? "protocol" : "folder") name",
                hint: "use at most 40 lower-case letters, digits and hyphens, such as two-phase-commit")
        }
        guard isSwift else { return }
        guard !Self.protocols.contains(word) else {
            throw UsageError("mesh has a protocol called \(word)", hint: "such as: mesh new my-\(word)")
        }
        let type = type
        let isUsed = PageFiles.files("starter").contains { file in
            file.path.hasSuffix(".swift") && file.text.split { !$0.isLetter && !$0.isNumber }.contains { $0 == type }
        }
        guard !isUsed || word == "starter" else {
            throw UsageError("the package already uses the name \(type)", hint: "such as: mesh new my-\(word)")
        }
    }

    /// Replaces the template's name, `starter`, with this name in a string.
    func substituted(_ text: String) -> String {
        text.replacing("import starter", with: "import \(module)").replacing("starter", with: word)
            .replacing("Starter", with: type)
    }
}
