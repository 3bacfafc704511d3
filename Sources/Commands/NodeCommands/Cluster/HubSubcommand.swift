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
        options: Option.hub,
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
        let options = CompanionExecutable.options(of: definition, in: arguments)
        try CompanionExecutable.execute("mesh-hub", options, for: "\"mesh hub\"")
    }
}
