import MeshCore

/// Recognizes the lines of Jepsen's text formats, in which events stand between error messages and other output.
struct LogLine {
    private let bytes: ArraySlice<UInt8>

    /// The line from a position to its end.
    init(_ source: [UInt8], from position: Int) {
        var lines = TextFile.Lines(source[position...])
        bytes = lines.next() ?? []
    }

    /// Whether the line starts as those of a logger do: with a level or a date.
    var isFromLogger: Bool {
        let shape = bytes.prefix(10).map { $0 &- 0x30 < 10 ? UInt8(ascii: "0") : $0 }
        return ["INFO", "WARN", "0000-00-00"].contains { shape.starts(with: $0.utf8) }
    }

    /// Whether the line starts with a process and a type, such as `3 :invoke`.
    var isEvent: Bool { Self.isEvent(bytes) }

    /// The position of the event in a line of `jepsen.log` or of Jepsen's console; `nil` if it has none.
    var loggedEvent: Int? {
        guard isFromLogger else { return nil }
        for start in bytes.indices where bytes[start] == UInt8(ascii: "j") {
            for logger in ["jepsen.util", "jepsen.print"] where bytes[start...].starts(with: logger.utf8) {
                var rest = bytes[(start + logger.utf8.count)...]
                if rest.first == UInt8(ascii: ":") { rest.removeFirst() }
                rest = rest.drop { $0 <= 0x20 }
                return Self.isEvent(rest) ? rest.startIndex : nil
            }
        }
        return nil
    }

    /// Whether a file is the output of a logger with at least one event.
    static func hasLoggedEvent(_ source: [UInt8]) -> Bool {
        TextFile.Lines(source).contains { LogLine(source, from: $0.startIndex).loggedEvent != nil }
    }

    /// A number and any keyword count too, so that a damaged event is an error instead of being skipped.
    private static func isEvent(_ bytes: ArraySlice<UInt8>) -> Bool {
        let words = bytes.split(maxSplits: 2) { $0 <= 0x20 }
        guard words.count > 1, words[1].first == UInt8(ascii: ":") else { return false }
        return words[0].allSatisfy { $0 &- 0x30 < 10 }
            || [":invoke", ":ok", ":fail", ":info"].contains { words[1].elementsEqual($0.utf8) }
    }
}
