/// The content of a text file, without the traces of the system or editor that saved it.
///
/// A text file is UTF-8, with or without a byte order mark, and its lines end with LF, CRLF or CR. No other encoding is
/// guessed, because a wrong guess would silently change a name, a value or a secret.
package struct TextFile: Sendable {
    /// The first place at which a file is not text.
    package struct Failure: Error, Equatable, Sendable {
        /// Counted from 1.
        package let line: Int
        /// Counted from 1, in Unicode scalars.
        package let column: Int

        package var message: String { "the file is not UTF-8 text; save it as UTF-8" }

        /// The message with its place, as compilers write it.
        package func message(in path: String) -> String { "\(path):\(line):\(column): \(message)" }
    }

    /// The text without a byte order mark, and with LF for every line end.
    package let bytes: [UInt8]

    /// - Throws: If the file is not UTF-8, or has a zero byte, as UTF-16 and binary files do.
    /// - Complexity: O(size of the file); a file with LF line ends and no byte order mark is not copied.
    package init(_ file: [UInt8]) throws(Failure) {
        var end = file.firstIndex(of: 0) ?? file.count
        do { _ = try UTF8Span(validating: file.span) } catch { end = min(end, error.byteOffsets.lowerBound) }
        guard end == file.count else {
            let before = Array(Lines(file[..<end]))
            let scalars = before[before.count - 1].count { !UTF8.isContinuation($0) }
            throw Failure(line: before.count, column: scalars + 1)
        }
        bytes = Self.normalized(file)
    }

    /// Drops a byte order mark and makes every line end LF, for a format whose strings may hold any bytes.
    package static func normalized(_ file: [UInt8]) -> [UInt8] {
        guard file.starts(with: byteOrderMark) || file.contains(carriageReturn) else { return file }
        return content(of: Lines(file)).dropLast()
    }

    /// The lines without the spaces and tabs at their ends, up to the last one that is not blank.
    package var lines: [ArraySlice<UInt8>] {
        var lines = Lines(bytes).map { line in
            line.dropLast(line.reversed().prefix { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "\t") }.count)
        }
        while lines.last?.isEmpty == true { lines.removeLast() }
        return lines
    }

    /// The ``lines`` as strings.
    package var strings: [Substring] { lines.map { String(decoding: $0, as: UTF8.self)[...] } }

    /// Joins lines into the content of a file, with LF after each.
    package static func content(of lines: some Sequence<ArraySlice<UInt8>>) -> [UInt8] {
        var content: [UInt8] = []
        for line in lines {
            content += line
            content.append(lineFeed)
        }
        return content
    }

    private static var lineFeed: UInt8 { 0x0a }
    private static var carriageReturn: UInt8 { 0x0d }
    private static var byteOrderMark: String.UTF8View { "\u{feff}".utf8 }
}

extension TextFile {
    /// The lines of any bytes as an editor shows them: with their spaces, and with an empty line after a last line end.
    ///
    /// Each line keeps its indices in the text.
    package struct Lines: Sequence, IteratorProtocol, Sendable {
        private var rest: ArraySlice<UInt8>?

        package init(_ text: [UInt8]) { self.init(text[...]) }

        package init(_ text: ArraySlice<UInt8>) {
            rest = text.dropFirst(text.starts(with: TextFile.byteOrderMark) ? TextFile.byteOrderMark.count : 0)
        }

        package mutating func next() -> ArraySlice<UInt8>? {
            guard let text = rest else { return nil }
            let line = text.prefix { $0 != TextFile.lineFeed && $0 != TextFile.carriageReturn }
            var after = text[line.endIndex...]
            let end = after.popFirst()
            if end == TextFile.carriageReturn, after.first == TextFile.lineFeed { after.removeFirst() }
            rest = end == nil ? nil : after
            return line
        }
    }
}
