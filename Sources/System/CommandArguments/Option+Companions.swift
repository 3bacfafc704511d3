// The options that `mesh` documents and passes on to a companion program.
extension Option {
    /// Those of `mesh attach` and `mesh-attach`.
    package static let attach: [Option] = [
        Option(name: "--name", value: "NAME", summary: "the database's name on all nodes; the file remembers it"),
        Option(name: "--writer", value: nil, summary: "start a new database here, even if the file has no table yet"),
        Option(name: "--follow", value: nil, summary: "never start a new database, but wait for the existing one"),
        Option(name: "--take-over", value: nil, summary: "make this follower the writer, without a loss"),
        Option(name: "--force", value: nil, summary: "with --take-over: also if the writer does not answer"),
        Option(name: "--detach", value: nil, summary: "turn an attached file into an ordinary one"),
        Option(name: "--one-writer", value: nil, summary: "convert a file with several writers, and attach it"),
        Option(name: "--tables", value: "NAME,...", summary: "the tables to share among several writers"),
        Option(
            name: "--counters", value: "TABLE.COLUMN,...", summary: "columns whose concurrent changes add up"),
        Option(
            name: "--sets", value: "TABLE.COLUMN,...",
            summary: "columns with a JSON array that is merged element by element"),
        Option(
            name: "--merges", value: "TABLE.COLUMN=SQL;...",
            summary: "a custom merge rule: SQL that combines two values, such as max(a, b)"),
        Option(name: "--append-only", value: "NAME,...", summary: "tables whose rows can only be added"),
        Option(
            name: "--unlisted", value: "TABLE.COLUMN,...",
            summary: "columns, or unshared tables, whose losing values are not worth listing"),
        Option(
            name: "--verify-interval", value: "SECONDS",
            summary: "the time between automatic comparisons, or 0 for none (default: 600)"),
        Option(name: "--dry-run", value: nil, summary: "only check whether several writers can share the tables"),
        Option(name: "--status", value: nil, summary: "show the peers, their lag, and what needs attention"),
        Option(name: "--json", value: nil, summary: "with --status: print JSON"),
        Option(name: "--metrics", value: nil, summary: "print the status in the text format of Prometheus"),
        Option(
            name: "--verify", value: nil, summary: "let the running attachment compare with all peers, and repair"),
        Option(
            name: "--conflicts", value: nil,
            summary: "list values that lost a conflict, parked rows, orphans and waiting changes"),
        Option(name: "--restore", value: "N", summary: "replace the winner of conflict N with the losing value"),
        Option(
            name: "--dismiss", value: "N",
            summary: "discard the losing value of conflict N, or with \"all\" of every one"),
        Option(
            name: "--resume", value: "local|shared",
            summary: "end a pause: send the local rows, or take back the shared ones"),
        Option(name: "--release", value: nil, summary: "apply the changes that wait for the same schema, as they are"),
        Option(
            name: "--revert-to", value: "BACKUP",
            summary: "give the shared tables the rows of a backup, on all machines"),
        Option(name: "--unshare", value: "NAME,...", summary: "stop sharing tables; their rows stay"),
    ]

    /// Those of `mesh hub` and `mesh-hub`.
    package static let hub: [Option] = [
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
    ]
}
