import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh send` and `mesh dm`: send a broadcast or a direct message.
enum SendSubcommand {
    private static let envelopeOption: Option = Option(
        name: "--envelope", value: nil, summary: "TEXT is a message that another program has signed or sealed")

    static let definition = Subcommand(
        name: "send",
        group: .data,
        summary: "send a message to all nodes, or to one",
        operands: "FOLDER [TEXT]",
        options: [
            Option(
                name: "--to", value: "NODE", summary: "the receiver's id or folder (default: all nodes)",
                isRepeatable: true),
            Option(name: "--group", value: "DOCUMENT", summary: "only the members of this shared document can read it"),
            MessageGroup.ownerOption,
        ] + protectionOptions + [envelopeOption],
        details: """
            Prints the message's id. If TEXT is omitted or is -, it is read from standard input byte for byte; it can
            have up to 24 KiB. A message to one node is relayed if necessary, and the command waits for its receipt.
            A broadcast is not acknowledged, but reaches a node that was cut off for up to 30 s. Messages are not
            stored, so a node that is stopped misses them. "mesh events" shows those that arrive.
            With --sign or --seal, --to can be repeated, and receivers see the sender's verified key. --seal needs --to.
            """,
        exitStatuses: [
            .success: "the broadcast was sent, or the receiver has the message",
            .failure: "no receipt arrived; the receiver may or may not have the message",
            .usage: "invalid arguments, the node is not running, or nothing was sent",
        ],
        examples: [
            ("mesh send a hello", "to all nodes"), ("mesh send a hello --to b", "to the node in folder b"),
            ("mesh send a hello --seal --to b --to c", "only b and c can read it"),
        ],
        operandKind: .wordAndFiles([]),
        run: { try await run($0) })

    static let direct: Subcommand = Subcommand(
        name: "dm",
        group: .data,
        summary: "send a direct message to one node",
        operands: "FOLDER NODE [TEXT]",
        options: protectionOptions + [envelopeOption],
        details: """
            The same as "mesh send FOLDER TEXT --to NODE": it waits for the receipt, and prints the message's id.
            NODE is the receiver's id or folder. If TEXT is omitted or is -, it is read from standard input.
            """,
        exitStatuses: [
            .success: "the receiver has the message",
            .failure: "no receipt arrived; the receiver may or may not have the message",
            .usage: "invalid arguments, the node is not running, or nothing was sent",
        ],
        examples: [("mesh dm a b hello", "from the node in folder a to that in folder b")],
        operandKind: .wordAndFiles([]),
        run: { arguments in
            let operands = arguments.operands
            guard operands.count == 2 || operands.count == 3 else {
                throw UsageError(
                    "\"mesh dm\" needs a folder, a node and one text", hint: "write \"mesh dm a b 'hello there'\"")
            }
            if let route = protectedRoute(arguments) {
                return try await send(
                    StoredValue.value(operands.count == 3 ? operands[2] : nil), route,
                    to: [NodeID(operand: operands[1])],
                    through: NodeFolder(operands[0]))
            }
            return try await send(
                StoredValue.value(operands.count == 3 ? operands[2] : nil), to: NodeID(operand: operands[1]),
                through: NodeFolder(operands[0]), isEnvelope: arguments.has("--envelope"))
        })

    private static func run(_ arguments: Arguments) async throws -> ExitStatus {
        let operands = arguments.operands
        guard operands.count == 1 || operands.count == 2 else {
            throw UsageError("\"mesh send\" needs a folder and one text", hint: "write \"mesh send a 'hello there'\"")
        }
        if let target = try MessageGroup.target(
            "send", arguments, excluding: ["--to", "--sign", "--seal", "--envelope"])
        {
            var client = try await NodeFolder(operands[0]).connect()
            let answer = try client.request("POST", target, StoredValue.value(operands.dropFirst().first))
            let hint: String = answer.status == 404 && !arguments.has("--owner") ? "; another node's needs --owner" : ""
            guard answer.status == 200 else { throw UsageError(ControlClient.reason(answer) + hint) }
            if let id = try JSON(parsing: answer.body)["id"]?.string { Terminal.print(id) }
            return .success
        }
        // The name of a folder may contain a comma.
        let names = arguments.value("--to").map { text in
            Files.isFolder(text) == true
                ? [text] : text.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
        }
        let receivers = try (names ?? []).map { try NodeID(operand: $0) }
        let (folder, text) = (NodeFolder(operands[0]), operands.count == 2 ? operands[1] : nil)
        guard !receivers.isEmpty || !arguments.has("--seal") else {
            throw UsageError("--seal needs the receivers", hint: "add \"--to b\", or use --sign for a broadcast")
        }
        if let route = protectedRoute(arguments) {
            return try await send(StoredValue.value(text), route, to: receivers, through: folder)
        }
        guard receivers.count <= 1 else { throw UsageError("a message to several nodes needs --sign or --seal") }
        return try await send(
            StoredValue.value(text), to: receivers.first, through: folder, isEnvelope: arguments.has("--envelope"))
    }

    /// Sends a message, waits for the receipt of a direct one, and prints its id.
    ///
    /// - Parameter text: Evaluated once the node is known to run, because it may wait for standard input.
    static func send(
        _ text: @autoclosure () throws -> [UInt8], to receiver: NodeID?, through folder: NodeFolder,
        isEnvelope: Bool = false
    ) async throws -> ExitStatus {
        var client = try await folder.connect()
        let flag = isEnvelope ? (receiver == nil ? "?envelope" : "&envelope") : ""
        let answer = try client.request("POST", (receiver.map { "/messages/\($0)?wait" } ?? "/messages") + flag, text())
        if answer.status == 504, let receiver {
            Terminal.error("mesh: \(receiver) did not acknowledge the message, which may or may not have arrived")
            return .failure
        }
        guard answer.status == 200 else { throw UsageError(ControlClient.reason(answer)) }
        if let id = (try? JSON(parsing: answer.body))?["id"]?.string { Terminal.print(id) }
        return .success
    }
}

extension NodeID {
    /// Parses a node's id, or reads it from the node's folder.
    init(operand: String) throws {
        let folder = NodeFolder(operand)
        if Files.exists(folder.keyPath) {
            self = try folder.publicKey().id
        } else if let id = NodeID(text: operand) {
            self = id
        } else {
            throw UsageError(
                "\"\(operand)\" is neither a node's id nor its folder", hint: "\"mesh peers FOLDER\" lists the ids")
        }
    }
}
