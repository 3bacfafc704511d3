import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh propose`: reads and writes the Raft-replicated key-value store.
enum ProposeSubcommand {
    private static let words = ["put", "get", "swap", "delete"]

    static let definition = Subcommand(
        name: "propose",
        group: .data,
        summary: "read or write the linearizable key-value store through a running node",
        operands: "FOLDER put KEY [VALUE] | get KEY | swap KEY OLD [NEW] | delete KEY",
        options: [
            Option(name: "--absent", value: nil, summary: "put: only if the key does not exist"), StoredValue.raw,
        ],
        details: """
            Any node accepts the command. When a write returns, a majority has it on disk, and it is applied exactly
            once. Reads are linearizable. If the last value is omitted, or a value is -, it is read from standard
            input byte for byte; "get" writes exactly these bytes to a file or pipe. Keys can be up to 1 KiB and
            values up to 8 MiB.
            """,
        exitStatuses: [
            .success: "the operation succeeded",
            .failure: "the key does not exist, or the condition of swap or --absent is not met",
            .usage: "invalid arguments, or the request failed or its outcome is unknown; the message says which",
        ],
        examples: [
            ("mesh propose a put colour blue", "through the node in folder a"),
            ("mesh propose c get colour", "through another node"),
            ("mesh propose b swap colour blue green", "only if it is still blue"),
        ],
        operandKind: .wordAndFiles([]),
        run: { try await run($0) })

    private static func run(_ arguments: Arguments) async throws -> ExitStatus {
        let operands = arguments.operands
        let counts = ["put": 3...4, "get": 3...3, "swap": 4...5, "delete": 3...3]
        guard operands.count > 1, let count = counts[operands[1]], count.contains(operands.count) else {
            throw UsageError(
                "\"mesh propose\" needs a folder, an operation (\(words.joined(separator: ", "))) and its arguments",
                hint: "write \"mesh propose a put colour blue\"")
        }
        guard operands[1] == "put" || !arguments.has("--absent") else {
            throw UsageError("--absent applies only to put")
        }
        var client = try await NodeFolder(operands[0]).connect()
        var path = ControlClient.path("store", Bytes(operands[2]))
        func value(at index: Int) throws -> [UInt8] {
            try StoredValue.value(index < operands.count ? operands[index] : nil)
        }
        switch operands[1] {
        case "get": return try StoredValue.show(try client.request("GET", path), arguments)
        case "delete": return try end(try client.request("DELETE", path))
        case "swap":
            guard operands[3] != "-" || operands.count == 5 && operands[4] != "-" else {
                throw UsageError("standard input can be only one of the two values")
            }
            return try end(try client.swap(Bytes(operands[2]), from: try value(at: 3), to: try value(at: 4)))
        case _:
            if arguments.has("--absent") { path += "?absent" }
            return try end(try client.request("PUT", path, try value(at: 3)))
        }
    }

    private static func end(_ answer: ControlClient.Response) throws -> ExitStatus {
        switch answer.status {
        case 200: return .success
        case 409:
            Terminal.error("mesh: \(ControlClient.reason(answer))")
            return .failure
        case _: throw UsageError(ControlClient.reason(answer))
        }
    }
}
