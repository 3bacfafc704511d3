package import MeshCore
package import MeshServices

extension DHT {
    /// The operations on one key, as all front ends offer them.
    package enum Call: ServiceOperation {
        case get, put, delete

        package var word: StaticString {
            switch self {
            case .get: "get"
            case .put: "put"
            case .delete: "delete"
            }
        }

        package var parameters: [OperationParameter] {
            switch self {
            case .get: [.owner, .owned, .immutable, .stale, .timeout]
            case .put: [.owned, .timeToLive, .replicas, .sequence, .timeout]
            case .delete: [.owned, .sequence, .timeout]
            }
        }

        /// Returns the command for each number of a request.
        ///
        /// - Parameter value: What a put writes.
        package func command<Arguments: OperationArguments>(
            _ key: Key, _ value: Bytes?, _ arguments: Arguments, timeout: Interval
        ) throws(Arguments.Failure) -> (UInt64) -> Command {
            guard self != .get else {
                let isStale: Bool = arguments.has(.stale)
                return { isStale ? .getStale(id: $0, key, timeout: timeout) : .get(id: $0, key, timeout: timeout) }
            }
            var write: Write = Write(key, self == .put ? value : nil)
            let life: Int64? = try arguments.number(.timeToLive)
            write.timeToLive = life.flatMap { $0 < OperationParameter.forever ? .milliseconds($0) : nil }
            write.replicas = try arguments.number(.replicas).map { Int($0) }
            write.expectedSequence = try arguments.number(.sequence).map { UInt64($0) }
            return { [write] in .write(id: $0, write, timeout: timeout) }
        }
    }
}

extension OperationParameter {
    package static var owned: Self { Self("owned", .flag) }
    package static var immutable: Self { Self("immutable", .flag) }
    package static var stale: Self { Self("stale", .flag) }
    package static var replicas: Self { Self("replicas", .number(1...Int64(DHT.replicaLimit))) }
    package static var sequence: Self { Self("sequence", .number(0...Int64.max), option: "if-sequence") }
    package static var timeout: Self { Self("timeout", .duration(1...DHT.timeoutLimit.nanoseconds / 1_000_000)) }
}
