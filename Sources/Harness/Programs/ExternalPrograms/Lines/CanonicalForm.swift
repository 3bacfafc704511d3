import Foundation
import MeshCore
import Synchronization

/// The canonical form of the JSON of external programs, in which equal values have equal encodings.
///
/// The encodings enter digests and traces, so the order of keys and the format of numbers must not change. Both are
/// those of Foundation's `JSONSerialization`, except that a number which it would round stays as it was written.
enum CanonicalForm {
    /// Parses a value, tolerating a byte order mark and trailing commas; `nil` if it is invalid.
    static func parse(_ text: [UInt8]) -> JSON? {
        let text = text.count > 3 && text[0] == 0xef && text[1] == 0xbb && text[2] == 0xbf ? Array(text[3...]) : text
        return try? JSON(parsing: text, allowsTrailingCommas: true)
    }

    /// Returns a value with sorted, distinct keys and normalized numbers.
    static func normalized(_ json: JSON) -> JSON {
        switch json {
        case .null, .flag, .number, .text: return json
        case .digits(let literal):
            if let whole = Int(literal) { return whole == 0 ? .number(0) : json }
            return exactNumber(literal).map { self.json($0) } ?? json
        case .list(var values):
            for index in values.indices { values[index] = normalized(values[index]) }
            return .list(values)
        case .object(var members):
            for index in members.indices { members[index].1 = normalized(members[index].1) }
            guard members.count > 1 else { return .object(members) }
            // The sort is stable, so the last of several members with one name survives.
            members.sort { precedes($0.0, $1.0) }
            let isLast = { (index: Int) in
                index + 1 == members.count || !members[index].0.utf8.elementsEqual(members[index + 1].0.utf8)
            }
            return .object(members.indices.filter(isLast).map { members[$0] })
        }
    }

    /// The order of keys: without regard to case, and with runs of digits as numbers.
    static func precedes(_ left: String, _ right: String) -> Bool {
        // Collation is slow. Most keys already differ in a lowercase letter, and the others recur.
        for (first, second) in zip(left.utf8, right.utf8) {
            guard first >= 0x61, first <= 0x7a, second >= 0x61, second <= 0x7a else { break }
            if first != second { return first < second }
        }
        // Strings are equal if they differ only in their Unicode normalization, but keys are not.
        guard left != right else { return left.utf8.lexicographicallyPrecedes(right.utf8) }
        let pair = KeyPair(left: left, right: right)
        if let known = collated.withLock({ $0[pair] }) { return known }
        let options: String.CompareOptions = [.numeric, .caseInsensitive, .forcedOrdering]
        let result = left.compare(right, options: options, locale: NSLocale.system) == .orderedAscending
        collated.withLock { collated in
            if collated.count >= 65_536 { collated = [:] }
            collated[pair] = result
        }
        return result
    }

    private struct KeyPair: Hashable {
        var left: String
        var right: String
    }

    private static let collated: Mutex<[KeyPair: Bool]> = Mutex([:])

    /// Converts a number that is not an `Int`; `nil` if that would change its value.
    static func exactNumber(_ literal: String) -> NSNumber? {
        guard let number = number(literal), let written = json(number).literal else { return nil }
        guard written != literal else { return number }
        guard let value = DecimalValue(literal) else { return nil }
        return DecimalValue(written) == value ? number : nil
    }

    /// Converts a number that is not an `Int`, to a decimal if a `Double` would lose digits; `nil` if it is too large.
    static func number(_ literal: String) -> NSNumber? {
        if let number = UInt64(literal) { return NSNumber(value: number) }
        let parts = literal.split(separator: "e")
        if parts[0].count > 17, Int8(exactly: parts.dropFirst().first.flatMap { Int($0) } ?? 0) != nil,
            let number = Decimal(string: literal), number.isFinite
        {
            return NSDecimalNumber(decimal: number)
        }
        guard let number = Double(literal), number.isFinite else { return nil }
        return NSNumber(value: number)
    }

    /// Returns the canonical form of a number or a Boolean.
    static func json(_ number: NSNumber) -> JSON {
        if type(of: number) == type(of: NSNumber(value: true)) { return .flag(number.boolValue) }
        if number is NSDecimalNumber { return .digits(number.description) }
        let encoding = unsafe UInt8(number.objCType.pointee)
        guard encoding == UInt8(ascii: "d") || encoding == UInt8(ascii: "f") else {
            return number.int64Value < 0 ? .digits(number.stringValue) : .number(number.uint64Value)
        }
        let text = number.doubleValue.description
        return number.doubleValue.isFinite ? .digits(text.hasSuffix(".0") ? String(text.dropLast(2)) : text) : .null
    }
}
