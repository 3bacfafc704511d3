import CommandTestKit
import Foundation
import Testing

@Suite("What reaches a terminal")
struct TerminalTests {
    /// Sequences that clear the screen and rename the window, and the one-character form of their introducer.
    private static let commands = "\u{1B}[2J\u{1B}]0;x\u{7}\u{9B}2J"

    /// Whether a string has a terminal control character.
    private func isObeyed(_ text: String) -> Bool {
        text.unicodeScalars.contains { $0 != "\n" && ($0.value < 32 || (0x7f..<0xa0).contains($0.value)) }
    }

    @Test("Control characters in names of files, options and subcommands are escaped")
    func names() throws {
        let bad = Self.commands
        for words in [
            ["replay", bad], ["check", "\(bad).mesh"], ["replay", "--seed", bad, "x"], [bad], ["list", bad],
        ] {
            let result = try MeshCommand.run(words)
            #expect(result.status == 2)
            #expect(result.error.contains("\\x1b[2J"), "\(words)")
            #expect(!isObeyed(result.output + result.error), "\(words)")
        }
    }

    @Test("On a terminal, the command's own styles appear, but no character of a user's text selects one")
    func styles() throws {
        let text = String(String.UnicodeScalarView((0xfdd0...0xfdef).compactMap { Unicode.Scalar($0) }))
        let quoted = try onTerminal(["list", text])
        #expect(quoted.contains(text) && !quoted.contains("\u{1B}"), "\(quoted.debugDescription)")
        try MeshCommand.withFile(goodScenario) { path in
            let styled = try onTerminal(["replay", path, "--seed", "1"])
            #expect(styled.contains("\u{1B}[32m") && !styled.unicodeScalars.contains { $0.value == 0xfdd0 })
        }
    }

    /// The output and the errors of the command on a pseudoterminal.
    private func onTerminal(_ arguments: [String]) throws -> String {
        var (main, secondary): (Int32, Int32) = (-1, -1)
        try #require(unsafe openpty(&main, &secondary, nil, nil, nil) == 0)
        let reader = FileHandle(fileDescriptor: main, closeOnDealloc: true)
        let terminal = FileHandle(fileDescriptor: secondary, closeOnDealloc: true)
        let process = Process()
        (process.executableURL, process.arguments) = (MeshCommand.executable, arguments)
        process.environment = ProcessInfo.processInfo.environment.merging(["TERM": "xterm", "NO_COLOR": ""]) { $1 }
        (process.standardOutput, process.standardError) = (terminal, terminal)
        try process.run()
        process.waitUntilExit()
        // Other tests' children may inherit the terminal, so a marker ends the output.
        try terminal.write(contentsOf: Data([0]))
        var output = Data()
        while output.last != 0 { output += reader.availableData }
        return String(decoding: output.dropLast(), as: UTF8.self)
    }

    @Test("Keys and values are escaped in verdicts, traces and JSON, and the scenario keeps their bytes")
    func values() throws {
        let key = "\\x1b[2J\\xc2\\x9b"
        let text = goodScenario.replacing("run raft", with: "run raft, gossip").replacing(
            "expect\n",
            with: "timeline\n  at 1s  set \"\(key)\" = \"\(key)\" on n1\n\nexpect\n  at end: nobody knows \"\(key)\"\n")
        try MeshCommand.withFile(text) { path in
            for options in [[], ["--json"], ["--trace", "-"], ["--effective"]] {
                let result = try MeshCommand.run(["replay", path, "--seed", "1"] + options)
                #expect(result.output.contains("[2J"), "\(options): \(result.error)")
                #expect(!isObeyed(result.output + result.error), "\(options)")
            }
            let written = try MeshCommand.run("check", "--write", path)
            #expect(written.output.contains("set \"\(key)\" = \"\(key)\""))
        }
    }
}
