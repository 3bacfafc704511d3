import MeshCore
import MeshCryptography
import MeshServices

extension Tab {
    /// The arguments of a page's call.
    struct CallArguments: OperationArguments {
        let fields: CBOR

        func has(_ parameter: OperationParameter) -> Bool { fields[parameter.field] != .null }

        func word(_ parameter: OperationParameter) throws(Failure) -> Bytes? {
            try fields[parameter.field].optionalString()
        }

        func key(_ parameter: OperationParameter) throws(Failure) -> PeerKey? {
            try fields[parameter.field].optionalKey()
        }

        func number(_ parameter: OperationParameter) throws(Failure) -> Int64? {
            guard has(parameter) else { return nil }
            return min(
                max(try fields[parameter.field].integer(), parameter.range.lowerBound), parameter.range.upperBound)
        }

        func pairs(_ parameter: OperationParameter) throws(Failure) -> [Bytes]? {
            has(parameter) ? try fields[parameter.field].strings() : nil
        }

        static func invalid(_ reason: StaticString) -> Failure { Failure("bad-argument", reason) }
    }
}

extension ServiceOperation {
    /// Finds the operation after the dot in a call's method.
    init(method: Bytes) throws(Tab.Failure) {
        let word: Bytes = Bytes(Array(method.slice.drop { $0 != UInt8(ascii: ".") }.dropFirst()))
        guard let operation = Self.allCases.first(where: { word.equals($0.word) }) else { throw .unknownMethod }
        self = operation
    }
}
