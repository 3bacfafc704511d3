import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh set`: writes a key of the eventually consistent gossip state.
enum SetSubcommand {
    static let definition = Subcommand(
        name: "set",
        group: .data,
        summary: "write a key of the gossip state through a running node",
        operands: "FOLDER KEY [VALUE]",
        options: [
            Option(name: "--life", value: "D", summary: "the value's time to live (default: unlimited)"),
            Option(name: "--delete", value: nil, summary: "delete the key"),
        ],
        details: """
            When the command returns, the value is on this node's disk, and it then spreads to all other nodes. If
            VALUE is omitted or is -, it is read from standard input byte for byte. For values that all nodes must
            agree on, use "mesh propose". Keys can be up to 512 bytes, or 497 if the value is larger than 24 KiB,
            and values up to 8 MiB.
            """,
        exitStatuses: [
            .success: "the key was written or deleted",
            .usage: "invalid arguments, or the request failed or its outcome is unknown; the message says which",
        ],
        examples: [("mesh set a colour blue", "through the node in folder a")],
        operandKind: .wordAndFiles([]),
        run: { try await run($0) })

    private static func run(_ arguments: Arguments) async throws -> ExitStatus {
        let operands = arguments.operands
        let isDeletion = arguments.has("--delete")
        guard operands.count == 2 || operands.count == 3 && !isDeletion else {
            throw UsageError("\"mesh set\" needs a folder, a key and a value", hint: "write \"mesh set a colour blue\"")
        }
        var path = ControlClient.path("state", Bytes(operands[1]))
        var client = try await NodeFolder(operands[0]).connect()
        if isDeletion {
            _ = try client.expect("DELETE", path)
            return .success
        }
        if let lifetime = arguments.value("--life") {
            path += "?life=\(try OptionValueParser.interval(lifetime).nanoseconds / 1_000_000)"
        }
        _ = try client.expect("PUT", path, try StoredValue.value(operands.count == 3 ? operands[2] : nil))
        return .success
    }
}
