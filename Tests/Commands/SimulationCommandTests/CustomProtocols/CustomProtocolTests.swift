import CommandTestKit
import Foundation
import Testing

/// The package that `mesh new` writes, whose program adds the protocol `starter` to the commands.
@Suite("An application with a custom protocol")
struct CustomProtocolTests {
    private static let folder = MeshCommand.root.appendingPathComponent("Sources/Harness/Swift/Starter")

    private func run(_ arguments: String..., input: String? = nil) throws -> MeshCommand.Result {
        try MeshCommand.run(arguments, folder: Self.folder, input: input, program: "starter")
    }

    @Test("Replay holds without crashes, and shows how a crash breaks the property")
    func replay() throws {
        let calm = try run("replay", "scenarios/calm.mesh", "--seed", "1..3")
        #expect(calm.status == 0)
        #expect(calm.output.contains("3 of 3 seeds held"))
        let crashes = try run("replay", "scenarios/crashes.mesh", "--seed", "1")
        #expect(crashes.status == 1)
        #expect(crashes.output.contains("always linearizable"))
        #expect(crashes.output.contains("and nothing explains"))
        #expect(crashes.output.contains("reproduce: starter replay scenarios/crashes.mesh --seed 1"))
    }

    @Test("Scenarios of the built-in protocols run as in mesh")
    func builtIn() throws {
        let words = ["replay", "scenarios/raft/leader-cut-off.mesh", "--seed", "1", "--until", "1s", "--json"]
        let own = try MeshCommand.run(words, program: "starter")
        #expect(own.output == (try MeshCommand.run(words).output))
        #expect(own.output.contains("\"digest\""))
    }

    @Test("A campaign generates scenarios with the protocol, and counts the coverage marks in its code")
    func fuzz() throws {
        let campaign = try run("fuzz", "--seeds", "1+6", "--explore", "once", "--shrink-budget", "0", "--json")
        #expect(campaign.output.contains("\"first_seed\":1,\"runs\":6"))
        #expect(campaign.output.contains("\"text\":\"fault \\\"the reply is lost\\\"\""))
        #expect(campaign.output.contains("\"text\":\"sometimes \\\"a request comes twice\\\"\""))
        let generated = try run("fuzz", "--seeds", "1", "--effective")
        #expect(generated.output.contains("run starter"))
        let raft = try run("fuzz", "--profile", "raft", "--seeds", "1", "--effective")
        #expect(raft.output.contains("run raft"))
    }

    @Test("The debugger shows facts, goes back and performs actions")
    func debug() throws {
        let session = try run(
            "debug", "scenarios/crashes.mesh", "--seed", "1",
            input: "until n1 crashed\nnodes\nlog n1\nback 5\ndo crash n2\nnode n2\n")
        #expect(session.status == 0, "\(session.error)")
        #expect(session.output.contains("n1 has no Raft log"))
        #expect(session.output.contains("n1 crashed, keys "))
        #expect(session.output.contains("n2 crashed, keys 0"))
    }

    @Test("A run is drawn, traced and compared")
    func diagrams() throws {
        let scenario = "scenarios/crashes.mesh"
        let page = try run("view", scenario, "--to", "1200ms", "-o", "-")
        #expect(page.output.contains("<html") && page.output.contains("keys"))
        #expect(try run("view", scenario, "--svg", "-o", "-").output.contains("<svg"))
        #expect(try run("trace", scenario, "--to", "100ms").output.contains("n1"))
        #expect(try run("diff", scenario, scenario, "--seed", "1,2", "--until", "100ms").status == 1)
    }

    @Test("A failure becomes a small scenario that fails as well")
    func shrink() throws {
        let shrunk = try run("shrink", "scenarios/crashes.mesh", "--seed", "1", "--budget", "60")
        #expect(shrunk.status == 0)
        #expect(shrunk.output.contains("run starter"))
        try MeshCommand.withFile(shrunk.output) { path in
            let again = try run("replay", path)
            #expect(again.status == 1)
        }
    }

    @Test("Help and completions name the program, and leave out what is for real nodes")
    func help() throws {
        let help = try run("help", "--all").output
        #expect(help.contains("Usage: starter COMMAND"))
        #expect(!help.contains("maelstrom") && help.contains("playground"))
        #expect(try run("--help").output.contains("\"starter help --all\""))
        #expect(try run("replay", "--help").output.contains("starter replay FILE --seed 7"))
        #expect(try run("completions", "bash").output.contains("complete -o filenames -F _starter starter"))
    }

    @Test("What only the built-in protocols can do is refused", arguments: ["--real", "--trace-format=etcd-raft"])
    func refused(_ option: String) throws {
        let result = try run("replay", "scenarios/calm.mesh", option)
        #expect(result.status == 2)
        #expect(result.error.contains("is for the built-in protocols"))
    }

    @Test("An error in a scenario gets a suggestion with the protocol's own words")
    func invalidInput() throws {
        try MeshCommand.withFile("scenario \"A\"\nduration 1s\ncluster\n  nodes 3\n  run startr\n") { path in
            let check = try run("check", path)
            #expect(check.status == 2)
            #expect(check.error.contains("starter"))
        }
    }
}

/// `mesh new` writes the files under Sources/Harness/Swift/Starter, which the tests compile.
@Suite("mesh new")
struct NewTests {
    private func withFolder(_ body: (URL) throws -> Void) throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("mesh-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        try body(folder)
    }

    private func text(_ path: String, in folder: URL) throws -> String {
        try String(contentsOf: folder.appendingPathComponent(path), encoding: .utf8)
    }

    @Test("The package has every file of the starter, with its own name")
    func files() throws {
        let starter = MeshCommand.root.appendingPathComponent("Sources/Harness/Swift/Starter")
        let names = try FileManager.default.subpathsOfDirectory(atPath: starter.path).filter { name in
            var isFolder: ObjCBool = false
            _ = unsafe FileManager.default.fileExists(
                atPath: starter.appendingPathComponent(name).path, isDirectory: &isFolder)
            return !isFolder.boolValue
        }
        #expect(names.count >= 9)
        try withFolder { folder in
            #expect(try MeshCommand.run(["new", "token-ring"], folder: folder).status == 0)
            for name in names {
                let path = name.replacing("starter", with: "token-ring").replacing("Starter", with: "TokenRing")
                let written = try text("token-ring/\(path)", in: folder)
                #expect(!written.lowercased().contains("starter"), "\(path)")
            }
            #expect(try text("token-ring/Package.swift", in: folder).contains(".package(name: \"mesh\", path: \""))
            let test = try text("token-ring/Tests/token-ringTests/ScenarioTests.swift", in: folder)
            #expect(test.contains("@testable import token_ring\n"))
        }
    }

    @Test("Each kind of starter gets a sharded workflow that builds and fuzzes its own subject")
    func workflows() throws {
        try withFolder { folder in
            #expect(try MeshCommand.run(["new", "craq"], folder: folder).status == 0)
            #expect(try MeshCommand.run(["new", "shop", "--process"], folder: folder).status == 0)
            let package = try text("craq/.github/workflows/fuzz.yml", in: folder)
            #expect(package.contains("SUBJECT: --profile craq\n") && package.contains("--product craq "))
            #expect(!package.contains("MESH_") && !package.contains("sysctl"))
            for part in ["--shard ", "fuzz merge ", "replay \"$file\""] { #expect(package.contains(part)) }
            let template = try text("deploy/github/fuzz.yml", in: MeshCommand.root)
            let program = try text("shop/.github/workflows/fuzz.yml", in: folder)
            #expect(program == template.replacing("--profile all", with: "shop.mesh"))
        }
    }

    @Test("An installed mesh copies its sources into the package, or pins its commit for a URL")
    func installed() throws {
        try withFolder { folder in
            let files = FileManager.default
            let sources = [
                "Package.swift", "LICENSE", "Sources/MeshCore/A.swift", "Sources/.hidden/b", "web/c.js", "Prebuilt/e/f",
                "Package@swift-6.3.swift",
            ]
            for name in sources + ["COMMIT", "scenarios/d.mesh"] {
                let file = folder.appendingPathComponent("prefix/share/mesh/\(name)")
                try files.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
                try Data((name == "COMMIT" ? "0123abc\n" : name).utf8).write(to: file)
            }
            let program = folder.appendingPathComponent("prefix/bin/mesh")
            try files.createDirectory(at: program.deletingLastPathComponent(), withIntermediateDirectories: true)
            try files.copyItem(at: MeshCommand.executable, to: program)
            for arguments in [["new", "craq"], ["new", "paxos", "--url", "https://example.org/mesh"]] {
                let process = Process()
                process.executableURL = program
                process.arguments = arguments
                process.currentDirectoryURL = folder
                process.standardOutput = FileHandle.nullDevice
                try process.run()
                process.waitUntilExit()
                #expect(process.terminationStatus == 0)
            }
            #expect(try text("craq/Package.swift", in: folder).contains("path: \"Vendor/mesh\", "))
            for name in sources { #expect(try text("craq/Vendor/mesh/\(name)", in: folder) == name) }
            #expect(try text("craq/Vendor/mesh/.gitignore", in: folder).contains("/Prebuilt\n"))
            #expect(!files.fileExists(atPath: folder.appendingPathComponent("craq/Vendor/mesh/scenarios").path))
            #expect(try text("paxos/Package.swift", in: folder).contains("revision: \"0123abc\", "))
            #expect(!files.fileExists(atPath: folder.appendingPathComponent("paxos/Vendor").path))
        }
    }

    @Test("Without Swift, the package is written and the output says what to install")
    func missingSwift() throws {
        try withFolder { folder in
            let result = try MeshCommand.run(["new", "craq"], environment: ["PATH": folder.path], folder: folder)
            #expect(result.status == 0)
            #expect(result.output.contains("Install Swift 6.3"))
        }
    }

    @Test("A repository URL needs no tag")
    func address() throws {
        try withFolder { folder in
            let result = try MeshCommand.run(["new", "craq", "--url", "https://example.org/mesh"], folder: folder)
            #expect(result.status == 0)
            let manifest = try text("craq/Package.swift", in: folder)
            #expect(manifest.contains(".package(url: \"https://example.org/mesh\", branch: \"main\", "))
        }
    }

    @Test(
        "A branch or a commit of a repository is a dependency too, and products are named by the end of the URL",
        arguments: [("--branch", "branch: \"next\""), ("--commit", "revision: \"next\"")])
    func branches(_ option: String, _ place: String) throws {
        try withFolder { folder in
            let words = ["new", "craq", "--url", "https://example.org/harness.git", option, "next"]
            #expect(try MeshCommand.run(words, folder: folder).status == 0)
            let manifest = try text("craq/Package.swift", in: folder)
            #expect(manifest.contains(".package(url: \"https://example.org/harness.git\", \(place), "))
            #expect(manifest.contains(".product(name: \"MeshHarness\", package: \"harness\")"))
            #expect(!manifest.contains("package: \"mesh\""))
            let alone = try MeshCommand.run(["new", "paxos", option, "next"], folder: folder)
            #expect(alone.status == 2 && alone.error.contains("need --url"))
        }
    }

    @Test(
        "A name that cannot work is refused with a hint",
        arguments: [("Raft", "lower-case"), ("raft", "my-raft"), ("subject", "my-subject"), ("a/b", "lower-case")])
    func names(_ name: String, _ hint: String) throws {
        try withFolder { folder in
            let result = try MeshCommand.run(["new", name], folder: folder)
            #expect(result.status == 2)
            #expect(result.error.contains(hint))
            #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path).isEmpty)
        }
    }
}
