import CommandTestKit
import Foundation
import Testing

@Suite("Shell completions")
struct CompletionsTests {
    @Test("Every line of the fish script completes the program, including the lines for options")
    func fish() throws {
        let lines = try MeshCommand.run("completions", "fish").output.split(separator: "\n")
        #expect(lines.filter { !$0.hasPrefix("complete -c mesh ") } == [])
        #expect(lines.contains { $0.contains("'__fish_seen_subcommand_from lin' -l model -r -d ") })
    }

    @Test(
        "Bash completes paths that contain spaces, one candidate each",
        arguments: [("my", "my dir|"), ("my\\ dir/a", "my dir/a b.mesh|"), ("absent", ""), ("--see", "--seed|")])
    func bash(word: String, candidates: String) throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("mesh-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let script = """
            mkdir "my dir" && touch "my dir/a b.mesh" "my dir/a b.txt" && eval "$("$0" completions bash)"
            COMP_WORDS=(mesh replay "$1") COMP_CWORD=2
            _mesh
            for candidate in "${COMPREPLY[@]}"; do printf '%s|' "$candidate"; done >candidates
            """
        let process = Process()
        process.executableURL = URL(fileURLWithPath: "/bin/bash")
        process.arguments = ["-c", script, MeshCommand.executable.path, word]
        process.currentDirectoryURL = folder
        try process.run()
        process.waitUntilExit()
        #expect(try String(contentsOf: folder.appendingPathComponent("candidates"), encoding: .utf8) == candidates)
    }

    @Test("Zsh completes file names for options that take a path")
    func zsh() throws {
        let script = try MeshCommand.run("completions", "zsh").output
        #expect(script.contains("]:FOLDER:_files'") && script.contains("]:N:'"))
    }
}
