import CommandTestKit
import Foundation
import Testing

/// The shell commands that a Markdown page shows, with their output and the files that they need.
///
/// In a code block, a line that starts with `$ ` is a command, and the lines after it are its output. Empty lines and
/// `...` are ignored. The comment `<!-- file: NAME -->` marks the next code block as the contents of a file.
struct Transcript {
    /// A command and the part of its output that the page shows.
    struct Sample {
        var command: String
        var lines: [String] = []
    }

    /// An action of the reader.
    enum Step {
        case write(name: String, text: String)
        case run(Sample)
    }

    /// The path of the page, relative to the package.
    let page: String

    /// The steps in the order of the page.
    var steps: [Step] = []

    /// The commands among the steps.
    var samples: [Sample] {
        steps.compactMap { step in
            guard case .run(let sample) = step else { return nil }
            return sample
        }
    }

    init(page: String) throws {
        self.page = page
        let text = try String(contentsOf: MeshCommand.root.appendingPathComponent(page), encoding: .utf8)
        var fileName: String?
        var block: [String]?
        for line in text.components(separatedBy: "\n") {
            if line.hasPrefix("```"), let lines = block {
                if let fileName {
                    steps.append(.write(name: fileName, text: lines.joined(separator: "\n") + "\n"))
                } else {
                    steps += Self.samples(in: lines).map { .run($0) }
                }
                block = nil
                fileName = nil
            } else if line.hasPrefix("```") {
                block = []
            } else if block != nil {
                block?.append(line)
            } else if let match = line.wholeMatch(of: /<!-- file: (\S+) -->/) {
                fileName = String(match.1)
            }
        }
    }

    /// Performs the steps in a temporary folder, and records an issue for each command that does not print its lines.
    ///
    /// The lines must appear in order, but other lines may be printed between them.
    func verify(prepare: (URL) throws -> Void = { _ in }) throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("mesh-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        try prepare(folder)
        var status: Int32 = 0
        for step in steps {
            switch step {
            case .write(let name, let text):
                try Data(text.utf8).write(to: folder.appendingPathComponent(name))
            case .run(let sample):
                let result = try Self.run(sample.command, in: folder, lastStatus: status)
                status = result.status
                compare(sample, with: result.output + result.error)
            }
        }
    }

    private func compare(_ sample: Sample, with output: String) {
        var printed = output.split(separator: "\n").map { Self.masked($0) }[...]
        for line in sample.lines {
            guard let index = printed.firstIndex(of: Self.masked(line)) else {
                Issue.record(
                    """
                    \(page) shows this line after "\(sample.command)":
                      \(line)
                    It is missing or out of order in the actual output:
                    \(output)
                    """)
                return
            }
            printed = printed[(index + 1)...]
        }
    }

    private static func samples(in block: [String]) -> [Sample] {
        var samples: [Sample] = []
        for line in block {
            if line.hasPrefix("$ ") {
                samples.append(Sample(command: String(line.dropFirst(2))))
            } else if let last = samples.indices.last, !["", "..."].contains(masked(line)) {
                samples[last].lines.append(line)
            }
        }
        return samples
    }

    /// Runs `mesh ARGUMENTS`, `printf 'INPUT' | mesh ARGUMENTS`, `cat FILE` or `echo $?` without a shell.
    private static func run(_ command: String, in folder: URL, lastStatus: Int32) throws -> MeshCommand.Result {
        if command == "echo $?" { return MeshCommand.Result(status: 0, output: "\(lastStatus)\n", error: "") }
        if let match = command.wholeMatch(of: /cat (\S+)/) {
            let text = try String(contentsOf: folder.appendingPathComponent(String(match.1)), encoding: .utf8)
            return MeshCommand.Result(status: 0, output: text, error: "")
        }
        let parsed = command.wholeMatch(of: /(?:printf '([^']*)' \| )?mesh (.+)/)
        let match = try #require(parsed, "this test cannot run \"\(command)\"")
        let input = match.1.map { String($0).replacing("\\n", with: "\n") }
        return try MeshCommand.run(match.2.split(separator: " ").map { String($0) }, folder: folder, input: input)
    }

    /// The line without its indentation and its wall-clock times.
    private static func masked(_ line: some StringProtocol) -> String {
        String(line).replacing(/\ in [0-9.]+m?s \([0-9,.]+x\)/, with: " in T (Nx)")
            .trimmingCharacters(in: .whitespaces)
    }
}
