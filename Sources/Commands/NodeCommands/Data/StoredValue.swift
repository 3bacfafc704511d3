import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import SimulationCommands

/// Reads values from the command line and prints them, for the subcommands that read and write data.
enum StoredValue {
    static let raw = Option(
        name: "--raw", value: nil, summary: "get: write the value's exact bytes, even to a terminal")

    /// The variable with which `mesh interactive` has its commands print values as lines.
    static let lineVariable: String = "MESH_INTERACTIVE"

    /// The value given as an operand, or standard input if it is missing or `-`.
    ///
    /// - Parameter limit: The most bytes to read; by default those of the largest value that a node takes.
    static func value(_ text: String?, limit: Int = 8 << 20) throws -> [UInt8] {
        if let text, text != "-" { return Array(text.utf8) }
        return try Files.standardInput(limit: limit)
    }

    /// Writes a value's exact bytes; a terminal gets it as a line of text unless `--raw` is given.
    static func show(_ answer: ControlClient.Response, _ arguments: Arguments) throws -> ExitStatus {
        switch answer.status {
        case 200:
            let isLine: Bool =
                Platform.isTerminal(STDOUT_FILENO) || ProcessInfo.processInfo.environment[lineVariable] != nil
            if arguments.has(raw.name) || !isLine {
                Terminal.writeExactly(answer.body)
            } else {
                Terminal.print(String(decoding: answer.body, as: UTF8.self))
            }
            return .success
        case 404:
            Terminal.error("mesh: there is no such key")
            return .failure
        case _: throw UsageError(ControlClient.reason(answer))
        }
    }
}
