import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh get`: reads a key from one node's copy of the gossip state.
enum GetSubcommand {
    static let definition = Subcommand(
        name: "get",
        group: .data,
        summary: "read a key of the gossip state from a running node",
        operands: "FOLDER KEY",
        options: [StoredValue.raw],
        details: """
            Prints this node's value; another node may have a newer one. A file or pipe receives the exact bytes. A
            terminal also gets a newline, and control characters are escaped.
            """,
        exitStatuses: [
            .success: "the value was printed",
            .failure: "the key does not exist",
            .usage: "invalid arguments, the node is not running, or the request failed",
        ],
        examples: [("mesh get c colour", "from the node in folder c")],
        operandKind: .wordAndFiles([]),
        run: { try await run($0) })

    private static func run(_ arguments: Arguments) async throws -> ExitStatus {
        guard arguments.operands.count == 2 else {
            throw UsageError("\"mesh get\" needs a folder and a key", hint: "write \"mesh get a colour\"")
        }
        var client = try await NodeFolder(arguments.operands[0]).connect()
        return try StoredValue.show(
            try client.request("GET", ControlClient.path("state", Bytes(arguments.operands[1]))), arguments)
    }
}
