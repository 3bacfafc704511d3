import Foundation

/// The arguments of a subcommand, which each accessor consumes.
struct Options {
    private var words: [String]

    init(_ words: some Sequence<String>) { self.words = Array(words) }

    /// Consumes the next positional argument.
    mutating func next() -> String? {
        guard let word = words.first, !word.hasPrefix("-") else { return nil }
        return words.removeFirst()
    }

    /// Consumes an option that takes no value.
    mutating func flag(_ name: String) -> Bool {
        guard let index = words.firstIndex(of: name) else { return false }
        words.remove(at: index)
        return true
    }

    /// Consumes an option and its value.
    mutating func text(_ name: String) -> String? {
        guard let index = words.firstIndex(of: name) else { return nil }
        guard index + 1 < words.count else { Self.fail("\(name) needs a value") }
        let value = words[index + 1]
        words.removeSubrange(index...index + 1)
        return value
    }

    /// Consumes an option and its integer value.
    mutating func number(_ name: String, or fallback: UInt64) -> UInt64 {
        guard let text = text(name) else { return fallback }
        guard let number = UInt64(text) else { Self.fail("\(name) takes a whole number, not \(text)") }
        return number
    }

    /// Rejects any arguments that have not been consumed.
    func finish() {
        if let word = words.first { Self.fail("unexpected argument \"\(word)\"; see torture --help") }
    }

    static func fail(_ reason: String) -> Never {
        FileHandle.standardError.write(Data("torture: \(reason)\n".utf8))
        exit(2)
    }
}

/// The memory usage of this process.
enum Memory {
    /// The peak resident memory so far, in KiB.
    static var peakKiB: Int {
        // The line reads "VmHWM:     1234 kB".
        let status = (try? String(contentsOfFile: "/proc/self/status", encoding: .utf8)) ?? ""
        let line = status.split(separator: "\n").first { $0.hasPrefix("VmHWM:") } ?? ""
        return line.split(separator: " ").compactMap { Int($0) }.first ?? 0
    }
}

/// Shows the progress of a long run if standard error is a terminal.
enum Progress {
    private static let isShown = isatty(STDERR_FILENO) == 1

    /// Shows the number of completed rounds once every `step` rounds.
    static func show(_ done: UInt64, of count: UInt64, each step: UInt64) {
        guard isShown, done % step == 0 else { return }
        FileHandle.standardError.write(Data("\r\(done) of \(count)".utf8))
    }
}
