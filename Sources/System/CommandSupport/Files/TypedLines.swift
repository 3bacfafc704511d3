package import CommandArguments
import Foundation
import MeshCore

/// The lines of standard input for a session of commands; `readLine` would alter bytes that are not UTF-8.
package struct TypedLines {
    /// Half of the 4,096 bytes at which Linux silently cuts a line, because backspaces then shorten what it has kept.
    private static var terminalLimit: Int { 2_048 }

    package let isTerminal: Bool = Platform.isTerminal(STDIN_FILENO)
    private var buffer: ArraySlice<UInt8> = []
    /// The complete lines that have been taken from the buffer, but not returned.
    private var pending: ArraySlice<ArraySlice<UInt8>> = []
    private var hasEnded: Bool = false

    package init() {}

    /// Whether ``next()`` has something to read at once.
    package var isReady: Bool { !pending.isEmpty || !buffer.isEmpty || hasEnded || Self.hasInput(within: 0) }

    /// - Parameter milliseconds: -1 waits without a limit.
    package static func hasInput(within milliseconds: Int32) -> Bool {
        var request: pollfd = pollfd(fd: STDIN_FILENO, events: Int16(POLLIN), revents: 0)
        return unsafe poll(&request, 1, milliseconds) > 0
    }

    /// Returns the next line without its end.
    package mutating func next() throws(UsageError) -> [UInt8]? {
        if pending.isEmpty, let piece = try nextPiece() { pending = Array(TextFile.Lines(piece)).dropLast() }
        return pending.popFirst().map { Array($0) }
    }

    /// Waits for the input up to the next line feed, and returns it with one, even at the end of the input.
    private mutating func nextPiece() throws(UsageError) -> [UInt8]? {
        var line: [UInt8] = []
        while !buffer.contains(10), !hasEnded {
            line += buffer
            var bytes: [UInt8] = [UInt8](repeating: 0, count: 1 << 16)
            let count: Int = unsafe read(STDIN_FILENO, &bytes, bytes.count)
            guard count >= 0 || errno == EINTR else {
                throw UsageError("standard input cannot be read: \(Files.text(of: errno))")
            }
            (buffer, hasEnded) = (bytes.prefix(max(count, 0)), count == 0)
        }
        guard !line.isEmpty || !buffer.isEmpty else { return nil }
        line += buffer.prefix { $0 != 10 }
        buffer = buffer.drop { $0 != 10 }.dropFirst()
        return line + [10]
    }

    /// Refuses a line that may not be what its user meant.
    package func text(of line: [UInt8]) throws(UsageError) -> String {
        guard !isTerminal || line.count < Self.terminalLimit else {
            throw UsageError("the terminal may have cut this long line, so it had no effect")
        }
        guard !isTerminal || !line.contains(0x1b) else {
            throw UsageError("arrow keys do not edit a line, so it had no effect", hint: "rlwrap adds line editing.")
        }
        guard let text = try? TextFile(line) else {
            throw UsageError("the line is not valid UTF-8 or has a zero byte, and had no effect")
        }
        return String(decoding: text.bytes, as: UTF8.self)
    }
}
