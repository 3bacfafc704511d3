package import MeshCore
package import MeshCryptography

/// An operation on one named item, from which its route, its command and its call in a tab derive.
package protocol ServiceOperation: CaseIterable, Sendable {
    /// The word in the command, and after the dot in a tab's call.
    var word: StaticString { get }
    var parameters: [OperationParameter] { get }
}

/// An optional argument of an operation.
package struct OperationParameter: Sendable {
    /// What the argument is, which each front end writes in its own way.
    package enum Kind: Sendable {
        case flag
        case word
        case key
        case number(ClosedRange<Int64>)
        /// Milliseconds; `none` stands for ``OperationParameter/forever``.
        case duration(ClosedRange<Int64>)
        /// Keys and values in turn.
        case pairs
    }

    /// The milliseconds that never end, about 35 years.
    package static var forever: Int64 { 1 << 40 }

    package static var timeToLive: Self { Self("life", .duration(1...forever), option: "ttl", field: "ttl") }
    package static var owner: Self { Self("owner", .key) }

    package let kind: Kind
    /// The names in a query, after two dashes in a command, and in the arguments of a tab's call.
    package let query: StaticString
    package let option: StaticString
    package let field: StaticString

    package init(_ query: StaticString, _ kind: Kind, option: StaticString? = nil, field: StaticString? = nil) {
        (self.kind, self.query, self.option, self.field) = (kind, query, option ?? query, field ?? query)
    }

    /// The numbers that are allowed.
    package var range: ClosedRange<Int64> {
        switch kind {
        case .number(let range), .duration(let range): range
        case .flag, .word, .key, .pairs: 0...0
        }
    }
}

/// The arguments of one operation, in the encoding of a front end; each is `nil` if it was not given.
package protocol OperationArguments {
    associatedtype Failure: Error

    func has(_ parameter: OperationParameter) -> Bool
    func word(_ parameter: OperationParameter) throws(Failure) -> Bytes?
    func key(_ parameter: OperationParameter) throws(Failure) -> PeerKey?
    /// Fails outside the parameter's range.
    func number(_ parameter: OperationParameter) throws(Failure) -> Int64?
    func pairs(_ parameter: OperationParameter) throws(Failure) -> [Bytes]?
    static func invalid(_ reason: StaticString) -> Failure
}

extension OperationArguments {
    package func duration(_ parameter: OperationParameter) throws(Failure) -> Interval? {
        try number(parameter).map { .milliseconds($0) }
    }
}
