import Foundation
import MeshCore
import MeshRuntime
import SimulationCommands

/// Reads values from the command line and prints them, for the subcommands that read and write data.
enum StoredValue {
    static let raw = Option(
        name: "--raw", value: nil, summary: "get: write the value's exact bytes, even to a terminal")

    /// The value given as an operand, or standard input if it is missing or `-`.
    static func value(_ text: String?) throws -> [UInt8] {
        if let text, text != "-" { return Array(text.utf8) }
        do { return [UInt8](try FileHandle.standardInput.readToEnd() ?? Data()) } catch {
            throw UsageError("standard input cannot be read: \(Files.reason(error))")
        }
    }

    /// Writes a value's exact bytes; a terminal gets it as a line of text unless `--raw` is given.
    static func show(_ answer: ControlClient.Response, _ arguments: Arguments) throws -> ExitStatus {
        switch answer.status {
        case 200:
            if arguments.has(raw.name) || !Platform.isTerminal(STDOUT_FILENO) {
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
