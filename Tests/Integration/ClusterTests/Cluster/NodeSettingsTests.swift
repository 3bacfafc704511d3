import CommandTestKit
import Foundation
import Testing

@Suite("The manual of a node")
struct NodeSettingsTests {
    @Test("Every setting of mesh node appears in the manual as in its help")
    func settings() throws {
        let help = try MeshCommand.run("node", "--help").output
        let page = try String(
            contentsOf: MeshCommand.root.appendingPathComponent("docs/reference/settings.md"), encoding: .utf8
        )
        .replacing("\\|", with: "|")
        let options = help.split(separator: "\n").filter { $0.hasPrefix("  --") }
        #expect(options.count > 10)
        for option in options {
            let words = option.split(separator: " ", maxSplits: 2, omittingEmptySubsequences: true)
            let (name, value) = (words[0].dropFirst(2), words[1])
            let summary = words[2].trimmingCharacters(in: .whitespaces)
            #expect(page.contains("| `\(name)` | `\(value)` | \(summary) |"), "\(option)")
        }
    }

    @Test(
        "Settings that contradict each other or would lift a restriction are refused",
        arguments: [
            (["--probe-timeout", "2s"], "leaves helpers no time"),
            (["--probe-interval", "1ms"], "between 10ms and 1h"),
            (["--suspect-after", "15s", "--dead-after", "10s"], "is not later than suspected"),
            (["--admins", ","], "at least one key"),
        ])
    func refused(options: [String], message: String) throws {
        let nodes = try NodeProcesses([])
        #expect(try nodes.mesh("init", "a").status == 0)
        let result = try MeshCommand.run(["node", "run", "a"] + options, folder: nodes.folder)
        #expect(result.status == 2 && result.error.contains(message), "\(result)")
    }
}
