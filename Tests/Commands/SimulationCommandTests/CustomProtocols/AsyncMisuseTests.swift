import CommandTestKit
import Foundation
import Testing

/// Programs that leave the simulation or crash it; see `Tests/Commands/AsyncMisuse`.
@Suite("Fatal misuse of the simulation")
struct AsyncMisuseTests {
    private func replay(_ mistake: String, seeds: String = "7") throws -> MeshCommand.Result {
        let text = "scenario \"t\"\nformat 2\nduration 2s\ncluster\n  nodes 3\n  run slip\n  slip \(mistake) on\n"
        var result: MeshCommand.Result?
        try MeshCommand.withFile(text) { path in
            result = try MeshCommand.run(
                ["replay", path, "--seed", seeds], environment: ["SWIFT_BACKTRACE": "enable=no"],
                program: "async-misuse")
        }
        return try #require(result)
    }

    @Test("A thread that resumes a task ends the command in the run in which it happens")
    func resumes() throws {
        let result = try replay("resumes")
        #expect(result.status == 4, "\(result.output)\(result.error)")
        #expect(
            result.error.contains(
                /not deterministic n\d: a thread .* resumes a task, in the run of: async-misuse replay/))
        #expect(result.error.contains("--seed 7"))
    }

    @Test("A run that depends on its process differs in a fresh process")
    func freshProcess() throws {
        let text = "scenario \"t\"\nformat 2\nduration 1s\ncluster\n  nodes 1\n  run slip\n"
        try MeshCommand.withFile(text) { path in
            let result = try MeshCommand.run(
                ["fuzz", path, "--seeds", "1..1"], environment: ["OUTPUTS_PROCESS_ID": "1"],
                folder: URL(fileURLWithPath: path).deletingLastPathComponent(),
                program: "async-misuse")
            #expect(result.status == 4 && result.output.contains("in a fresh process"), "\(result)")
        }
    }

    @Test("A thread that uses a node ends the command")
    func calls() throws {
        let result = try replay("calls")
        #expect(result.status == 4, "\(result.output)\(result.error)")
        #expect(result.error.contains(/n[123]: a thread .* writes an output, in the run of: .*--seed 7/))
    }

    @Test(
        "Code that uses real time is named, however early or late it acts",
        arguments: [
            ("spawns", "n1: a task starts a thread"), ("waits", "n1: a task sets a timer of Dispatch"),
            ("lingers", "goes on after the last run"), ("listens", "n1: a task opens a socket"),
        ])
    func leaves(_ mistake: String, _ text: String) throws {
        let result = try replay(mistake)
        #expect(result.status == 4, "\(result.output)\(result.error)")
        #expect(result.error.contains(text))
    }

    @Test(
        "A trap and an endless recursion in a task break each run",
        arguments: [("traps", "Index out of range"), ("recurses", "the stack overflows")])
    func traps(_ mistake: String, _ text: String) throws {
        let result = try replay(mistake, seeds: "7..9")
        #expect(result.status == 1 && result.output.contains(text), "\(result)")
    }

    @Test("Any other crash names the command that repeats the run")
    func crashes() throws {
        let result = try replay("aborts")
        #expect(result.status != 0, "\(result.output)\(result.error)")
        #expect(result.error.contains(/\ncrashed in the run of: async-misuse replay .*test.mesh --seed 7\n/))
    }

    @Test("An error that ends a program is named")
    func errors() throws {
        let result = try replay("throws")
        #expect(result.status == 1)
        #expect(result.output.contains("throws no error\": Refusal(reason: \"the disk is not mine\")"))
    }
}
