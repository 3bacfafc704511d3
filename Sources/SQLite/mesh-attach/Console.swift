import Glibc
import MeshCore

/// Unbuffered output of lines for the user.
enum Console {
    /// Escapes control characters, because a line may quote rows and paths from other nodes.
    static func escaped(_ text: some CustomStringConvertible) -> String { Bytes(text.description).description }

    /// Prints one line, with control characters escaped.
    static func print(_ text: some CustomStringConvertible, to file: Int32 = STDOUT_FILENO) {
        printVerbatim(escaped(text), to: file)
    }

    /// Returns the lines of a text that this program has put together.
    static func lines(of text: String) -> [String] { text.split(separator: "\n").map(String.init) }

    /// Prints one line that is already escaped.
    static func printVerbatim(_ text: String, to file: Int32 = STDOUT_FILENO) {
        let line = Array("\(text)\n".utf8)
        _ = unsafe write(file, line, line.count)
    }

    /// Returns a number with a noun, such as "1 row" or "2 rows".
    static func count(_ count: Int, _ noun: String, plural: String? = nil) -> String {
        "\(count) \(count == 1 ? noun : plural ?? noun + "s")"
    }
}
