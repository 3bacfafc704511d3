import MeshCore

/// One of SQLite's built-in ways to compare text.
///
/// Source: "Datatypes In SQLite", section 7.
enum Collation: String {
    case binary, nocase, rtrim

    /// Whether two values are identical, or are texts that this collation does not tell apart.
    func equates(_ left: SQLValue, _ right: SQLValue) -> Bool { normalized(left) == normalized(right) }

    /// Returns the form that all values have which this collation equates.
    func normalized(_ value: SQLValue) -> SQLValue {
        guard case .text(let text) = value else { return value }
        return switch self {
        case .binary: value
        case .nocase:
            .text(Bytes(text.slice.map { (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains($0) ? $0 | 0x20 : $0 }))
        case .rtrim: .text(Bytes(Array(text.slice.reversed().drop { $0 == UInt8(ascii: " ") }.reversed())))
        }
    }
}
