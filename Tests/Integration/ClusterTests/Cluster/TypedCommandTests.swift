import CommandTestKit
import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import Testing

@Suite("Commands in mesh interactive")
struct TypedCommandTests {
    private func start() throws -> NodeProcesses {
        let nodes = try NodeProcesses(["a"])
        try #require(nodes.leads("a", within: .seconds(60)))
        return nodes
    }

    private func session(_ input: String, _ nodes: NodeProcesses) throws -> MeshCommand.Result {
        try MeshCommand.run(["interactive", "a"], folder: nodes.folder, input: input)
    }

    /// The words that the shell makes of a text, or none if it refuses the text.
    private func shellWords(_ text: String) throws -> [[UInt8]] {
        let (shell, output) = (Process(), Pipe())
        shell.executableURL = URL(filePath: "/bin/sh")
        shell.arguments = ["-c", "printf '%s\\0' " + text]
        (shell.standardOutput, shell.standardError) = (output, FileHandle.nullDevice)
        try shell.run()
        let bytes = output.fileHandleForReading.readDataToEndOfFile()
        shell.waitUntilExit()
        return bytes.split(separator: 0, omittingEmptySubsequences: false).dropLast().map { Array($0) }
    }

    @Test("A generated line stores what the shell would, or nothing")
    func quoting() throws {
        let nodes = try start()
        var client = try ControlClient(folder: nodes.path("a"))
        let parts = [
            "\"", "\"", "'", "\\", "\\\"", "\"\"", "' '", " ", "x", "\u{a0}", "\u{301}", "\u{600}", "\u{3000}",
        ]
        var storedCount = 0
        for seed in 0..<100 as Range<UInt64> {
            func choose(_ choices: [String], _ turn: UInt64) -> String {
                choices[Int(Random.further(seed, turn) % UInt64(choices.count))]
            }
            let value = (1...1 + seed % 6).map { choose(parts, $0) }.joined() + choose(["y", "y", "\""], 7)
            let line =
                choose(["", "", "\u{feff}", "  ", "\t"], 8) + "/set k\(seed) \(value)" + choose(["\n", "\r\n", ""], 9)
            let (words, status) = (try shellWords(value), try session(line, nodes).status)
            let stored = try client.request("GET", "/state/k\(seed)")
            if words.count == 1 {
                #expect(status == 0 && stored.body == words[0], "\(line)")
                storedCount += 1
            } else {
                #expect(status == 2 && stored.status == 404, "\(line)")
            }
        }
        #expect((20..<90).contains(storedCount))
    }

    @Test("A script fails if the node stops before its last line", arguments: [0, 3, 9])
    func stoppedNode(line: Int) throws {
        let nodes = try start()
        try (0..<5_000).map { "/set k\($0) v\n" }.joined().write(
            toFile: nodes.path("script"), atomically: true, encoding: .utf8)
        let script = Process()
        script.executableURL = MeshCommand.executable
        script.arguments = ["interactive", nodes.path("a")]
        script.standardInput = FileHandle(forReadingAtPath: nodes.path("script"))
        (script.standardOutput, script.standardError) = (FileHandle.nullDevice, FileHandle.nullDevice)
        try script.run()
        try #require(nodes.eventually { try nodes.mesh("get", "a", "k\(line)").status == 0 })
        #expect(nodes.stop("a") == 0)
        script.waitUntilExit()
        #expect(script.terminationStatus == 2)
    }

    @Test("The folder goes where a command expects it, and a line that would be altered is refused")
    func operands() throws {
        let nodes = try start()
        let script =
            "/dht --ttl 50s put k v\n/dht --json get k\n/backup saved\n/backup --verify saved\n/init b\n/help dht\n"
        let result = try session(script, nodes)
        #expect(result.status == 0 && result.output.contains("Usage: mesh dht"), "\(result.error)")
        for (line, error) in [
            ("/dm a hi --seal", "no options"), ("/set k a\0b", "zero byte"), ("/set k a\\", "ends with"),
        ] {
            let refused = try session(line + "\n", nodes)
            #expect(refused.status == 2 && refused.error.contains(error), "\(line)")
        }
    }
}
