public import MeshCore
import MeshCryptography
package import MeshDHT

extension DistributedHashTable {
    /// The address of a value, which also determines who may write it.
    ///
    /// A string literal is a named key.
    public enum Key: Hashable, Sendable, ExpressibleByStringLiteral {
        /// A name of up to 1 KiB that any member may write.
        case named(Bytes)
        /// A name that only the node with this key may write.
        case owned(Bytes, by: PublicKey)
        /// The SHA-256 of a value, as 64 hexadecimal digits. The value can expire, but not change or be deleted.
        case immutable(String)

        public init(stringLiteral name: String) { self = .named(Bytes(name)) }

        /// Returns the immutable key under which a value can be stored.
        public static func hash(of value: Bytes) -> Key { .immutable(Hash256(hashing: value.storage).hexadecimalText) }

        package var address: DHT.Key {
            get throws(Failure) {
                switch self {
                case .named(let name): return .named(name)
                case .owned(let name, let owner): return .owned(name, by: PeerKey(owner))
                case .immutable(let text):
                    guard let hash = Hash256(hexadecimal: text) else {
                        throw .invalid("the key of an immutable value is its SHA-256, as 64 hexadecimal digits")
                    }
                    return .immutable(hash)
                }
            }
        }
    }

    /// A value, with the signed facts about it.
    public struct Entry: Hashable, Sendable {
        public let value: Bytes
        /// The version, which grows with every write and may skip numbers.
        public let sequence: UInt64
        /// The key that signed the value; `nil` if no node can have that key.
        public let origin: PublicKey?
        /// When the value expires, since 1970; `nil` if it does not.
        public let expires: Instant?

        package init?(_ record: DHT.Record) {
            guard let value = record.value else { return nil }
            self.value = value
            sequence = record.sequence
            origin = PublicKey(record.origin)
            expires = record.expires == .distantFuture ? nil : record.expires
        }
    }

    /// The acknowledgement of a write.
    public struct Receipt: Hashable, Sendable {
        /// The version that was written.
        public let sequence: UInt64
        /// The replicas that have it, or a concurrent write that replaces it, on disk.
        public let replicas: [NodeID]
    }

    /// An event of a watched key.
    public enum Change: Hashable, Sendable {
        /// The key has this value.
        case value(Entry)
        /// The key has no value: it never had one, or that was deleted or has expired.
        case absent
        /// The key cannot be read. The watch keeps trying, and reports the state again when it can.
        case interrupted(Failure)

        init?(_ output: DHT.Output, ofWatch id: UInt64) {
            switch output {
            case .changed(watch: id, let record): self = record.flatMap { Entry($0) }.map { .value($0) } ?? .absent
            case .interrupted(watch: id, let failure): self = .interrupted(Failure(failure))
            default: return nil
            }
        }
    }

    /// What a query has gathered; every member is in exactly one of the three parts.
    public struct QueryResult: Hashable, Sendable {
        /// The answer of each node that gave one.
        public let answers: [NodeID: Bytes]
        /// The nodes that have no handler for the topic, or whose handler declined.
        public let declined: [NodeID]
        /// The nodes that did not answer in time.
        public let silent: [NodeID]

        init(_ responses: [DHT.Response], silent: [NodeID]) {
            var answers: [NodeID: Bytes] = [:]
            for response in responses { answers[response.node] = response.value }
            self.answers = answers
            self.declined = responses.filter { $0.value == nil }.map(\.node)
            self.silent = silent
        }
    }
}
