import MeshCore

/// How concurrent changes to a column are merged.
enum MergeRule: Equatable {
    /// The last write wins.
    case lastWriterWins
    /// Changes are added up.
    case counter
    /// Elements are added and removed individually, as in an observed-remove set.
    case set
    /// An SQL expression merges two values.
    case custom(String)

    /// The rule as it is stored.
    var value: SQLValue {
        switch self {
        case .lastWriterWins: 0
        case .counter: 1
        case .set: 2
        case .custom(let expression): SQLValue(expression)
        }
    }

    init(_ value: SQLValue) {
        switch value {
        case .integer(1): self = .counter
        case .integer(2): self = .set
        case .text: self = .custom(value.string ?? "")
        case .null, .integer, .real, .blob: self = .lastWriterWins
        }
    }
}

extension MergeRule: WireCodable {
    func encode(into writer: inout WireWriter) { value.encode(into: &writer) }

    init(from reader: inout WireReader) throws(WireError) { self.init(try SQLValue(from: &reader)) }
}
