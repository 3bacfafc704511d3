package import MeshCore
package import MeshCryptography

extension DHT {
    /// The address of a record, which also determines who may write it.
    package struct Key: Hashable, FieldListable, WireCodable, CustomStringConvertible {
        /// Who may write under a key.
        package enum Kind: UInt8, Tagged {
            /// Any member.
            case named
            /// Only the owner.
            case owned
            /// Anybody, but only the value whose SHA-256 is the name.
            case immutable
        }

        package let kind: Kind
        package let name: Bytes
        package let owner: PeerKey?

        private init(_ kind: Kind, _ name: Bytes, _ owner: PeerKey?) {
            self.kind = kind
            self.name = name
            self.owner = owner
        }

        package static func named(_ name: Bytes) -> Key { Key(.named, name, nil) }

        package static func owned(_ name: Bytes, by owner: PeerKey) -> Key { Key(.owned, name, owner) }

        package static func immutable(_ hash: Hash256) -> Key { Key(.immutable, Bytes(hash.bytes), nil) }

        /// Returns the immutable key of a value.
        package static func hash(of value: Bytes) -> Key { .immutable(Hash256(hashing: value.storage)) }

        /// The position of the key among the node ids; keys of different kinds never share one.
        package var location: Hash256 {
            var writer = WireWriter()
            list(into: &writer)
            return Hash256(hashing: writer.take())
        }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            sink.fields(kind, name)
            if let owner { sink.field(owner) }
        }

        package init(from reader: inout WireReader) throws(WireError) {
            kind = try Kind(from: &reader)
            name = try reader.bytes(limit: DHT.nameByteLimit)
            owner = kind == .owned ? try PeerKey(from: &reader) : nil
        }

        package var description: String {
            if kind == .immutable, let hash = Hash256(bytes: name.storage) { return "#\(hash.description)" }
            return owner.map { "\($0.description)/\(name.description)" } ?? name.description
        }
    }
}
