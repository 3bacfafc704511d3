import SimulationCommands

/// `mesh hub`: the signalling server for browsers and WebRTC.
///
/// It executes the separate program `mesh-hub`, which a server can run without `mesh`.
enum HubSubcommand {
    static let definition = Subcommand(
        name: "hub",
        group: .cluster,
        summary: "run a signalling server for browser tabs, and print a link to a demo",
        operands: "",
        options: [
            Option(
                name: "--listen", value: "HOST:PORT", summary: "the address (default: $HOST:$PORT, or 127.0.0.1:3000)"),
            Option(name: "--url", value: "URL", summary: "the hub's public address, for the printed link"),
            Option(name: "--room", value: "NAME", summary: "the room of the printed link (default: a random name)"),
            Option(
                name: "--web", value: "FOLDER,...", summary: "also serve the files in these folders", isRepeatable: true
            ),
            Option(name: "--certificate", value: "FILE", summary: "serve HTTPS with this PEM chain; SIGHUP reloads it"),
            Option(name: "--key", value: "FILE", summary: "the certificate's private key"),
            Option(
                name: "--ice", value: "URL,...", summary: "the STUN and TURN servers that clients should use",
                isRepeatable: true),
            Option(name: "--turn-secret-file", value: "FILE", summary: "the TURN server's static-auth-secret"),
            Option(
                name: "--federate", value: "URL,...", summary: "connect to these hubs, such as wss://b.example",
                isRepeatable: true),
            Option(name: "--federation-secret-file", value: "FILE", summary: "the secret that federated hubs share"),
            Option(name: "--authority", value: "FILE", summary: "extra PEM roots for the certificates of other hubs"),
            Option(name: "--max-connections", value: "N", summary: "the most WebSockets (default: 1000)"),
            Option(name: "--max-per-address", value: "N", summary: "the most from one address (default: 100)"),
            Option(name: "--max-message", value: "BYTES", summary: "the largest message (default: 1048576)"),
            Option(name: "--max-rate", value: "N", summary: "messages per second from one client (default: 200)"),
            Option(
                name: "--idle-timeout", value: "SECONDS", summary: "close a client that ignores pings (default: 60)"),
            Option(name: "--cors-origin", value: "ORIGIN", summary: "who may read HTTP responses (default: *)"),
            Option(name: "--token-file", value: "FILE", summary: "the bearer token that /peers requires"),
            Option(name: "--events", value: nil, summary: "print every event as a line of JSON"),
        ],
        details: """
            Introduces peers to each other and forwards their WebRTC offers, until you stop it. Peers that are linked
            keep working without it. It also serves the JavaScript library, a demo, /health, /hubs and /stats. It
            needs the program mesh-hub, next to mesh or in PATH.
            """,
        exitStatuses: [
            .success: "stopped by SIGINT or SIGTERM",
            .usage: "invalid arguments, mesh-hub is missing, or the address or a file cannot be used",
        ],
        examples: [
            ("mesh hub", "print a link; two tabs that open it share state"),
            ("mesh hub --listen [::]:443 --certificate chain.pem --key key.pem", "serve other machines"),
        ],
        operandKind: .word([]),
        run: { try run($0) })

    private static func run(_ arguments: Arguments) throws -> ExitStatus {
        guard arguments.operands.isEmpty else {
            throw UsageError("\"mesh hub\" takes no operand", hint: "write \"mesh hub --listen HOST:PORT\"")
        }
        let options = CompanionProgram.options(of: definition, in: arguments)
        try CompanionProgram.execute("mesh-hub", options, for: "\"mesh hub\"")
    }
}
