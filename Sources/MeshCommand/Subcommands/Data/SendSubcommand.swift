import MeshCore
import MeshRuntime

/// `mesh send`: sends a broadcast or a direct message.
enum SendSubcommand {
    static let definition = Subcommand(
        name: "send",
        group: .data,
        summary: "send a message to all nodes, or to one",
        operands: "FOLDER [TEXT]",
        options: [Option(name: "--to", value: "NODE", summary: "the receiver's id or folder (default: all nodes)")],
        details: """
            Prints the message's id. If TEXT is omitted or is -, it is read from standard input byte for byte; it can
            have up to 24 KiB. A message to one node is relayed if necessary, and the command waits for its receipt.
            A broadcast is not acknowledged. Messages are not stored: "mesh events" shows those that arrive.
            """,
        exitStatuses: [
            .success: "the broadcast was sent, or the receiver has the message",
            .failure: "no receipt arrived; the receiver may or may not have the message",
            .usage: "invalid arguments, the node is not running, or nothing was sent",
        ],
        examples: [("mesh send a hello", "to all nodes"), ("mesh send a hello --to b", "to the node in folder b")],
        operandKind: .wordAndFiles([]),
        run: { try await run($0) })

    private static func run(_ arguments: Arguments) async throws -> ExitStatus {
        let operands = arguments.operands
        guard operands.count == 1 || operands.count == 2 else {
            throw UsageError("\"mesh send\" needs a folder and one text", hint: "write \"mesh send a 'hello there'\"")
        }
        let receiver = try arguments.value("--to").map { try NodeID(operand: $0) }
        var client = try await NodeFolder(operands[0]).connect()
        let text = try StoredValue.value(operands.count == 2 ? operands[1] : nil)
        let answer = try client.request("POST", receiver.map { "/messages/\($0)?wait" } ?? "/messages", text)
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
            self = try folder.identity().publicKey.id
        } else if let id = NodeID(text: operand) {
            self = id
        } else {
            throw UsageError(
                "\"\(operand)\" is neither a node's id nor its folder", hint: "\"mesh peers FOLDER\" lists the ids")
        }
    }
}
