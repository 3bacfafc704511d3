import Foundation
import MeshControl
import MeshRuntime
import SimulationCommands

/// `mesh entries`: lists entries of the replicated log.
enum EntriesSubcommand {
    static let definition = Subcommand(
        name: "entries",
        group: .data,
        summary: "list entries of the replicated log of a running node",
        operands: "FOLDER",
        options: [
            Option(name: "--after", value: "INDEX", summary: "start after this index (default: the newest entries)"),
            Option(name: "--limit", value: "N", summary: "the maximum number of entries (default: 100)"),
            Option(name: "--follow", value: nil, summary: "print each entry when the node applies it, until Ctrl-C"),
            Option(name: "--json", value: nil, summary: "print one JSON object per entry"),
        ],
        details: """
            The time of an entry is when it was created or, if this node does not know that, when it applied
            it. Entries that a snapshot has replaced are gone, and a value that the store no longer has is "(erased)".
            The list ends early after 1 MiB of commands.
            --follow starts with the next entry, or after --after. The line "compacted" stands for entries that a
            snapshot replaced before they could be printed.
            """,
        exitStatuses: [
            .success: "the entries were listed",
            .usage: "invalid arguments, the node is not running, or the request failed",
            .interrupted: "stopped by Ctrl-C",
        ],
        examples: [("mesh entries a --limit 5", "the last five entries"), ("mesh entries a --follow", "each commit")],
        operandKind: .wordAndFiles([]),
        run: { try await run($0) })

    private static func run(_ arguments: Arguments) async throws -> ExitStatus {
        let folder = try NodeFolder(onlyOperandOf: arguments, command: "entries")
        let after = try arguments.value("--after").map { try OptionValueParser.count($0, of: "--after", minimum: 0) }
        let start = after.map { "&after=\($0)" } ?? ""
        let isJSON = arguments.has("--json")
        guard !arguments.has("--follow") else {
            guard arguments.value("--limit") == nil else { throw UsageError("give --limit or --follow, not both") }
            var client = try await folder.connect()
            try client.streamLines("/log?follow" + start) { line in
                let entry = isJSON ? nil : try? JSON(parsing: line)
                Terminal.print(entry.map { row($0).joined(separator: "  ") } ?? String(decoding: line, as: UTF8.self))
                return true
            }
            return .success
        }
        let limit = try OptionValueParser.count(arguments.value("--limit") ?? "100", of: "--limit")
        var client = try await folder.connect()
        let entries = try JSON(parsing: try client.expect("GET", "/log?limit=\(limit)" + start)).array ?? []
        if isJSON {
            for entry in entries { Terminal.print("\(entry)") }
        } else {
            TextPrinter.table(["index", "term", "time", "entry"], entries.map(row))
        }
        return .success
    }

    private static func row(_ entry: JSON) -> [String] {
        // The format truncates, and a Double may be just below its millisecond.
        let time = entry["time"]?.int.map { Date(timeIntervalSince1970: (Double($0) + 0.5) / 1_000) }
        return [
            StatusTable.cell(entry["index"]), StatusTable.cell(entry["term"]),
            time?.ISO8601Format(Date.ISO8601FormatStyle(includingFractionalSeconds: true)) ?? "-",
            StatusTable.cell(entry["text"] ?? entry["kind"]),
        ]
    }
}
