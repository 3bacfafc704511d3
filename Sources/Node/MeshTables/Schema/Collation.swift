import MeshCore

/// One of SQLite's built-in ways to compare text.
///
/// Source: "Datatypes In SQLite", section 7.
enum Collation: String {
    case binary, nocase, rtrim

    /// Whether two values are identical, or are texts that this collation does not tell apart.
    func equates(_ left: SQLValue, _ right: SQLValue) -> Bool {
        guard self != .binary, case .text(let left) = left, case .text(let right) = right else { return left == right }
        return normalized(left) == normalized(right)
    }

    /// Returns the form that all values have which this collation equates.
    func normalized(_ value: SQLValue) -> SQLValue {
        guard self != .binary, case .text(let text) = value else { return value }
        return .text(Bytes(normalized(text)))
    }

    private func normalized(_ text: Bytes) -> [UInt8] {
        var bytes = Array(text.slice)
        switch self {
        case .binary: break
        case .nocase: bytes = bytes.map { (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains($0) ? $0 | 0x20 : $0 }
        case .rtrim: while bytes.last == UInt8(ascii: " ") { bytes.removeLast() }
        }
        return bytes
    }
}
