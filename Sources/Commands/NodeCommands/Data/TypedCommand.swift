import Foundation
import Glibc
import SimulationCommands

/// A subcommand that was typed in `mesh interactive`, and that runs as a process of its own.
struct TypedCommand {
    private let words: [String]

    /// - Parameter folder: Is added where the subcommand expects the folder of an existing node.
    init(_ name: String, operands text: Substring, folder: String) throws(UsageError) {
        var words: [String] = try Self.words(of: text)
        if let subcommand = Subcommand.all.first(where: { $0.name == name }),
            let place = Self.placeOfFolder(in: words, of: subcommand)
        {
            words.insert(folder.hasPrefix("-") ? "./\(folder)" : folder, at: place)
        }
        self.words = [name] + words
    }

    private static func placeOfFolder(in words: [String], of subcommand: Subcommand) -> Int? {
        func parse(_ count: Int) -> Arguments? {
            try? Arguments(words.prefix(count), of: "", options: subcommand.options)
        }
        let readsOtherFiles: Bool =
            ["init", "join", "restore", "recover"].contains(subcommand.name)
            || subcommand.name == "backup"
                && ["--verify", "--offline"].contains { parse(words.count)?.has($0) == true }
        guard [.cluster, .data].contains(subcommand.group), !readsOtherFiles,
            let operandCount = subcommand.operands.split(separator: " ").firstIndex(where: { $0.contains("FOLDER") })
        else { return nil }
        return (0...words.count).first { parse($0)?.operands.count == operandCount }
    }

    /// Splits a line by the quoting rules of a POSIX shell, and expands nothing.
    private static func words(of text: Substring) throws(UsageError) -> [String] {
        var rest: Substring.UnicodeScalarView = text.unicodeScalars
        var (words, quote, isInWord): ([String], Unicode.Scalar?, Bool) = ([], nil, false)
        while var scalar = rest.popFirst() {
            let isSpace: Bool = quote == nil && (scalar == " " || scalar == "\t")
            if !isSpace, !isInWord { words.append("") }
            isInWord = !isSpace
            if scalar == quote || quote == nil && (scalar == "\"" || scalar == "'") {
                quote = quote == nil ? scalar : nil
                continue
            }
            if scalar == "\\", quote != "'" {
                guard let next = rest.first else { throw UsageError("the line ends with \\, so it had no effect") }
                if quote == nil || "\"\\$`".unicodeScalars.contains(next) { scalar = rest.removeFirst() }
            }
            if !isSpace { words[words.count - 1].unicodeScalars.append(scalar) }
        }
        guard quote == nil else { throw UsageError("a quote is not closed, so the line had no effect") }
        return words
    }

    /// Returns when the process has ended; Ctrl-C ends only that.
    func run(onTerminal isTerminal: Bool) throws(UsageError) -> ExitStatus {
        // In a script, a command that lacks its value must neither store an empty one nor take the next line.
        let unreadable: Int32 = unsafe open("/dev/null", O_WRONLY | O_CLOEXEC)
        let handler: sig_t? = signal(SIGINT) { _ in }
        defer {
            signal(SIGINT, handler)
            close(unreadable)
        }
        // The next line of the session must not continue a value.
        _ = unsafe setenv(StoredValue.lineVariable, "1", 1)
        let process: pid_t = try Executable.spawn(words, streams: isTerminal ? [] : [unreadable], hasOwnGroup: false)
        var status: Int32 = 0
        while unsafe waitpid(process, &status, 0) < 0, errno == EINTR {}
        return status & 0x7f == 0 ? ExitStatus(rawValue: status >> 8) ?? .failure : .interrupted
    }
}
