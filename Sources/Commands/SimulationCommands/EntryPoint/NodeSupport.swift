/// What the command needs from the runtime of real nodes, which this module does not import.
package struct NodeSupport: Sendable {
    private let definition: @Sendable (NodeCommand) -> Subcommand
    /// Does the work of `mesh replay --real`.
    let replay: @Sendable ([ScenarioFile], Arguments) throws -> ExitStatus
    /// Runs a node of such a replay in a folder.
    let runChild: @Sendable (_ folder: String) async throws -> Void
    /// Eight hexadecimal digits that tell executables apart.
    let buildFingerprint: @Sendable () -> String

    /// The internal argument that starts the command as a node of `mesh replay --real`.
    package static let childArgument: String = "--trial-node"

    var subcommands: [Subcommand] { NodeCommand.allCases.map(definition) }

    package init(
        definition: @escaping @Sendable (NodeCommand) -> Subcommand,
        replay: @escaping @Sendable ([ScenarioFile], Arguments) throws -> ExitStatus,
        runChild: @escaping @Sendable (_ folder: String) async throws -> Void,
        buildFingerprint: @escaping @Sendable () -> String
    ) {
        self.definition = definition
        self.replay = replay
        self.runChild = runChild
        self.buildFingerprint = buildFingerprint
    }

    /// For a program without the runtime, which lists the subcommands for real nodes but refuses to run them.
    ///
    /// - Parameters:
    ///   - need: What they need, such as "Linux and OpenSSL".
    ///   - hint: How to get a program that has them.
    package static func missing(_ need: String, hint: String) -> NodeSupport {
        @Sendable func refusal(_ words: String) -> UsageError {
            UsageError("\"mesh \(words)\" needs \(need)", hint: hint)
        }
        return NodeSupport(
            definition: { command in
                Subcommand(
                    name: command.rawValue, group: command.group, summary: "(needs \(need))", operands: "", options: [],
                    details: hint, exitStatuses: [.usage: "always, in this build"], examples: [],
                    operandKind: .word([]), run: { _ in throw refusal(command.rawValue) })
            },
            replay: { _, _ in throw refusal("replay --real") },
            runChild: { _ in throw refusal(childArgument) },
            buildFingerprint: { String(Build.fingerprint.prefix(8)) })
    }
}

/// The names of the subcommands for real nodes, in the order of the help.
package enum NodeCommand: String, CaseIterable, Sendable {
    case maelstrom
    case `init`, node, status, peers, token, join, keys, leave, remove, voters, sync, pause, resume
    case recover, backup, restore, wal, hub, invite, signal, doctor
    case propose, entries, set, get, watch, send, dm, interactive, events, channel, attach
    case dht, vault

    /// The group of the placeholder, which must match that of the real subcommand.
    fileprivate var group: Subcommand.Group {
        switch self {
        case .maelstrom: .builtInProtocols
        case .`init`, .node, .status, .token, .join, .keys, .leave, .remove, .sync, .recover, .wal: .cluster
        case .peers, .pause, .resume, .backup, .restore, .hub, .invite, .signal, .doctor, .voters: .cluster
        case .propose, .entries, .set, .get, .watch, .send, .dm, .interactive, .events, .channel, .attach: .data
        case .dht, .vault: .data
        }
    }
}
