import CommandTestKit
import Foundation
import Testing

@Suite(
    "The campaign of a program replays its regressions",
    .enabled(if: SystemPython.isInstalled, "Python is missing: install python3"))
struct ProgramRegressionTests {
    private static let program: String = """
        import json, sys
        for line in map(json.loads, sys.stdin):
            if line["input"] == "start": print('{"declare":{"workloads":[]}}\\n{"state":{"x":1}}')
            print('{"done":true}', flush=True)

        """

    @Test("It fails with them, and leaves out those of the built-in protocols", arguments: [(1, 0), (2, 1)])
    func regressions(expected: Int, brokenCount: Int) throws {
        let files = FileManager.default
        let folder = files.temporaryDirectory.appendingPathComponent("mesh-\(UUID().uuidString)")
        try files.createDirectory(atPath: folder.path + "/scenarios/regressions", withIntermediateDirectories: true)
        defer { try? files.removeItem(at: folder) }
        let command = "\(SystemPython.command) node.py"
        let head = "scenario \"t\"\nformat 2\nduration 1s\ncluster nodes 1 run "
        let contents = [
            "node.py": Self.program,
            "scenarios/regressions/own.mesh": head
                + "program \"\(command)\"\nexpect at end: n1 state.x == \(expected)\n",
            "scenarios/regressions/raft.mesh": head + "raft\nexpect at end: no leader\n",
        ]
        for (name, text) in contents { try Data(text.utf8).write(to: folder.appendingPathComponent(name)) }
        let options = ["--seeds", "1+1", "--explore", "once", "--shrink-budget", "5"]
        let result = try MeshCommand.run(["fuzz", "--program", command] + options, folder: folder)
        #expect(result.output.contains("regressions: 1 runs, \(brokenCount) broken"), "\(result.output)\(result.error)")
        #expect((result.status == 1) == (brokenCount == 1), "\(result.output)\(result.error)")
    }
}
