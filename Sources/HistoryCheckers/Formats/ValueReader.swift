import MeshCore

/// Reads EDN or JSON into a `ValueStore`, one value after the other.
///
/// Commas are whitespace in both, so JSON lines, and JSON with a trailing comma, need no special treatment.
struct ValueReader {
    typealias Failure = History.FormatError

    /// A position in the source, whose column is only counted when it is needed.
    struct Mark {
        var position: Int
        var line: Int
        var lineStart: Int
    }

    /// The maximum nesting depth, which also bounds the recursion of everything that walks a value.
    static var depthLimit: Int { 32 }

    let source: [UInt8]
    let isJSON: Bool
    var values: ValueStore = ValueStore()
    var position: Int = 0
    private(set) var line: Int = 1
    private var lineStart: Int = 0
    /// The last position whose column was counted, so that a file of one line is not counted again and again.
    private var counted: (position: Int, column: Int) = (0, 1)
    /// The words of the collections that are open.
    private var stack: [Value] = []

    init(_ source: [UInt8], isJSON: Bool) {
        self.source = TextFile.normalized(source)
        self.isJSON = isJSON
    }

    var mark: Mark { Mark(position: position, line: line, lineStart: lineStart) }
    var isAtEnd: Bool { position >= source.count }

    /// The byte at an offset from the position; 0 beyond the end.
    func peek(_ offset: Int = 0) -> UInt8 { position + offset < source.count ? source[position + offset] : 0 }

    mutating func column(_ mark: Mark) -> Int {
        if counted.position < mark.lineStart || counted.position > mark.position { counted = (mark.lineStart, 1) }
        var column = counted.column
        for index in counted.position..<mark.position where source[index] & 0xc0 != 0x80 { column += 1 }
        counted = (mark.position, column)
        return column
    }

    mutating func error(at mark: Mark? = nil, _ message: String) -> Failure {
        let mark = mark ?? self.mark
        return Failure(line: mark.line, column: column(mark), message: message)
    }

    /// Skips whitespace, comments, discarded values and tags, which do not change the meaning of a history.
    mutating func skipBlanks(_ depth: Int) throws(Failure) {
        while position < source.count {
            let byte = source[position]
            if byte == 0x20 || byte == 0x2c || byte == 0x09 {
                position += 1
            } else if byte == 0x0a {
                position += 1
                (line, lineStart) = (line + 1, position)
            } else if byte == 0x3b && !isJSON {
                skipRestOfLine()
            } else if byte == 0x23 && !isJSON && peek(1) == 0x5f {
                position += 2
                _ = try value(depth + 1)
            } else if byte == 0x23 && !isJSON && (0x61...0x7a).contains(peek(1) | 0x20) {
                _ = word()
            } else if byte == 0xef && peek(1) == 0xbb && peek(2) == 0xbf {
                // Files that were concatenated keep their byte order marks.
                position += 3
            } else {
                return
            }
        }
    }

    mutating func skipRestOfLine() {
        while position < source.count, peek() != 0x0a { position += 1 }
    }

    /// Reads the next value, which is required.
    mutating func value(_ depth: Int) throws(Failure) -> Value {
        guard depth < Self.depthLimit else { throw error("values are nested more than \(Self.depthLimit) deep") }
        try skipBlanks(depth)
        guard !isAtEnd else { throw error("the file ends in the middle of a value") }
        switch source[position] {
        case 0x7b: return try map(depth)
        case 0x5b: return try collection(.list, closing: 0x5d, depth)
        case 0x28 where !isJSON: return try collection(.list, closing: 0x29, depth)
        case 0x22: return try string()
        case 0x23 where !isJSON && peek(1) == 0x7b:
            position += 1
            return try collection(.set, closing: 0x7d, depth)
        case 0x23 where !isJSON && peek(1) == 0x3a:
            // The namespace of a map's keys, as in `#:db{:id 1}`.
            _ = word()
            return try value(depth + 1)
        case 0x23 where !isJSON && peek(1) == 0x22:
            position += 1
            return try string(isPattern: true)
        case 0x3a where !isJSON:
            guard !Self.endsWord(peek(1)) else { throw error("a colon without a name") }
            position += 1
            let name = word()
            return values.add(.keyword, text: source[name])
        case _:
            if let integer = smallInteger() { return integer }
            return try atom()
        }
    }

    /// Reads the next key of the map that starts at `start`, up to its value; returns `nil` after the closing brace.
    mutating func key(ofMapAt start: Mark, _ depth: Int) throws(Failure) -> Value? {
        try skipBlanks(depth)
        guard !isAtEnd else { throw error(at: start, "this brace is never closed") }
        if source[position] == 0x7d {
            position += 1
            return nil
        }
        let keyStart = mark
        let key = try value(depth + 1)
        try skipBlanks(depth)
        if isJSON {
            guard peek() == 0x3a else { throw error("a JSON key needs a colon") }
            position += 1
            try skipBlanks(depth)
        }
        guard !isAtEnd, source[position] != 0x7d else { throw error(at: keyStart, "this key has no value") }
        return key
    }

    private mutating func map(_ depth: Int) throws(Failure) -> Value {
        let (start, base) = (mark, stack.count)
        position += 1
        while let key = try key(ofMapAt: start, depth) {
            let value = try value(depth + 1)
            stack.append(key)
            stack.append(value)
        }
        return values.add(.map, popping: &stack, from: base)
    }

    private mutating func collection(_ kind: Value.Kind, closing: UInt8, _ depth: Int) throws(Failure) -> Value {
        let (start, base) = (mark, stack.count)
        position += 1
        while true {
            // Lists of integers make up most of a large history.
            if peek() == 0x20 || peek() == 0x2c { position += 1 }
            if let integer = smallInteger() {
                stack.append(integer)
                continue
            }
            try skipBlanks(depth)
            guard !isAtEnd else { throw error(at: start, "this bracket is never closed") }
            if source[position] == closing { break }
            let element = try value(depth + 1)
            stack.append(element)
        }
        position += 1
        return values.add(kind, popping: &stack, from: base)
    }
}

// MARK: - Words and strings

extension ValueReader {
    /// Whether the byte is whitespace, a control character or one of `,;"()[]{}`.
    static func endsWord(_ byte: UInt8) -> Bool {
        switch byte {
        case 0...0x20, 0x2c, 0x3b, 0x22, 0x28, 0x29, 0x5b, 0x5d, 0x7b, 0x7d: true
        case _: false
        }
    }

    private mutating func word() -> Range<Int> {
        var end = position
        while end < source.count, !Self.endsWord(source[end]), !isJSON || source[end] != 0x3a { end += 1 }
        defer { position = end }
        return position..<end
    }

    /// Reads a word of up to 18 digits; for anything else, returns `nil` and stays in place.
    @inline(__always)
    private mutating func smallInteger() -> Value? {
        var (end, integer) = (position, Int64(0))
        while end < source.count, source[end] &- 0x30 < 10 {
            integer = integer &* 10 &+ Int64(source[end] &- 0x30)
            end += 1
        }
        guard end > position, end - position <= 18, end == source.count || Self.endsWord(source[end]) else {
            return nil
        }
        position = end
        return Value(small: integer)
    }

    private mutating func atom() throws(Failure) -> Value {
        let start = mark
        // The character after a backslash may be a delimiter, as in `\(`.
        if !isJSON, peek() == 0x5c, peek(1) > 0x20 { position += 2 }
        let text = source[start.position..<word().upperBound]
        guard let first = text.first else { throw error("unexpected \"\(Bytes([peek()]))\"") }
        if first == 0x6e, text.elementsEqual(isJSON ? "null".utf8 : "nil".utf8) { return .null }
        if text.elementsEqual("true".utf8) || text.elementsEqual("false".utf8) { return Value(first == 0x74) }
        var digits = !isJSON && first == 0x2b ? text.dropFirst() : text
        if !isJSON, digits.last == 0x4e { digits = digits.dropLast() }
        // JSON has one type of number, whereas `1` and `1.0` differ in EDN.
        if isJSON || digits.dropFirst().allSatisfy({ $0 &- 0x30 < 10 }),
            let number = DecimalNumber(Bytes(Array(digits)))
        {
            return values.add(.number(number.canonical.description))
        }
        if isJSON {
            // Python and Clojure write these, although JSON does not have them.
            for (name, number) in [("NaN", "##NaN"), ("Infinity", "##Inf"), ("-Infinity", "##-Inf")]
            where text.elementsEqual(name.utf8) {
                return values.add(.number(number))
            }
            throw error(at: start, "\"\(Bytes(Array(text.prefix(40))))\" is not a JSON value; strings need quotes")
        }
        if let number = Self.canonicalNumber(digits) { return values.add(.number(number)) }
        if text.count == 1, first == 0x23 { throw error(at: start, "a \"#\" without a tag") }
        let lead = (first == 0x2d || first == 0x2b ? text.dropFirst().first : first) ?? 0
        return values.add(lead &- 0x30 < 10 || text.starts(with: "##".utf8) ? .number : .symbol, text: text)
    }

    /// The one spelling of a Clojure number that has several, such as `0x10`, `1e3` or `1.10M`.
    private static func canonicalNumber(_ text: ArraySlice<UInt8>) -> String? {
        let sign = text.first == 0x2d ? "-" : ""
        let digits = text.dropFirst(sign.utf8.count)
        if digits.first == 0x30, (digits.dropFirst().first ?? 0) | 0x20 == 0x78 {
            let magnitude = UInt64(String(decoding: digits.dropFirst(2), as: UTF8.self), radix: 16)
            return magnitude.map { $0 == 0 ? "0" : sign + String($0) }
        }
        let isExact = text.last == 0x4d
        guard let number = DecimalNumber(Bytes(Array(isExact ? text.dropLast() : text)))?.canonical else { return nil }
        let isWhole = !number.storage.contains { $0 == 0x2e || $0 == 0x65 }
        return number.description + (isExact ? "M" : isWhole ? ".0" : "")
    }

    private mutating func string(isPattern: Bool = false) throws(Failure) -> Value {
        let start = mark
        position += 1
        var (bytes, plain) = ([UInt8](), position)
        while peek() != 0x22 {
            guard !isAtEnd, peek() != 0x0a || !isJSON else {
                throw error(at: start, "this string has no closing quote")
            }
            if peek() == 0x0a { (line, lineStart) = (line + 1, position + 1) }
            if peek() == 0x5c && isPattern {
                position += 1
            } else if peek() == 0x5c {
                bytes += source[plain..<position]
                try escape(into: &bytes)
                plain = position + 1
            }
            position += 1
        }
        let rest = source[plain..<position]
        position += 1
        return values.add(.string, text: bytes.isEmpty ? rest : (bytes + rest)[...])
    }

    /// Reads the character after a backslash; the position stays on its last byte.
    private mutating func escape(into bytes: inout [UInt8]) throws(Failure) {
        position = min(position + 1, source.count)
        switch peek() {
        case 0x6e: bytes.append(0x0a)
        case 0x74: bytes.append(0x09)
        case 0x72: bytes.append(0x0d)
        case 0x62: bytes.append(0x08)
        case 0x66: bytes.append(0x0c)
        case 0x22, 0x5c, 0x2f: bytes.append(peek())
        case 0x75:
            var value = try codeUnit()
            if value >= 0xd800, value < 0xdc00, peek(1) == 0x5c, peek(2) == 0x75 {
                position += 2
                let low = try codeUnit()
                guard low >= 0xdc00, low < 0xe000 else { throw error("half of a surrogate pair") }
                value = 0x10000 + (value - 0xd800) << 10 + (low - 0xdc00)
            }
            guard let scalar = Unicode.Scalar(value) else { throw error("half of a surrogate pair") }
            bytes += String(scalar).utf8
        case _: throw error("unknown escape")
        }
    }

    /// Reads four hexadecimal digits after the current byte.
    private mutating func codeUnit() throws(Failure) -> UInt32 {
        var value: UInt32 = 0
        for _ in 0..<4 {
            position += 1
            switch peek() {
            case 0x30...0x39: value = value << 4 | UInt32(peek() - 0x30)
            case 0x61...0x66, 0x41...0x46: value = value << 4 | UInt32((peek() | 0x20) - 0x57)
            case _: throw error("\\u takes four hexadecimal digits")
            }
        }
        return value
    }
}
