import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh events`: follows the events, messages or errors of a node.
enum EventsSubcommand {
    static let definition = Subcommand(
        name: "events",
        group: .data,
        summary: "follow the events, messages or errors of a running node",
        operands: "FOLDER",
        options: [
            Option(name: "--messages", value: nil, summary: "only the messages that arrive"),
            Option(name: "--errors", value: nil, summary: "only the current problems, and then each new error"),
            Option(name: "--group", value: "DOCUMENT", summary: "only the messages to this shared document, decrypted"),
            MessageGroup.ownerOption,
        ],
        details: """
            Prints one JSON object per line until you press Ctrl-C or the node stops. Events are changes of links,
            members, heartbeats and the leader, messages and their receipts, finished syncs, pauses and problems.
            """,
        exitStatuses: [
            .success: "the node was stopped",
            .usage: "invalid arguments, the node is not running or was killed, or the connection failed",
            .interrupted: "stopped by Ctrl-C",
        ],
        examples: [("mesh events b --messages", "what \"mesh send\" delivers to b")],
        operandKind: .wordAndFiles([]),
        run: { arguments in
            let folder = try NodeFolder(onlyOperandOf: arguments, command: "events")
            let chosen = ["messages", "errors"].filter { arguments.has("--\($0)") }
            guard chosen.count < 2 else { throw UsageError("give --messages or --errors, or neither for all events") }
            let group: String? = try MessageGroup.target("messages", arguments, excluding: ["--errors"])
            var client = try await folder.connect()
            try client.streamLines(group ?? "/\(chosen.first ?? "events")?follow") { line in
                if chosen == ["messages"], let count = (try? JSON(parsing: Array(line)))?["missed"]?.int {
                    Terminal.error("mesh: warning: messages arrived faster than they were read; missed: \(count)")
                }
                Terminal.print(String(decoding: line, as: UTF8.self))
                return true
            }
            return .success
        })
}
