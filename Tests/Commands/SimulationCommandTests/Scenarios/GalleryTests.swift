import CommandTestKit
import Foundation
import Testing

@Suite("The gallery from any folder")
struct GalleryTests {
    private static func elsewhere(_ body: (URL) throws -> Void) throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("mesh-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        try body(folder)
    }

    @Test(
        "A scenario runs by its name, with or without the words of the repository",
        arguments: [
            "raft/leader-cut-off", "scenarios/raft/leader-cut-off.mesh",
        ])
    func runsByName(_ name: String) throws {
        let here = try MeshCommand.run("replay", "scenarios/raft/leader-cut-off.mesh", "--seed", "1", "--json")
        try Self.elsewhere { folder in
            let there = try MeshCommand.run(["replay", name, "--seed", "1", "--json"], folder: folder)
            #expect(there.status == 0, "\(there.error)")
            #expect(Self.digest(there.output) == Self.digest(here.output))
            #expect(Self.digest(here.output) != nil)
        }
    }

    private static func digest(_ output: String) -> Substring? {
        output.firstRange(of: "\"digest\"").map { output[$0.upperBound...].prefix(40) }
    }

    @Test("A file in the current folder takes precedence over the gallery")
    func ownFilesGoFirst() throws {
        try Self.elsewhere { folder in
            let own = folder.appendingPathComponent("raft")
            try FileManager.default.createDirectory(at: own, withIntermediateDirectories: true)
            try Data(goodScenario.utf8).write(to: own.appendingPathComponent("mine.mesh"))
            let listed = try MeshCommand.run(["list", "raft"], folder: folder)
            #expect(listed.output.contains("raft/mine.mesh") && !listed.output.contains("raft/leader-cut-off"))
            let all = try MeshCommand.run(["list", "--gallery"], folder: folder)
            #expect(all.output.contains("raft/leader-cut-off") && !all.output.contains("mine.mesh"))
        }
    }

    @Test("A misspelled name gets a suggestion")
    func suggestsNames() throws {
        try Self.elsewhere { folder in
            let result = try MeshCommand.run(["replay", "raft/leader-cut-of"], folder: folder)
            #expect(result.status == 2)
            #expect(result.error.contains("did you mean \"raft/leader-cut-off\"?"))
        }
    }
}
