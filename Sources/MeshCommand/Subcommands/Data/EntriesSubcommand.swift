import Foundation
import MeshRuntime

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
            Option(name: "--json", value: nil, summary: "print one JSON object per entry"),
        ],
        details: """
            The time of an entry is when this node applied it; it is unknown for entries from before the node's
            start. Entries that a snapshot has replaced are gone. The list ends early after 1 MiB of commands.
            """,
        exitStatuses: [
            .success: "the entries were listed",
            .usage: "invalid arguments, the node is not running, or the request failed",
        ],
        examples: [("mesh entries a --limit 5", "the last five entries")],
        operandKind: .wordAndFiles([]),
        run: { try await run($0) })

    private static func run(_ arguments: Arguments) async throws -> ExitStatus {
        let folder = try NodeFolder(onlyOperandOf: arguments, command: "entries")
        var path = "/log?limit=\(try OptionValueParser.count(arguments.value("--limit") ?? "100", of: "--limit"))"
        if let after = arguments.value("--after") {
            path += "&after=\(try OptionValueParser.count(after, of: "--after", minimum: 0))"
        }
        var client = try await folder.connect()
        let entries = try JSON(parsing: try client.expect("GET", path)).array ?? []
        guard !arguments.has("--json") else {
            for entry in entries { Terminal.print("\(entry)") }
            return .success
        }
        let rows = entries.map { entry in
            let time = entry["time"]?.int.map { Date(timeIntervalSince1970: Double($0) / 1_000) }
            return [
                StatusTable.cell(entry["index"]), StatusTable.cell(entry["term"]),
                time?.ISO8601Format(Date.ISO8601FormatStyle(includingFractionalSeconds: true)) ?? "-",
                StatusTable.cell(entry["text"] ?? entry["kind"]),
            ]
        }
        TextPrinter.table(["index", "term", "time", "entry"], rows)
        return .success
    }
}
