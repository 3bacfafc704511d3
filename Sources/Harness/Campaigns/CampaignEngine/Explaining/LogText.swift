import Foundation

/// What the words of a log line reveal, whichever program wrote it.
package struct LogText {
    /// The last words of Go, Rust, C, C++, Java, Python, Redis and PostgreSQL.
    private static let fatalWords: Set<Substring> = [
        "panic", "panicked", "fatal", "assertion", "traceback", "uncaught", "unhandled", "unrecoverable", "guru",
        "segmentation", "sigsegv", "sigabrt", "crashed", "aborting",
    ]
    private static let errorStems: [String] = [
        "error", "exception", "corrupt", "truncat", "invalid", "mismatch", "discard", "bad", "lost", "failed",
        "failure", "cannot", "unexpected", "malformed", "interrupted",
    ]
    /// The stems of elections, failovers and recoveries.
    private static let changeStems: [String] = [
        "elected", "leader", "primary", "promot", "demot", "failover", "switch", "convert", "resync", "flushing",
        "recover", "redo", "rollback",
    ]
    /// A longer line is cut, at about two lines of a terminal.
    private static let width: Int = 200

    /// The words without digits, which are the same for all lines that one statement logs.
    let words: [Substring]

    init(_ text: String) {
        let tokens = text.prefix(2 * Self.width).lowercased().split { !$0.isLetter && !$0.isNumber }
        words = tokens.filter { !$0.contains(where: \.isNumber) }
    }

    var isFatal: Bool { words.contains(where: Self.fatalWords.contains) || words.starts(with: ["exception", "in"]) }
    /// A stem may also end a word, as in `KeyError`.
    var isError: Bool {
        words.contains { word in Self.errorStems.contains { word.hasPrefix($0) || word.hasSuffix($0) } }
    }
    var changes: Set<String> { Set(Self.changeStems.filter { stem in words.contains { $0.hasPrefix(stem) } }) }

    /// A line for a report, without the program's own timestamp.
    package static func shortened(_ text: String) -> String {
        let date = #"(\d{4}[-/]\d\d[-/]\d\d|\d\d? [A-Z][a-z]{2} \d{4})"#
        let stamp = date + #"[ T]\d\d:\d\d:\d\d([.,]\d+)?(Z| UTC|\+00:?00)? ?"#
        var line = String(text.prefix(2 * width).map { $0 == "\t" ? " " : $0 })
        if let range = line.range(of: stamp, options: .regularExpression) {
            line.replaceSubrange(range, with: line[..<range.lowerBound].last?.isLetter == true ? " " : "")
        }
        return line.count > width ? line.prefix(width) + "..." : line
    }

    /// Chooses about a dozen lines that say why a program has died, even if a long dump follows its message.
    ///
    /// - Parameter start: The index from which the lines were printed in the program's last moment, if that is known.
    /// - Returns: The indices of the lines.
    package static func lastWords(in lines: [String], from start: Int = 0) -> [Int] {
        let all = lines.indices.filter { !lines[$0].allSatisfy(\.isWhitespace) }
        let last = all.drop { $0 < start }
        // Some servers call a refused connection fatal, so the first such line need not be the cause.
        var shapes: Set<[Substring]> = []
        let fatal = last.filter { index in
            let text = LogText(lines[index])
            return text.isFatal && shapes.insert(text.words).inserted
        }
        let message =
            fatal.first ?? last.first { LogText(lines[$0]).isError && !all.suffix(12).contains($0) } ?? last.first ?? 0
        guard all.count > 12, !all.suffix(10).contains(message), !last.isEmpty else { return all.suffix(12) }
        var chosen = Set(all.prefix { $0 < message }.suffix(2))
        chosen.formUnion(all.drop { $0 < message }.prefix(5))
        return chosen.union(fatal.prefix(3)).union(fatal.suffix(1)).union(all.suffix(3)).sorted()
    }
}
