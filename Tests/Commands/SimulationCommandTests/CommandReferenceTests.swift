import CommandTestKit
import Foundation
import Testing

/// Checks that docs/reference/commands.md matches the help texts, or regenerates it if `MESH_WRITE_REFERENCE` is 1.
@Suite("The command reference")
struct CommandReferenceTests {
    /// A heading of `mesh help --all` and the commands below it.
    private struct Group {
        var title: String
        var commands: [String] = []
    }

    /// Separates the introduction, which is edited in the page, from the generated part.
    private static let marker =
        "<!-- Generated from here on: MESH_WRITE_REFERENCE=1 scripts/test --suite CommandReferenceTests -->\n"

    /// The exit statuses that mean the same for all commands, which the introduction explains.
    private static let sharedStatuses = ["  0    ", "  2    ", "  130  "]

    /// The paragraphs of a command's help, without those that the manual has elsewhere.
    private static func help(_ command: String) throws -> String {
        let result = try MeshCommand.run(command, "--help")
        try #require(result.status == 0, "\(command): \(result.error)")
        return result.output.trimmingCharacters(in: .newlines).components(separatedBy: "\n\n")
            .filter { !$0.hasPrefix("Examples:") }
            .map { command == "node" && $0.hasPrefix("Options:") ? "Options: see docs/reference/settings.md" : $0 }
            .map { $0.split(separator: "\n").filter { !sharedStatuses.contains(where: $0.hasPrefix) } }
            .map { $0.joined(separator: "\n") }
            .filter { $0 != "Exit status:" }
            .joined(separator: "\n\n")
    }

    private static func groups() throws -> [Group] {
        var groups: [Group] = []
        for line in try MeshCommand.run("help", "--all").output.split(separator: "\n") {
            if let match = line.wholeMatch(of: /(\S.*):/) {
                groups.append(Group(title: String(match.1)))
            } else if let match = line.wholeMatch(of: /\ {2}(\S+) +.+/), let last = groups.indices.last {
                groups[last].commands.append(String(match.1))
            }
        }
        return groups
    }

    private static func section(for group: Group) throws -> String {
        var text = "\n## \(group.title)\n\n"
        text += group.commands.map { "[`\($0)`](#mesh-\($0))" }.joined(separator: ", ") + "\n"
        for name in group.commands {
            text += "\n### mesh \(name)\n\n```text\n\(try help(name))\n```\n"
        }
        return text
    }

    @Test("has the current help of every command")
    func isCurrent() throws {
        let file = MeshCommand.root.appendingPathComponent("docs/reference/commands.md")
        let page = try String(contentsOf: file, encoding: .utf8)
        let marker = try #require(page.range(of: Self.marker), "the page lacks the line \(Self.marker)")
        let groups = try Self.groups()
        try #require(!groups.isEmpty && groups.allSatisfy { !$0.commands.isEmpty })
        let sections = try groups.map { try Self.section(for: $0) }
        let generated = String(page[..<marker.upperBound]) + sections.joined()
        if ProcessInfo.processInfo.environment["MESH_WRITE_REFERENCE"] == "1" {
            try generated.write(to: file, atomically: true, encoding: .utf8)
        } else {
            let isCurrent = generated == page
            #expect(isCurrent, "run this test with MESH_WRITE_REFERENCE=1")
        }
    }
}
