import MeshCore

extension Conformance {
    /// A data-driven file: cases, and the comments and blank lines between them.
    ///
    ///     # a comment
    ///     <command> [word] [key=value] [key=(value, value)] ...    a \ at the end continues the line
    ///     <input lines, blank ones too>
    ///     ----
    ///     <expected output, up to the first blank line>
    ///
    /// Where the line after `----` is another `----`, the output may hold blank lines and ends with two such lines.
    struct DataFile {
        /// The cases, in the order of the file.
        private(set) var cases: [Case] = []
        /// The lines before each case, and finally those after the last one.
        private var between: [[Bytes]] = []
    }

    /// One command with its input and its expected output.
    struct Case {
        /// The line of the command, counted from 1.
        var line: Int
        /// The command line as written.
        var text: Bytes
        var name: Bytes
        var arguments: [Argument]
        /// The input, without leading and trailing whitespace.
        var input: Bytes
        /// The line number at which the expected output starts, counted from 1.
        var expectedLine: Int
        /// The expected output, which ends with a newline unless it is empty.
        var expected: Bytes
        /// The lines from the command to the first `----`, as written.
        var head: [Bytes]
    }

    /// A word, or a key with values.
    struct Argument {
        var key: Bytes
        /// The values after the `=`; `nil` for a word alone.
        var values: [Bytes]?
        /// The column of its first byte, counted from 1.
        var column: Int
    }
}

extension Conformance.DataFile {
    private static var separator: Bytes { "----" }

    init(parsing source: [UInt8]) throws(Scenario.ParseError) {
        let lines: [Bytes]
        do { lines = try TextFile(source).lines.map { Bytes(Array($0)) } } catch { throw Scenario.ParseError(error) }
        var lineIndex = 0
        var skippedLines: [Bytes] = []
        while lineIndex < lines.count {
            let first = Self.firstByte(of: lines[lineIndex])
            if first == nil || first == 0x23 {
                skippedLines.append(lines[lineIndex])
                lineIndex += 1
                continue
            }
            between.append(skippedLines)
            skippedLines = []
            cases.append(try Self.readCase(lines, &lineIndex))
        }
        between.append(skippedLines)
    }

    private static func firstByte(of line: Bytes) -> UInt8? { line.storage.first { !isBlank($0) } }

    private static func isBlank(_ byte: UInt8) -> Bool { byte == 0x20 || byte == 0x09 }

    private static func readCase(
        _ lines: [Bytes], _ lineIndex: inout Int
    ) throws(Scenario.ParseError) -> Conformance.Case {
        let start = lineIndex
        var words: [Conformance.Argument] = []
        var isContinued = true
        var text: [UInt8] = []
        while isContinued, lineIndex < lines.count {
            var line = lines[lineIndex].storage
            isContinued = line.last == 0x5c
            if isContinued { line.removeLast() }
            text += line
            lineIndex += 1
            words += try Conformance.Argument.words(of: line, number: lineIndex)
        }
        let inputStart = lineIndex
        while lineIndex < lines.count, lines[lineIndex] != separator { lineIndex += 1 }
        guard lineIndex < lines.count else {
            throw Scenario.ParseError(
                at: Scenario.Location(line: start + 1, column: 1), "this command is not followed by a line \"----\"")
        }
        let input = trimmed(lines[inputStart..<lineIndex])
        let head = Array(lines[start...lineIndex])
        lineIndex += 1
        let (expectedLine, expected) = try readExpected(lines, &lineIndex)
        guard let name = words.first, name.values == nil else {
            throw Scenario.ParseError(
                at: Scenario.Location(line: start + 1, column: 1), "a command begins with its name")
        }
        return Conformance.Case(
            line: start + 1, text: Bytes(text), name: name.key, arguments: Array(words.dropFirst()), input: input,
            expectedLine: expectedLine, expected: expected, head: head)
    }

    private static func trimmed(_ lines: ArraySlice<Bytes>) -> Bytes {
        var bytes = text(of: lines)
        while let last = bytes.last, isBlank(last) || last == 0x0a { bytes.removeLast() }
        return Bytes(Array(bytes.drop { isBlank($0) || $0 == 0x0a }))
    }

    private static func text(of lines: ArraySlice<Bytes>) -> [UInt8] { TextFile.content(of: lines.map { $0.slice }) }

    private static func readExpected(
        _ lines: [Bytes], _ lineIndex: inout Int
    ) throws(Scenario.ParseError) -> (line: Int, text: Bytes) {
        let isDouble = lineIndex < lines.count && lines[lineIndex] == separator
        if isDouble { lineIndex += 1 }
        let start = lineIndex
        let end = lines[start...].indices.first {
            isDouble ? lines[$0...].starts(with: [separator, separator]) : firstByte(of: lines[$0]) == nil
        }
        guard end != nil || !isDouble else {
            throw Scenario.ParseError(
                at: Scenario.Location(line: start, column: 1), length: 4,
                "an output between double \"----\" lines ends with two such lines")
        }
        let output = lines[start..<(end ?? lines.count)]
        lineIndex = output.endIndex + (isDouble ? 2 : 0)
        return (start + 1, Bytes(text(of: output)))
    }

    /// The file with new outputs, one for each case.
    func rewritten(with outputs: [Bytes]) -> [UInt8] {
        var text: [UInt8] = []
        for (position, test) in cases.enumerated() {
            text += Self.text(of: (between[position] + test.head)[...])
            let needsDouble = Conformance.lines(of: outputs[position].storage).contains {
                Self.firstByte(of: $0) == nil
            }
            if needsDouble { text += Self.separator.storage + [0x0a] }
            text += outputs[position].storage
            if needsDouble { for _ in 0..<2 { text += Self.separator.storage + [0x0a] } }
        }
        return text + Self.text(of: between[cases.count][...])
    }
}
