package import MeshCore

/// Reads JSON values one after the other, and gives the members of those that are objects as text.
package struct ObjectReader {
    private var reader: ValueReader
    private var start: ValueReader.Mark
    private var object: Value = .null

    package init(_ source: [UInt8]) {
        reader = ValueReader(source, isJSON: true)
        start = reader.mark
    }

    package var isObject: Bool { object.kind == .map }

    /// Moves to the next value, and returns `false` at the end.
    package mutating func next() throws(History.FormatError) -> Bool {
        // Earlier values are not needed again.
        if reader.line % 1_024 == 0 { reader.values = ValueStore() }
        try reader.skipBlanks(0)
        guard !reader.isAtEnd else { return false }
        start = reader.mark
        object = try reader.value(0)
        return true
    }

    /// An error that points to the current value.
    package func error(_ message: String) -> History.FormatError {
        var reader = reader
        return reader.error(at: start, message)
    }

    package func has(_ name: String) -> Bool { member(name) != nil }

    /// The text of a member that is a string, a number or a Boolean.
    package func text(_ name: String) -> Bytes? { member(name).flatMap(text) }

    /// The texts of the elements of a member that is an array.
    package func texts(_ name: String) -> [Bytes?] {
        member(name).flatMap { reader.values.elements($0) }?.map(text) ?? []
    }

    private func member(_ name: String) -> Value? { reader.values.entry(reader.values.keyword(name), in: object) }

    private func text(_ value: Value) -> Bytes? {
        switch value.kind {
        case .null, .list, .set, .map: nil
        case .bool, .integer, .number, .string, .keyword, .symbol: Bytes(reader.values.plainText(value))
        }
    }
}

extension ValueStore {
    /// The content of a string, and the EDN of any other value.
    func plainText(_ value: Value) -> [UInt8] {
        if value.kind == .string { return Array(spelling(value)) }
        var text: [UInt8] = []
        write(value, to: &text)
        return text
    }
}

extension History.Datum {
    /// Parses one value in EDN, or in JSON if it is an object with quoted keys.
    package init(parsing text: String) throws(History.FormatError) {
        let source = Array(text.utf8)
        var reader = ValueReader(source, isJSON: History.Syntax(of: source) == .json)
        let value = try reader.value(0)
        try reader.skipBlanks(0)
        guard reader.isAtEnd else { throw reader.error("more than one value") }
        self = reader.values.datum(value)
    }

    /// Converts JSON as the reader of histories does, so that `1.0` equals `1`.
    package init(_ json: JSON) {
        switch json {
        case .null: self = .null
        case .flag(let flag): self = .bool(flag)
        case .number(let number): self.init(number)
        case .digits(let digits):
            let text = Int64(digits) == nil ? DecimalNumber(Bytes(digits))?.canonical.description : digits
            self = text.map { text in Int64(text).map { .integer($0) } ?? .number(text) } ?? .null
        case .text(let text): self = .string(text)
        case .list(let elements): self = .list(elements.map { Self($0) })
        case .object(let members): self = .map(members.map { name, value in Entry(.string(name), Self(value)) })
        }
    }
}
