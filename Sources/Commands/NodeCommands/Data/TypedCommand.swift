import Foundation
import Glibc
import SimulationCommands

/// A subcommand that was typed in `mesh interactive`, and that runs as a process of its own.
struct TypedCommand {
    private let words: [String]

    /// - Parameter folder: Is added where the subcommand's usage has it.
    init(_ subcommand: Subcommand, operands text: Substring, folder: String) throws(UsageError) {
        var operands: [String] = try Self.words(of: text)
        let usage: [Substring] = subcommand.operands.split(separator: " ")
        if [.cluster, .data].contains(subcommand.group), let place = usage.firstIndex(where: { $0.contains("FOLDER") })
        {
            operands.insert(folder.hasPrefix("-") ? "./\(folder)" : folder, at: min(place, operands.count))
        }
        words = [subcommand.name] + operands
    }

    /// Splits a line at spaces outside quotes.
    private static func words(of text: Substring) throws(UsageError) -> [String] {
        var (words, quote, isInWord): ([String], Character?, Bool) = ([], nil, false)
        for character in text {
            let isSpace: Bool = quote == nil && character.isWhitespace
            if !isSpace, !isInWord { words.append("") }
            isInWord = !isSpace
            if character == quote {
                quote = nil
            } else if quote == nil, !isSpace, "\"'".contains(character), words.last?.isEmpty == true {
                quote = character
            } else if !isSpace {
                words[words.count - 1].append(character)
            }
        }
        guard quote == nil else { throw UsageError("a quote is not closed, so the line had no effect") }
        return words
    }

    /// Returns when the process has ended; Ctrl-C ends only that.
    func run() throws(UsageError) -> ExitStatus {
        // Reading fails, so that a command which lacks its value neither stores an empty one nor takes the next line.
        let input: Int32 = unsafe open("/dev/null", O_WRONLY | O_CLOEXEC)
        let handler: sig_t? = signal(SIGINT) { _ in }
        defer {
            signal(SIGINT, handler)
            close(input)
        }
        let process: pid_t = try Executable.spawn(words, streams: [input], hasOwnGroup: false)
        var status: Int32 = 0
        while unsafe waitpid(process, &status, 0) < 0, errno == EINTR {}
        return status & 0x7f == 0 ? ExitStatus(rawValue: status >> 8) ?? .failure : .interrupted
    }
}
