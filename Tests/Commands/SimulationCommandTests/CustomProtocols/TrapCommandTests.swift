import CommandTestKit
import Foundation
import Testing

/// The numbers of the mistakes are those of `Tests/Commands/AsyncMisuse/BrittleMachine.swift`.
@Suite("Traps in the code under test")
struct TrapCommandTests {
    /// Runs a command on a scenario with one mistake, in the folder of that scenario.
    private func run(
        _ command: String, mistake: Int, _ options: [String] = [], input: String? = nil, lines: String? = nil,
        check: (MeshCommand.Result, _ folder: URL) throws -> Void
    ) throws {
        let timeline = "timeline\n at 200ms pause n3\n at 300ms resume n3\n at 500ms crash n2\n at 600ms restart n2"
        let text = """
            scenario "t"
            format 2
            duration 2s
            cluster
              nodes 3
              run brittle
              brittle mistake \(mistake)
            \(lines ?? timeline)
            """
        try MeshCommand.withFile(text) { path in
            let folder = URL(fileURLWithPath: path).deletingLastPathComponent()
            let result = try MeshCommand.run(
                [command, path] + options, environment: ["MESH_STEP_SECONDS": mistake == 4 ? "0.2" : ""],
                folder: folder, input: input, program: "async-misuse")
            #expect(!result.error.contains("Fatal error") && !result.output.contains("got one node"), "\(result)")
            try check(result, folder)
        }
    }

    @Test(
        "A trap anywhere breaks the run, and the next seeds still run",
        arguments: [
            (0, "Index out of range"), (1, "no-trap"), (2, "the log is empty at BrittleMachine.swift:"),
            (3, "the nonce is unlucky"), (4, "a step does not end"), (5, "the stack overflows"),
            (6, "there are no facts"), (8, "the checker is surprised"), (9, "there is no second machine"),
            (10, "it never starts"),
        ])
    func replay(_ mistake: Int, _ text: String) throws {
        try run("replay", mistake: mistake, ["--seed", "1..6", "--jobs", "2"]) { result, _ in
            #expect(result.status == 1 && result.output.contains(text), "\(result)")
        }
    }

    @Test("A campaign shrinks and saves a trap, and writes its report")
    func campaign() throws {
        try run("fuzz", mistake: 2, ["--seeds", "1..3", "--out", "out", "--junit", "report.xml"]) { result, folder in
            #expect(result.status == 1, "\(result)")
            let report = try String(contentsOf: folder.appending(path: "report.xml"), encoding: .utf8)
            #expect(report.contains("the log is empty at BrittleMachine.swift:"))
            let saved = try FileManager.default.subpathsOfDirectory(atPath: folder.appending(path: "out").path)
            #expect(saved.contains { $0.contains("no-trap-") && $0.hasSuffix(".mesh") }, "\(saved)")
        }
    }

    @Test("Shrinking keeps only what a trap needs", arguments: [0, 4])
    func shrinking(_ mistake: Int) throws {
        try run("shrink", mistake: mistake) { result, _ in
            #expect(result.output.contains("restart") && !result.output.contains("pause"), "\(result)")
        }
    }

    @Test("A trace ends with the trap, also if the trace itself causes the trap", arguments: [0, 7])
    func trace(_ mistake: Int) throws {
        try run("trace", mistake: mistake) { result, _ in
            #expect(result.output.contains(/700ms .* traps.*\n$/), "\(result)")
        }
    }

    @Test("The debugger can show the nodes after a trap")
    func debugger() throws {
        try run("debug", mistake: 0, input: "end\nnodes\n") { result, _ in
            #expect(result.output.contains("Index out of range") && result.output.contains("starts 2"), "\(result)")
        }
    }

    @Test(
        "The debugger survives a trap in the facts, and shows one at the start",
        arguments: [(11, "reading its facts traps"), (9, "there is no second machine")])
    func inspection(_ mistake: Int, _ text: String) throws {
        try run("debug", mistake: mistake, input: mistake == 11 ? "to 150ms\nnodes\n" : "nodes\n") { result, _ in
            #expect(result.status == 0 && result.output.contains(text), "\(result)")
        }
    }

    @Test(
        "A search reports a trap in a condition", arguments: ["at end: all starts <= 2", "sometimes any starts == 3"])
    func search(_ line: String) throws {
        try run("explore", mistake: 6, ["--crashes", "1", "--timeouts", "0"], lines: "expect \(line)") { result, _ in
            #expect(result.status == 1 && result.output.contains("there are no facts"), "\(result)")
        }
    }

    @Test("A search reports a trap in a write that is not durable yet")
    func pendingWrite() throws {
        let bounds = ["--crashes", "0", "--timeouts", "1"]
        try run("explore", mistake: 12, bounds, lines: "expect always brittle-safety") { result, _ in
            #expect(result.status == 1 && result.output.contains("the record is unknown"), "\(result)")
        }
    }
}
