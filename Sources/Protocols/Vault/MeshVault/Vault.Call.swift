package import MeshCore
import MeshCryptography
package import MeshServices

extension Vault {
    /// The operations on one object, as all front ends offer them.
    package enum Call: ServiceOperation {
        case get, put, delete, grant, revoke

        package var word: StaticString {
            switch self {
            case .get: "get"
            case .put: "put"
            case .delete: "delete"
            case .grant: "grant"
            case .revoke: "revoke"
            }
        }

        package var parameters: [OperationParameter] {
            switch self {
            case .get: [.owner]
            case .put: [.owner, .space, .force, .timeToLive, .metadata]
            case .delete: [.owner, .force]
            case .grant: [.role, .force]
            case .revoke: [.force]
            }
        }

        /// The key whose access changes, which is required; `nil` if the operation has none.
        package var subject: OperationParameter? {
            self == .grant || self == .revoke ? OperationParameter(word, .key, field: "key") : nil
        }

        /// - Parameter value: What a put writes.
        package func request<Arguments: OperationArguments>(_ name: Bytes, _ value: Bytes, _ arguments: Arguments)
            throws(Arguments.Failure) -> Request
        {
            var request: Request = Request(.get, name, owner: try arguments.key(.owner))
            request.isForced = arguments.has(.force)
            switch self {
            case .get: break
            case .delete: request.kind = .delete
            case .put:
                (request.kind, request.value, request.space) = (.put, value, try Space(in: arguments))
                request.update(
                    timeToLive: try arguments.duration(.timeToLive), metadata: try arguments.pairs(.metadata))
            case .grant, .revoke:
                guard let subject, let key = try arguments.key(subject) else {
                    throw Arguments.invalid("a key is missing")
                }
                (request.kind, request.grant) = (
                    self == .grant ? .grant : .revoke, Grant(key: key, role: try Role(in: arguments))
                )
            }
            return request
        }
    }
}

extension OperationParameter {
    package static var space: Self { Self("space", .word) }
    package static var role: Self { Self("role", .word) }
    package static var force: Self { Self("force", .flag) }
    package static var metadata: Self { Self("metadata", .pairs, option: "meta") }
}

extension Vault.Space {
    fileprivate init<Arguments: OperationArguments>(in arguments: Arguments) throws(Arguments.Failure) {
        switch try arguments.word(.space) ?? "private" {
        case "private", "shared": self = .private
        case "public": self = .public
        case "frozen": self = .frozen
        case _: throw Arguments.invalid("the space must be private, shared, public or frozen")
        }
    }
}

extension Vault.Role {
    fileprivate init<Arguments: OperationArguments>(in arguments: Arguments) throws(Arguments.Failure) {
        switch try arguments.word(.role) ?? "reader" {
        case "reader": self = .reader
        case "writer": self = .writer
        case _: throw Arguments.invalid("the role must be reader or writer")
        }
    }
}
