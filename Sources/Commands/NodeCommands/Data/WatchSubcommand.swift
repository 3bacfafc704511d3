import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh watch`: follows changes to keys of the gossip state.
enum WatchSubcommand {
    static let definition = Subcommand(
        name: "watch",
        group: .data,
        summary: "follow keys of the gossip state on a running node",
        operands: "FOLDER KEY",
        options: [],
        details: """
            Prints one JSON object per line: the current value, then every change, until you press Ctrl-C or the
            node stops. KEY* follows all keys that start with KEY.
            """,
        exitStatuses: [
            .success: "the node was stopped",
            .usage: "invalid arguments, the node is not running or was killed, or the connection failed",
            .interrupted: "stopped by Ctrl-C",
        ],
        examples: [("mesh watch b 'cursor:*'", "every cursor")],
        operandKind: .wordAndFiles([]),
        run: { try await run($0) })

    private static func run(_ arguments: Arguments) async throws -> ExitStatus {
        guard arguments.operands.count == 2 else {
            throw UsageError("\"mesh watch\" needs a folder and a key", hint: "write \"mesh watch a 'cursor:*'\"")
        }
        var client = try await NodeFolder(arguments.operands[0]).connect()
        try client.streamLines(ControlClient.path("state", Bytes(arguments.operands[1])) + "?follow") { line in
            Terminal.print(String(decoding: line, as: UTF8.self))
            return true
        }
        return .success
    }
}
