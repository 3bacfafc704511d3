import Foundation
package import MeshCore

/// A value that is stored in a campaign record.
package protocol RecordValue {
    init(json: JSON) throws(RecordError)
    var json: JSON { get }
}

/// Why a value in a campaign record cannot be read.
package struct RecordError: Error, CustomStringConvertible {
    /// The keys and indices that lead to the value.
    package var path: [String] = []
    package let reason: String

    package var description: String { path.isEmpty ? reason : "\(path.joined(separator: ".")): \(reason)" }
}

extension RecordValue {
    /// Reads a member or an element, and adds its key or index to the path of any error.
    fileprivate init(json: JSON, at key: String) throws(RecordError) {
        do { try self.init(json: json) } catch { throw RecordError(path: [key] + error.path, reason: error.reason) }
    }
}

extension Bool: RecordValue {
    package init(json: JSON) throws(RecordError) {
        guard let flag = json.bool else { throw RecordError(reason: "expected true or false") }
        self = flag
    }

    package var json: JSON { .flag(self) }
}

extension String: RecordValue {
    package init(json: JSON) throws(RecordError) {
        guard let text = json.string else { throw RecordError(reason: "expected a string") }
        self = text
    }

    package var json: JSON { .text(self) }
}

extension RecordValue where Self: FixedWidthInteger {
    /// Reads a whole number, which other tools may have rewritten in a form such as `20.0` or `4e10`.
    package init(json: JSON) throws(RecordError) {
        guard let literal = json.literal, let number = Self(literal) ?? Self.wholeNumber(literal) else {
            throw RecordError(reason: "expected an integer from \(Self.min) to \(Self.max)")
        }
        self = number
    }

    package var json: JSON { .digits(String(self)) }

    private static func wholeNumber(_ literal: String) -> Self? {
        guard let number = Double(literal) else { return nil }
        // A `Double` loses digits from 2^53 on.
        return abs(number) < 0x1p53 ? Self(exactly: number) : Decimal(string: literal).flatMap { Self($0.description) }
    }
}

extension Int: RecordValue {}
extension Int64: RecordValue {}
extension UInt64: RecordValue {}

extension Array: RecordValue where Element: RecordValue {
    package init(json: JSON) throws(RecordError) {
        guard let values = json.array else { throw RecordError(reason: "expected an array") }
        self = []
        for (index, value) in values.enumerated() { append(try Element(json: value, at: "\(index)")) }
    }

    package var json: JSON { .list(map(\.json)) }
}

// MARK: - Objects

extension JSON {
    /// Creates an object with sorted keys, omitting the fields that are `nil`.
    static func fields(_ fields: KeyValuePairs<String, (any RecordValue)?>) -> JSON {
        .object(fields.sorted { $0.key < $1.key }.compactMap { key, value in value.map { (key, $0.json) } })
    }

    /// Reads a required field.
    package func field<Value: RecordValue>(_ key: String) throws(RecordError) -> Value {
        guard let value = try member(key) else { throw RecordError(path: [key], reason: "the field is missing") }
        return try Value(json: value, at: key)
    }

    /// Reads a field that may be missing or `null`.
    func optionalField<Value: RecordValue>(_ key: String) throws(RecordError) -> Value? {
        guard let value = try member(key), !value.isNull else { return nil }
        return try Value(json: value, at: key)
    }

    /// The first member with this key, or else with its camel-case form, which earlier releases also accept.
    private func member(_ key: String) throws(RecordError) -> JSON? {
        guard case .object(let members) = self else { throw RecordError(reason: "expected an object") }
        if let member = members.first(where: { $0.0 == key }) { return member.1 }
        let words = key.split(separator: "_")
        return self[words.prefix(1).joined() + words.dropFirst().map(\.capitalized).joined()]
    }
}

// MARK: - Files

extension JSON {
    /// Parses a record file, tolerating trailing commas.
    package init?(recordFile text: TextFile) { try? self.init(parsing: text.bytes, allowsTrailingCommas: true) }

    /// The contents of a record file, in the released layout.
    var recordFile: [UInt8] { indented(by: []) + "\n".utf8 }

    private func indented(by indent: [UInt8]) -> [UInt8] {
        let inner = indent + "  ".utf8
        func block(_ opening: String, _ items: [[UInt8]], _ closing: String) -> [UInt8] {
            var bytes = Array("\(opening)\n".utf8)
            bytes += items.map { inner + $0 }.joined(separator: ",\n".utf8)
            bytes += "\n".utf8
            return bytes + indent + closing.utf8
        }
        switch self {
        case .list(let values): return block("[", values.map { $0.indented(by: inner) }, "]")
        case .object(let members):
            return block("{", members.map { $0.json.encoded(.minimal) + " : ".utf8 + $1.indented(by: inner) }, "}")
        case .null, .flag, .number, .digits, .text: return encoded(.minimal)
        }
    }
}
