import Foundation
import MeshControl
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
        summary: "send and receive messages, and run commands, at a running node",
        operands: "FOLDER",
        options: [],
        details: """
            Prints each message that arrives, and the id of each one that it sends. A line of standard input is one of:

            \(commands)

            TEXT is sent as it is. A command has the quoting of a shell, but no variables or redirections.
            Ctrl-C ends a command that watches. Without a terminal, a command gets no standard input, and the first
            line that fails ends the session.
            """,
        exitStatuses: [
            .success: "/quit, the end of the input, or the node was stopped while no line was waiting",
            .failure: "without a terminal: no receipt arrived for a /dm, or a command has this status",
            .usage: "invalid arguments, the node is not running or was killed; without a terminal: a line failed",
            .interrupted: "stopped by Ctrl-C",
        ],
        examples: [("mesh interactive a", "chat with \"mesh interactive b\" in another terminal")],
        operandKind: .wordAndFiles([]),
        run: { try await run($0) })

    /// Free only while the session waits for input, so that the end of the node makes lines fail instead of vanish.
    private static let turn: DispatchSemaphore = DispatchSemaphore(value: 0)

    private static func run(_ arguments: Arguments) async throws -> ExitStatus {
        let folder = try NodeFolder(onlyOperandOf: arguments, command: "interactive")
        _ = try await folder.connect()
        Thread.detachNewThread { [path = folder.path] in printMessages(of: path) }
        var lines: TypedLines = TypedLines()
        if lines.isTerminal { Terminal.print("type a message to all nodes; /help lists the commands") }
        while true {
            if !lines.isReady {
                turn.signal()
                _ = TypedLines.hasInput(within: -1)
                waitForTurn()
            }
            guard let line = try lines.next() else { return .success }
            do {
                let status: ExitStatus? = try await execute(lines.text(of: line)[...], at: folder, lines.isTerminal)
                guard let status else { return .success }
                if status != .success, !lines.isTerminal { return status }
            } catch  where lines.isTerminal {
                Terminal.error("mesh: \(error)")
            }
        }
    }

    /// Blocks its thread, which has nothing else to do.
    private static func waitForTurn() { turn.wait() }

    /// Returns `nil` for `/quit`.
    private static func execute(_ line: Substring, at folder: NodeFolder, _ isTerminal: Bool) async throws
        -> ExitStatus?
    {
        func send(_ text: Substring, to receiver: NodeID?) async throws -> ExitStatus {
            try await SendSubcommand.send(Array(text.utf8), to: receiver, through: folder)
        }
        guard !line.allSatisfy(\.isWhitespace) else { return .success }
        guard !line.hasPrefix("//") else { return try await send(line.dropFirst(), to: nil) }
        let (name, rest) = splitFirstWord(of: line.drop(while: \.isWhitespace))
        let names: [String] = Subcommand.all.map { "/\($0.name)" } + ["/help", "/quit"]
        switch name {
        case "/media":
            throw UsageError("calls need a browser", hint: "start \"mesh hub\", and open its page /call.html")
        case _ where !names.contains(name):
            guard line.hasPrefix("/") else { return try await send(line, to: nil) }
            let hint: String = Suggestion.text(for: name, among: names) ?? "\"/help --all\" lists the commands."
            throw UsageError("unknown command \"\(name)\"", hint: hint)
        case "/dm":
            let (receiver, text) = splitFirstWord(of: rest)
            guard !text.isEmpty else { throw UsageError("/dm needs a node and a text", hint: "write \"/dm b hello\"") }
            guard !rest.split(whereSeparator: \.isWhitespace).contains(where: { $0 == "--seal" || $0 == "--sign" })
            else {
                throw UsageError("/dm takes no options, so nothing was sent", hint: "write \"/send hi --to b --seal\"")
            }
            return try await send(text, to: NodeID(operand: receiver))
        case "/quit":
            guard rest.isEmpty else { throw UsageError("\(name) takes no operands") }
            return nil
        case "/help" where rest.isEmpty:
            Terminal.print(commands)
            return .success
        case _:
            let command: TypedCommand = try TypedCommand(String(name.dropFirst()), operands: rest, folder: folder.path)
            let status: ExitStatus = try command.run(onTerminal: isTerminal)
            // The answers of these two describe the node, not this line.
            return status == .failure && ["/status", "/peers"].contains(name) ? .success : status
        }
    }

    private static func splitFirstWord(of text: Substring) -> (word: String, rest: Substring) {
        let word = text.prefix { !$0.isWhitespace }
        return (String(word), text[word.endIndex...].drop { $0 == " " || $0 == "\t" })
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
        waitForTurn()
        _exit(status.rawValue)
    }
}
