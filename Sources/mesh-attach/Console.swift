import Glibc
import MeshCore

/// Unbuffered output of lines for the user.
enum Console {
    /// Prints one line, with control characters escaped, because it may quote rows and paths from other nodes.
    static func print(_ text: some CustomStringConvertible, to file: Int32 = STDOUT_FILENO) {
        let line = Array("\(Bytes(text.description))\n".utf8)
        _ = unsafe write(file, line, line.count)
    }
}
