package import Foundation
import MeshCore

/// Converts between untyped values and the JSON of external programs, in its ``CanonicalForm``.
package enum CanonicalJSON {
    /// Encodes a value with sorted object keys.
    package static func text(_ value: Any) -> Data { Data(json(value).encoded(.minimal)) }

    /// Parses a value, tolerating a byte order mark and trailing commas; `NSNull` if it is invalid.
    package static func value(_ text: [UInt8]) -> Any {
        CanonicalForm.parse(text).map(untyped) ?? NSNull()
    }

    /// Parses an object; `nil` if the text is anything else.
    static func object(_ text: some Sequence<UInt8>) -> [String: Any]? { value(Array(text)) as? [String: Any] }

    private static func json(_ value: Any) -> JSON {
        switch value {
        case let text as String: return .text(text)
        case let number as NSNumber: return CanonicalForm.json(number)
        case let number as LongNumber: return .digits(number.description)
        case let members as [String: Any]:
            return .object(members.sorted { CanonicalForm.precedes($0.key, $1.key) }.map { ($0.key, json($0.value)) })
        case let values as [Any]: return .list(values.map(json))
        case _: return .null
        }
    }

    private static func untyped(_ json: JSON) -> Any {
        switch json {
        case .null: return NSNull()
        case .flag(let flag): return NSNumber(value: flag)
        case .number(let number): return NSNumber(value: number)
        case .digits(let literal):
            if let number = json.int { return NSNumber(value: number) }
            guard let number = CanonicalForm.exactNumber(literal) else { return LongNumber(description: literal) }
            return number
        case .text(let text): return text
        case .list(let values): return values.map(untyped)
        case .object(let members):
            var object = [String: Any](minimumCapacity: members.count)
            for (name, value) in members { object[name] = untyped(value) }
            return object
        }
    }

    /// A number that an `NSNumber` cannot hold exactly.
    private struct LongNumber: Hashable, CustomStringConvertible {
        let description: String
    }
}
