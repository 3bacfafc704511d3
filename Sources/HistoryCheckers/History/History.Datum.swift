extension History {
    /// An EDN or JSON value.
    ///
    /// Literals work: `nil`, `true`, `3`, `"text"`, `[1, 2]` and `["a": 1]`.
    public enum Datum: Hashable, Sendable {
        /// EDN's `nil` or JSON's `null`.
        case null
        /// A Boolean.
        case bool(Bool)
        /// An integer of up to 64 bits.
        case integer(Int64)
        /// Any other number as EDN writes it, such as `1.5`, `##Inf` or an integer beyond 64 bits.
        case number(String)
        /// A string.
        case string(String)
        /// EDN's `:name`, without the colon. Where a checker expects a keyword, it also accepts a string.
        case keyword(String)
        /// An EDN symbol or character.
        case symbol(String)
        /// A vector, list or array.
        case list([Datum])
        /// A set. A history keeps the elements of equal sets in the same order.
        case set([Datum])
        /// A map or object. A history keeps the entries of equal maps in the same order.
        case map([Entry])

        /// A key of a map, with its value.
        public struct Entry: Hashable, Sendable {
            /// The key.
            public var key: Datum
            /// The value for the key.
            public var value: Datum

            /// Creates an entry.
            public init(_ key: Datum, _ value: Datum) {
                self.key = key
                self.value = value
            }
        }

        /// Creates an integer.
        public init(_ integer: some BinaryInteger) {
            self = Int64(exactly: integer).map { .integer($0) } ?? .number(String(integer))
        }

        /// The integer; `nil` for other kinds.
        public var integer: Int64? { if case .integer(let integer) = self { integer } else { nil } }

        /// The elements of a list or set; `nil` for other kinds.
        public var elements: [Datum]? {
            switch self {
            case .list(let elements), .set(let elements): elements
            case .null, .bool, .integer, .number, .string, .keyword, .symbol, .map: nil
            }
        }
    }
}

extension History.Datum: ExpressibleByNilLiteral, ExpressibleByBooleanLiteral, ExpressibleByIntegerLiteral,
    ExpressibleByStringInterpolation, ExpressibleByArrayLiteral, ExpressibleByDictionaryLiteral
{
    /// Creates `null`.
    public init(nilLiteral: ()) { self = .null }
    /// Creates a Boolean.
    public init(booleanLiteral value: Bool) { self = .bool(value) }
    /// Creates an integer.
    public init(integerLiteral value: Int64) { self = .integer(value) }
    /// Creates a string.
    public init(stringLiteral value: String) { self = .string(value) }
    /// Creates a list.
    public init(arrayLiteral elements: Self...) { self = .list(elements) }
    /// Creates a map.
    public init(dictionaryLiteral entries: (Self, Self)...) {
        self = .map(entries.map { key, value in Entry(key, value) })
    }
}

extension History.Datum: CustomStringConvertible {
    /// The value in EDN.
    public var description: String {
        var store = ValueStore()
        let value = store.add(self)
        return store.text(value, limit: .max)
    }
}
