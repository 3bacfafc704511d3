public import MeshCore

extension Scenario {
    /// One error in a scenario file.
    public struct ParseError: Error, Equatable, Sendable {
        public var location: Location

        /// The length of the source range in Unicode scalars, at least 1.
        public var length: Int

        /// A description of the error and, if known, how to fix it.
        public var message: String

        /// A spelling suggestion for an unknown word.
        public var suggestion: Bytes?

        public init(at location: Location, length: Int = 1, _ message: String, suggestion: Bytes? = nil) {
            self.location = location
            self.length = max(length, 1)
            self.message = message
            self.suggestion = suggestion
        }

        /// Also compares source positions, which `Location.==` ignores.
        public static func == (left: ParseError, right: ParseError) -> Bool {
            left.location.isSame(as: right.location) && left.length == right.length
                && left.suggestion == right.suggestion
                && Bytes(left.message) == Bytes(right.message)
        }
    }

    /// The errors in a scenario file, in source order, as thrown by ``Scenario/parse(_:knowing:)``.
    public struct ParseFailure: Error, Equatable, Sendable {
        /// The errors, at least one and at most ``limit``.
        public var errors: [ParseError]

        /// The number of errors after which the parser stops.
        public static var limit: Int { 20 }

        public init(_ errors: [ParseError]) {
            self.errors = errors
        }

        /// Renders every error as a compiler diagnostic, with the source line, a caret and a suggestion.
        ///
        /// - Complexity: O(errors times size of the file).
        package func render(source: [UInt8], file: String) -> String {
            var text = ""
            for error in errors { text += error.render(source: source, file: file) }
            if errors.count >= ParseFailure.limit { text += "\(file): too many errors, the rest is not shown\n" }
            return text
        }
    }
}

extension Scenario.ParseError {
    /// The error for a file that is not text.
    package init(_ failure: TextFile.Failure) {
        self.init(at: Scenario.Location(line: failure.line, column: failure.column), failure.message)
    }

    /// Renders `file:line:column: error: message`, the source line, a caret and a suggestion.
    ///
    /// Characters that could confuse a terminal become `?`. A very long line is trimmed to the part around the error.
    ///
    /// - Complexity: O(size of the file).
    package func render(source: [UInt8], file: String) -> String {
        var text = rendered("error: \(message)", at: location, length: length, source: source, file: file)
        if let suggestion { text += "did you mean \"\(suggestion.description)\"?\n" }
        return text
    }
}

extension Scenario.Warning {
    /// Renders `file:line:column: warning: message`, the source line and a caret.
    ///
    /// - Complexity: O(size of the file).
    package func render(source: [UInt8], file: String) -> String {
        rendered("warning: \(message)", at: location, length: length, source: source, file: file)
    }
}

/// Renders the location and the message, then the source line with a caret.
private func rendered(
    _ message: String, at location: Scenario.Location, length: Int, source: [UInt8], file: String
) -> String {
    var text = location.line > 0 ? "\(file):\(location.line):\(location.column): " : "\(file): "
    text += message + "\n"
    guard location.line > 0 else { return text }
    var excerpt = Excerpt(source: source, line: location.line)
    excerpt.narrow(to: location.column)
    if !excerpt.isEmpty { text += excerpt.text + "\n" + excerpt.caret(at: location.column, length: length) + "\n" }
    return text
}

/// A source line as shown in a diagnostic.
private struct Excerpt {
    /// The visible part of the line.
    private var scalars: [Unicode.Scalar]

    /// The number of scalars left out before the visible part.
    private var skipped: Int

    /// The maximum number of scalars shown.
    private static var width: Int { 116 }

    /// Extracts a line by its one-based number.
    init(source: [UInt8], line: Int) {
        let text = TextFile.Lines(source).dropFirst(line - 1).first { _ in true } ?? []
        scalars = []
        skipped = 0
        for scalar in String(decoding: text, as: UTF8.self).unicodeScalars {
            scalars.append(sanitized(scalar))
        }
    }

    /// Keeps only the part around a column when the line is very long.
    mutating func narrow(to column: Int) {
        guard scalars.count > Excerpt.width else { return }
        let wanted = column - 1 - Excerpt.width / 2
        let latest = scalars.count - Excerpt.width
        skipped = wanted < 0 ? 0 : (wanted > latest ? latest : wanted)
        scalars = Array(scalars[skipped..<skipped + Excerpt.width])
    }

    var isEmpty: Bool { scalars.isEmpty }

    /// The line, with an ellipsis if its start is omitted.
    var text: String {
        var text = skipped > 0 ? "..." : ""
        for scalar in scalars { text.unicodeScalars.append(scalar) }
        return text
    }

    /// The caret line, aligned by preserving tabs and counting wide characters twice.
    func caret(at column: Int, length: Int) -> String {
        var text = skipped > 0 ? "   " : ""
        let before = column - 1 - skipped
        for index in 0..<max(before, 0) {
            guard index < scalars.count else {
                text += " "
                continue
            }
            text += scalars[index] == "\t" ? "\t" : String(repeating: " ", count: terminalWidth(scalars[index]))
        }
        text += "^"
        guard before < scalars.count else { return text }
        var width = 0
        for index in max(before, 0)..<min(before + length, scalars.count) { width += terminalWidth(scalars[index]) }
        return text + String(repeating: "~", count: max(width - 1, 0))
    }
}

/// The number of terminal cells that a scalar takes.
///
/// A combining mark takes none, East Asian wide characters and emoji take two, and all others one.
private func terminalWidth(_ scalar: Unicode.Scalar) -> Int {
    switch scalar.value {
    case 0x300...0x36f, 0x200d, 0xfe00...0xfe0f: return 0
    case 0x1100...0x115f, 0x2e80...0xa4cf, 0xac00...0xd7a3, 0xf900...0xfaff, 0xfe30...0xfe6f: return 2
    case 0xff00...0xff60, 0xffe0...0xffe6, 0x1f300...0x1faff, 0x20000...0x3fffd: return 2
    default: return 1
    }
}

/// Returns the scalar, or `?` for a control character that a terminal would interpret.
func sanitized(_ scalar: Unicode.Scalar) -> Unicode.Scalar {
    scalar == "\t" || TerminalText.isPrintable(scalar) ? scalar : "?"
}
