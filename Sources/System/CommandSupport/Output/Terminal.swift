package import Foundation
import MeshCore

/// Writes results to standard output, and errors and progress to standard error.
package enum Terminal {
    /// Whether standard output is a terminal with colours; `NO_COLOR` and `TERM=dumb` turn them off.
    static let hasColours: Bool = {
        let environment = ProcessInfo.processInfo.environment
        if let value = environment["NO_COLOR"], !value.isEmpty { return false }
        return Platform.isTerminal(STDOUT_FILENO) && environment["TERM"] != "dumb"
    }()

    package static let showsProgress: Bool =
        Platform.isTerminal(STDERR_FILENO) && ProcessInfo.processInfo.environment["TERM"] != "dumb"

    package static func print(_ text: String) {
        write(ToolName.current.applied(to: text) + "\n", to: .standardOutput)
    }

    package static func error(_ text: String) {
        write(ToolName.current.applied(to: text) + "\n", to: .standardError)
    }

    /// Writes a line to standard error and ignores failures, for processes that must keep running.
    package static func tryError(_ text: String) {
        let line = TextStyle.applied(to: TerminalText.text(ToolName.current.applied(to: text) + "\n"))
        try? FileHandle.standardError.write(contentsOf: Data(line.utf8))
    }

    /// Writes text with control characters made printable, so that only this command's own styles reach the terminal.
    package static func write(_ text: String, to handle: FileHandle) {
        send(Data(TextStyle.applied(to: TerminalText.text(text)).utf8), to: handle)
    }

    /// Writes bytes unchanged to a file or pipe, and as sanitized text to a terminal.
    package static func write(_ data: Data, to handle: FileHandle) {
        guard Platform.isTerminal(handle.fileDescriptor) else { return send(data, to: handle) }
        write(String(decoding: data, as: UTF8.self), to: handle)
    }

    /// Writes bytes unchanged to standard output, even if it is a terminal.
    package static func writeExactly(_ bytes: [UInt8]) { send(Data(bytes), to: .standardOutput) }

    private static func send(_ data: Data, to handle: FileHandle) {
        do { try handle.write(contentsOf: data) } catch {
            // If the reader has closed the pipe (`mesh replay … | head`), exit without a message.
            let reason = Files.reason(error)
            if handle.fileDescriptor == STDOUT_FILENO, reason != Files.text(of: EPIPE) {
                Self.error("mesh: standard output cannot be written: \(reason)")
            }
            exit(ExitStatus.usage.rawValue)
        }
    }

    /// Replaces the status line.
    package static func showStatus(_ text: String) {
        // Keep it to one line, whatever it quotes.
        let line = text.split(whereSeparator: \.isNewline).joined(separator: " ")
        send(Data("\r\u{1B}[K\(TerminalText.text(line))".utf8), to: .standardError)
    }

    /// Erases the line that ``showStatus(_:)`` wrote.
    package static func clearStatus() { showStatus("") }

    package static func green(_ text: String) -> String { TextStyle.green.styled(text) }
    package static func red(_ text: String) -> String { TextStyle.red.styled(text) }
    package static func yellow(_ text: String) -> String { TextStyle.yellow.styled(text) }
    package static func faint(_ text: String) -> String { TextStyle.faint.styled(text) }
    package static func bold(_ text: String) -> String { TextStyle.bold.styled(text) }
}

/// A colour or weight of terminal text.
///
/// Until the text is written, a style is represented by a placeholder that untrusted input cannot guess, so that such
/// input never selects a style.
private enum TextStyle: UInt32, CaseIterable {
    case plain = 0xfdd0
    case green, red, yellow, faint, bold

    private var code: String {
        switch self {
        case .plain: "0"
        case .green: "32"
        case .red: "31;1"
        case .yellow: "33"
        case .faint: "2"
        case .bold: "1"
        }
    }

    /// Random variation selectors, which form one character with the noncharacter before them.
    private static let secret: [Unicode.Scalar] = (0..<8).compactMap { _ in
        Unicode.Scalar(UInt32.random(in: 0xe0100...0xe01ef))
    }

    private var placeholder: String {
        String(String.UnicodeScalarView([Unicode.Scalar(rawValue) ?? " "] + Self.secret))
    }

    func styled(_ text: String) -> String {
        Terminal.hasColours ? "\(placeholder)\(text)\(Self.plain.placeholder)" : text
    }

    /// Replaces the style placeholders with ANSI escape sequences.
    static func applied(to text: String) -> String {
        guard Terminal.hasColours else { return text }
        var styled = String.UnicodeScalarView()
        var rest = text.unicodeScalars[...]
        while let scalar = rest.popFirst() {
            if let style = TextStyle(rawValue: scalar.value), rest.starts(with: secret) {
                rest.removeFirst(secret.count)
                styled.append(contentsOf: "\u{1B}[\(style.code)m".unicodeScalars)
            } else {
                styled.append(scalar)
            }
        }
        return String(styled)
    }
}
