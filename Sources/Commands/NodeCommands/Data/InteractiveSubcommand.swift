import Foundation
import MeshCore
import MeshRuntime
import SimulationCommands

/// `mesh interactive`: sends typed lines as messages, and prints those that arrive.
enum InteractiveSubcommand {
    private static let commands: String = """
          TEXT           send to all nodes; write // for a leading /
          /dm NODE TEXT  send to one node, named by its id or folder, and wait for its receipt
          /COMMAND ...   as "mesh COMMAND ...", without FOLDER: /status, /dht put colour "light blue"
          /help          list these commands
          /quit          end the session; the node keeps running
        """

    static let definition: Subcommand = Subcommand(
        name: "interactive",
        group: .data,
        summary: "send and receive messages at a running node, line by line",
        operands: "FOLDER",
        options: [],
        details: """
            Prints each message that arrives, and the id of each one that it sends. A line of standard input is one of:

            \(commands)

            Ctrl-C ends a command that watches. A command gets no standard input.
            If standard input is not a terminal, the first line that fails ends the session.
            """,
        exitStatuses: [
            .success: "/quit, the end of the input, or the node was stopped",
            .failure: "without a terminal: no receipt arrived for a /dm, or a command has this status",
            .usage: "invalid arguments, the node is not running or was killed; without a terminal: a line failed",
            .interrupted: "stopped by Ctrl-C",
        ],
        examples: [("mesh interactive a", "chat with \"mesh interactive b\" in another terminal")],
        operandKind: .wordAndFiles([]),
        run: { try await run($0) })

    private static func run(_ arguments: Arguments) async throws -> ExitStatus {
        let folder = try NodeFolder(onlyOperandOf: arguments, command: "interactive")
        _ = try await folder.connect()
        Thread.detachNewThread { [path = folder.path] in printMessages(of: path) }
        let isTerminal = Platform.isTerminal(STDIN_FILENO)
        if isTerminal { Terminal.print("type a message to all nodes; /help lists the commands") }
        while let bytes = nextLine() {
            do {
                guard let line = String(validating: bytes, as: UTF8.self) else {
                    throw UsageError("the line is not valid UTF-8, and had no effect")
                }
                guard let status = try await execute(line[...], at: folder) else { break }
                if status != .success, !isTerminal { return status }
            } catch  where isTerminal {
                Terminal.error("mesh: \(error)")
            }
        }
        return .success
    }

    /// The next line of standard input without its end; `readLine` would alter bytes that are not UTF-8.
    private static func nextLine() -> [UInt8]? {
        var line: [UInt8] = []
        while case let byte = getchar(), byte != EOF {
            guard byte != 10 else { return line.last == 13 ? line.dropLast() : line }
            line.append(UInt8(byte))
        }
        return line.isEmpty ? nil : line
    }

    /// Returns `nil` for `/quit`.
    private static func execute(_ line: Substring, at folder: NodeFolder) async throws -> ExitStatus? {
        func send(_ text: Substring, to receiver: NodeID?) async throws -> ExitStatus {
            try await SendSubcommand.send(Array(text.utf8), to: receiver, through: folder)
        }
        guard !line.allSatisfy(\.isWhitespace) else { return .success }
        guard line.hasPrefix("/") else { return try await send(line, to: nil) }
        guard !line.hasPrefix("//") else { return try await send(line.dropFirst(), to: nil) }
        let (name, rest) = splitFirstWord(of: line)
        switch name {
        case "/dm":
            let (receiver, text) = splitFirstWord(of: rest)
            guard !text.isEmpty else { throw UsageError("/dm needs a node and a text", hint: "write \"/dm b hello\"") }
            return try await send(text, to: NodeID(operand: receiver))
        case "/help", "/quit":
            guard rest.isEmpty else { throw UsageError("\(name) takes no operands") }
            guard name == "/help" else { return nil }
            Terminal.print(commands)
            return .success
        case _:
            guard let subcommand = Subcommand.all.first(where: { "/\($0.name)" == name }) else {
                let names: [String] = Subcommand.all.map { "/\($0.name)" } + ["/help", "/quit"]
                let hint: String = Suggestion.text(for: name, among: names) ?? "\"mesh help --all\" lists the commands."
                throw UsageError("unknown command \"\(name)\"", hint: hint)
            }
            let status: ExitStatus = try TypedCommand(subcommand, operands: rest, folder: folder.path).run()
            // The answers of these two describe the node, not this line.
            return status == .failure && ["/status", "/peers"].contains(name) ? .success : status
        }
    }

    private static func splitFirstWord(of text: Substring) -> (word: String, rest: Substring) {
        let word = text.prefix { !$0.isWhitespace }
        return (String(word), text[word.endIndex...].drop(while: \.isWhitespace))
    }

    /// Prints the messages that arrive, and ends the process when the node does.
    private static func printMessages(of folder: String) {
        var status = ExitStatus.success
        do {
            var client = try ControlClient(folder: folder)
            try client.streamLines("/messages?follow") { line in
                guard let message = try? JSON(parsing: line), let text = message["text"] else { return true }
                var kind = message["toAll"]?.bool == false ? " (direct)" : ""
                if let isSealed = message["sealed"]?.bool { kind += isSealed ? " (sealed)" : " (signed)" }
                Terminal.print("\(StatusTable.cell(message["from"]))\(kind): \(text.displayText)")
                return true
            }
            Terminal.error("mesh: the node has stopped")
        } catch {
            Terminal.error("mesh: \(error)")
            status = .usage
        }
        // `exit` may wait for the lock on standard input, which `getchar` holds.
        _exit(status.rawValue)
    }
}
