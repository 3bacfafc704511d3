import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh invite`: prints a link to the room of a running node.
enum InviteSubcommand {
    static let definition = Subcommand(
        name: "invite",
        group: .cluster,
        summary: "print a link with which browser tabs join as guests",
        operands: "FOLDER",
        options: [
            Option(name: "--role", value: "reader|writer|member", summary: "what the link allows (default: writer)"),
            Option(name: "--life", value: "D", summary: "the link's lifetime (default: 24h, and none for a member)"),
        ],
        details: """
            The node in FOLDER must run with the setting "room". Anyone who has the link can open it until it
            expires, and is disconnected then. Guests share the cluster's state, messages, channels, DHT, vault and
            store; a reader changes nothing. They never vote, admit or revoke.
            A link for a member is the setting "room" of another native node, which still needs "mesh join".
            """,
        exitStatuses: [
            .success: "the link was printed",
            .usage: "invalid arguments, or the node is not running or is in no room",
        ],
        examples: [
            ("mesh invite a", "a link to read and write for a day"),
            ("mesh invite a --role reader --life 10m", "a link to watch"),
        ],
        operandKind: .wordAndFiles([]),
        run: { arguments in
            let folder = try NodeFolder(onlyOperandOf: arguments, command: "invite")
            guard let role = WebRTCRoom.Role(rawValue: arguments.value("--role") ?? "writer") else {
                throw UsageError("the role must be reader, writer or member")
            }
            let seconds = try arguments.value("--life").map { try OptionValueParser.interval($0) }
                .map { $0.nanoseconds / 1_000_000_000 }
            guard seconds ?? 1 >= 1 else { throw UsageError("a link must last at least 1s") }
            var client = try await folder.connect()
            let path = "/room/invitations?role=\(role)" + (seconds.map { "&seconds=\($0)" } ?? "")
            Terminal.print(try JSON(parsing: try client.expect("POST", path))["link"]?.displayText ?? "")
            return .success
        })
}
