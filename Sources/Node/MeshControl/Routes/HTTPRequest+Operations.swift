import MeshCore
import MeshCryptography
import MeshHTTP
import MeshServices
import MeshRuntime

extension ServiceOperation {
    /// The optional parameters of its route.
    var routeOptions: [String] { parameters.map(\.routeOption) }
}

extension OperationParameter {
    var routeOption: String { if case .flag = kind { "\(query)" } else { "\(query)=" } }
}

extension HTTPRequest {
    /// The query as the arguments of an operation.
    struct Arguments: OperationArguments {
        typealias Failure = RequestError

        let request: HTTPRequest

        func has(_ parameter: OperationParameter) -> Bool { request.has("\(parameter.query)") }

        func word(_ parameter: OperationParameter) -> Bytes? { request.value("\(parameter.query)").map { Bytes($0) } }

        func key(_ parameter: OperationParameter) throws(RequestError) -> PeerKey? {
            try request.publicKey("\(parameter.query)").map { PeerKey($0) }
        }

        func number(_ parameter: OperationParameter) throws(RequestError) -> Int64? {
            let range: ClosedRange<Int64> = parameter.range
            if range.upperBound == OperationParameter.forever, word(parameter) == "none" { return range.upperBound }
            return try request.number("\(parameter.query)", in: Int(range.lowerBound)...Int(range.upperBound))
                .map { Int64($0) }
        }

        func pairs(_ parameter: OperationParameter) throws(RequestError) -> [Bytes]? {
            try request.texts("\(parameter.query)").map { VaultStore.Info.pairs(of: $0) }
        }

        static func invalid(_ reason: StaticString) -> RequestError { RequestError("\(reason)") }
    }

    var arguments: Arguments { Arguments(request: self) }

    func publicKey(_ name: String) throws(RequestError) -> PublicKey? { has(name) ? try requiredKey(name) : nil }

    func requiredKey(_ name: String) throws(RequestError) -> PublicKey {
        guard let contact = try? Contact(text(name) ?? "") else {
            throw RequestError("\(name) must be a whole public key, as \"mesh keys\" prints it")
        }
        return contact.key
    }

    /// The JSON object of texts in a parameter.
    func texts(_ name: String) throws(RequestError) -> [String: String]? {
        guard let text = value(name) else { return nil }
        guard case .object(let members)? = try? JSON(parsing: text), members.allSatisfy({ $0.1.string != nil }) else {
            throw RequestError(#"the \#(name) must be given as JSON of the form {"KEY":"VALUE", ...}"#)
        }
        let texts: [String: String] = Dictionary(members.map { ($0.0, $0.1.string ?? "") }) { $1 }
        guard texts.count == members.count else { throw RequestError("the \(name) names a key twice") }
        return texts
    }
}
