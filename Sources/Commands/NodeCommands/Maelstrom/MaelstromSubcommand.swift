import MeshCore
import SimulationCommands

/// `mesh maelstrom`: runs a node under Maelstrom, so that independent checkers can test the protocols.
enum MaelstromSubcommand {
    static let definition = Subcommand(
        name: "maelstrom",
        group: .builtInProtocols,
        summary: "run a built-in node under Maelstrom, on standard input and output",
        operands: "WORKLOAD",
        options: [
            Option(
                name: "--election-timeout", value: "D",
                summary: "the minimum election timeout for lin-kv; the maximum is twice that (default: 150ms)"),
            Option(
                name: "--patience", value: "D", summary: "the request timeout (default: 5s)"
            ),
            Option(
                name: "--record", value: "FOLDER",
                summary: "record the node's inputs as NODE.recording in this folder, for \"mesh replay\""),
        ],
        details: """
            The workloads are \(names.joined(separator: ", ")).
            lin-kv uses the replicated log with linearizable reads; broadcast, g-set and the counters use the gossip
            state; unique-ids uses the hybrid logical clock.
            Maelstrom starts one process per node and delivers the messages. The node writes nothing to disk, so do
            not restart it during a run. Error 0 means that the outcome of an operation is unknown; every other
            error means that it had no effect.
            Choose an election timeout of about ten times the latency that Maelstrom simulates.
            """,
        exitStatuses: [
            .success: "standard input was closed",
            .usage: "invalid arguments, or reading or writing failed",
        ],
        examples: [
            (
                "maelstrom test -w lin-kv --bin mesh-lin-kv --node-count 3 --concurrency 6n --nemesis partition",
                "mesh-lin-kv is a script with the line: exec mesh maelstrom lin-kv"
            )
        ],
        operandKind: .word(names),
        run: { try run($0) })

    static let names = ["echo", "unique-ids", "broadcast", "g-set", "g-counter", "pn-counter", "lin-kv"]

    private static func run(_ arguments: Arguments) throws -> ExitStatus {
        guard arguments.operands.count == 1, let name = arguments.operands.first else {
            throw UsageError(
                "\"mesh maelstrom\" needs one workload", hint: "write \"mesh maelstrom lin-kv\", or choose from \(list)"
            )
        }
        var options = MaelstromOptions()
        if let text = arguments.value("--election-timeout") {
            options.electionTimeout = try OptionValueParser.instant(text) - .zero
        }
        if let text = arguments.value("--patience") {
            options.requestTimeout = try OptionValueParser.instant(text) - .zero
        }
        options.recordings = arguments.value("--record")
        let kind: MaelstromWorkloadFactory = try kind(name)
        try options.check()
        var loop = MaelstromLoop(kind, options)
        try loop.run()
        return .success
    }

    private static var list: String { names.joined(separator: ", ") }

    private static func kind(_ name: String) throws -> MaelstromWorkloadFactory {
        switch name {
        case "echo": return { _, _ in EchoWorkload() }
        case "unique-ids": return { node, _ in UniqueIDsWorkload(node) }
        case "broadcast": return { _, _ in SetWorkload(.broadcast) }
        case "g-set": return { _, _ in SetWorkload(.growOnlySet) }
        case "g-counter": return { node, _ in CounterWorkload(node, allowsDecrement: false) }
        case "pn-counter": return { node, _ in CounterWorkload(node, allowsDecrement: true) }
        case "lin-kv": return { node, options in RegistersWorkload(node, options) }
        case _:
            throw UsageError(
                "unknown workload \"\(name)\"", hint: Suggestion.hint(for: name, among: names))
        }
    }
}

/// Creates the workload of a node from its id.
typealias MaelstromWorkloadFactory = (NodeID, MaelstromOptions) -> any MaelstromWorkload

/// The settings of a node under Maelstrom.
struct MaelstromOptions: Sendable {
    var electionTimeout = Raft.Settings().electionTimeoutMin
    var requestTimeout = Interval.seconds(5)
    /// The folder for recordings; `nil` disables recording.
    var recordings: String?

    var raft: Raft.Settings {
        var settings = Raft.Settings()
        settings.electionTimeoutMin = electionTimeout
        settings.electionTimeoutMax = Interval(nanoseconds: electionTimeout.nanoseconds * 2)
        settings.heartbeatInterval = Interval(nanoseconds: electionTimeout.nanoseconds / 3)
        return settings
    }

    func check() throws {
        guard electionTimeout >= .milliseconds(10), electionTimeout <= .seconds(60) else {
            throw UsageError("--election-timeout must be between 10ms and 1min")
        }
        guard requestTimeout >= .milliseconds(100), requestTimeout <= .seconds(600) else {
            throw UsageError("--patience must be between 100ms and 10min")
        }
    }
}
