import CommandTestKit
import Foundation
import Testing

/// What README.md shows of the command is what it prints.
@Suite("The sample outputs of README.md")
struct ReadmeOutputTests {
    /// The files that the samples refer to.
    private static func prepare(_ folder: URL) throws {
        try FileManager.default.createSymbolicLink(
            at: folder.appendingPathComponent("scenarios"),
            withDestinationURL: MeshCommand.root.appendingPathComponent("scenarios"))
        let path = MeshCommand.root.appendingPathComponent("scenarios/raft/leader-cut-off.mesh")
        let intact = try String(contentsOf: path, encoding: .utf8)
        try Data(intact.replacing("partition {", with: "partiton {").utf8).write(
            to: folder.appendingPathComponent("typo.mesh"))
        let text = """
            scenario "A majority stays down"
            format 2
            seed 4
            duration 5s

            cluster
              nodes 3
              run raft

            timeline
              at 2s  crash n1
              at 2s  crash n2

            expect
              at end: one leader

            """
        try Data(text.utf8).write(to: folder.appendingPathComponent("never-restarted.mesh"))
    }

    @Test("Each line that is shown is printed, in this order, times aside")
    func shown() throws {
        var transcript = try Transcript(page: "README.md")
        // Other commands, such as those that install or build Mesh, are not run.
        transcript.steps.removeAll { step in
            guard case .run(let sample) = step else { return false }
            return !sample.command.hasPrefix("mesh ")
        }
        #expect(transcript.samples.count >= 2)
        try transcript.verify(prepare: Self.prepare)
    }
}
