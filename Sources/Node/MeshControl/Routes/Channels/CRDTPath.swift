package import MeshCore
import MeshRuntime

/// Names one CRDT of a stream, and optionally an operation on it: `[map KEY]... TYPE [OPERATION]`.
///
/// The same words are the segments of a URL and the operands of `mesh channel`.
package struct CRDTPath: Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        case log, register, counter, set, list, text, map

        var operations: [Operation] {
            switch self {
            case .log: [.append]
            case .register: [.write, .clear]
            case .counter: [.add, .subtract, .reset]
            case .set, .list: [.insert, .remove]
            case .text: [.insert, .remove, .replace]
            case .map: [.remove]
            }
        }

        /// Whether the elements have indices.
        var isSequence: Bool { self == .list || self == .text }
    }

    package enum Operation: String, Sendable {
        case append, write, clear, add, subtract, reset, insert, remove, replace
    }

    package struct ParseError: Error, CustomStringConvertible {
        package let description: String
    }

    /// The maximum nesting depth of maps.
    private static let depthLimit: Int = 8

    /// The keys of the enclosing maps, outermost first.
    package var keys: [Bytes] = []
    package var kind: Kind = .log

    /// Creates the path of the stream's log.
    package init() {}

    /// Removes the path from the front of some words.
    ///
    /// - Parameter trailingCount: The maximum number of words after a path that ends in `map`.
    package init(taking words: inout ArraySlice<Bytes>, trailingCount: Int) throws(ParseError) {
        while words.first == "map", words.count > 1 + trailingCount {
            keys.append(words[words.startIndex + 1])
            words.removeFirst(2)
        }
        guard keys.count <= Self.depthLimit else {
            throw ParseError(description: "\(Channel.RefusalReason.tooDeep)")
        }
        let word = words.popFirst()
        guard let kind = word.flatMap({ Kind(rawValue: $0.description) }) else {
            let problem = word.map { "\"\($0)\" is not a type" } ?? "a type is missing"
            throw ParseError(description: "\(problem); use \(Self.choice(Kind.allCases.map(\.rawValue)))")
        }
        self.kind = kind
    }

    /// Parses the name of an operation on this type.
    package func operation(_ word: Bytes?) throws(ParseError) -> Operation {
        if let found = kind.operations.first(where: { $0.rawValue == word?.description }) { return found }
        let problem = word.map { "a \(kind) has no operation \"\($0)\"" } ?? "the operation on the \(kind) is missing"
        throw ParseError(description: "\(problem); use \(Self.choice(kind.operations.map(\.rawValue)))")
    }

    /// Whether an operation on this type needs a value.
    package func takesValue(_ operation: Operation) -> Bool {
        operation != .clear && operation != .reset && !(operation == .remove && kind.isSequence)
    }

    private static func choice(_ words: [String]) -> String {
        words.count == 1 ? words[0] : "\(words.dropLast().joined(separator: ", ")) or \(words[words.count - 1])"
    }
}

extension Bytes {
    /// Parses pairs of hexadecimal digits.
    package init?(hexadecimalDigits text: some StringProtocol) {
        let digits = text.utf8.compactMap { Character(Unicode.Scalar($0)).hexDigitValue }
        guard digits.count == text.utf8.count, digits.count.isMultiple(of: 2) else { return nil }
        self.init(stride(from: 0, to: digits.count, by: 2).map { UInt8(digits[$0] << 4 | digits[$0 + 1]) })
    }
}
