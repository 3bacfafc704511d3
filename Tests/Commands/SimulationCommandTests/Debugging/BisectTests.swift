import CommandTestKit
import Foundation
import Testing

@Suite("mesh bisect")
struct BisectTests {
    /// Creates a repository with one commit per program; the program replaces `mesh`, and its build is a copy.
    private func withRepository(_ programs: [String], _ body: (URL) throws -> Void) throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("mesh-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        try git(["init", "--quiet"], in: folder)
        for (number, program) in programs.enumerated() {
            try Data("#!/bin/sh\n\(program)\n".utf8).write(to: folder.appendingPathComponent("program"))
            try Data("\(number)".utf8).write(to: folder.appendingPathComponent("number"))
            try git(["add", "."], in: folder)
            try git(["commit", "--quiet", "-m", "Change \(number)"], in: folder)
        }
        try Data(brokenScenario.utf8).write(to: folder.appendingPathComponent("broken.mesh"))
        try body(folder)
    }

    private func git(_ words: [String], in folder: URL) throws {
        let process = Process()
        process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
        process.arguments = ["git", "-c", "user.name=test", "-c", "user.email=test@localhost"] + words
        process.currentDirectoryURL = folder
        try process.run()
        process.waitUntilExit()
        #expect(process.terminationStatus == 0)
    }

    private func bisect(in folder: URL, good: String) throws -> MeshCommand.Result {
        let build = "mkdir -p .build/debug && cp program .build/debug/mesh && chmod +x .build/debug/mesh"
        return try MeshCommand.run(
            ["bisect", "broken.mesh", "--seed", "4", "--good", good, "--build", build], folder: folder)
    }

    @Test("It names the first commit that breaks, and skips those that cannot run the scenario")
    func found() throws {
        let programs = ["exit 0", "exit 0", "exit 2", "exit 0", "exit 1", "exit 1", "exit 1"]
        try withRepository(programs) { folder in
            let result = try bisect(in: folder, good: "HEAD~6")
            #expect(result.status == 0, "\(result.error)")
            #expect(result.output.hasPrefix("seed 4 breaks since ") && result.output.hasSuffix(" Change 4\n"))
            #expect(result.error.hasSuffix("\n"))
        }
    }

    @Test("A base commit that also breaks, and one that does not exist, are refused")
    func refused() throws {
        try withRepository(["exit 1", "exit 1"]) { folder in
            let old = try bisect(in: folder, good: "HEAD~1")
            #expect(old.status == 2)
            #expect(old.error.contains("breaks at HEAD~1 as well"))
            let none = try bisect(in: folder, good: "nowhere")
            #expect(none.status == 2)
            #expect(none.error.contains("there is no commit \"nowhere\""))
        }
    }
}
