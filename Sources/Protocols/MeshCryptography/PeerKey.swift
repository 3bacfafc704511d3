public import MeshCore

/// A node's whole Ed25519 public key, with the 256-bit id that derives from it.
///
/// The same key verifies the node's signatures and receives what is sealed for it: the provider maps it to an X25519
/// key, so a node can seal for a peer that it has never met. Keys are ordered by id.
@usableFromInline
package struct PeerKey: Hashable, Comparable, Traceable, FieldListable, WireCodable {
    /// The SHA-256 of the key.
    @usableFromInline package let id: Hash256
    /// The key's bytes as a number.
    @usableFromInline let value: Hash256

    /// The size in bytes.
    package static var byteCount: Int { 32 }

    /// Returns `nil` unless there are 32 bytes.
    package init?(bytes: [UInt8]) {
        guard let value = Hash256(bytes: bytes) else { return nil }
        self.init(value)
    }

    init(_ value: Hash256) {
        self.value = value
        self.id = Hash256(hashing: value.bytes)
    }

    /// The key as RFC 8032 encodes it.
    package var bytes: [UInt8] { value.bytes }

    @inlinable
    package static func == (left: PeerKey, right: PeerKey) -> Bool { left.id == right.id }

    @inlinable
    package static func < (left: PeerKey, right: PeerKey) -> Bool { left.id < right.id }

    @inlinable
    package func list<Sink: FieldSink>(into sink: inout Sink) { value.list(into: &sink) }

    /// Reads the key and computes its id, so that a peer cannot choose an id.
    @usableFromInline
    package init(from reader: inout WireReader) throws(WireError) { self.init(try Hash256(from: &reader)) }

    /// The start of the id.
    @usableFromInline package var description: String { id.description }
}

/// A node's short name on links, together with its key; only the key authorises anything.
@usableFromInline
package struct KeyedNode: Hashable, Traceable, FieldListable, WireCodable {
    /// The address to which messages are sent.
    @usableFromInline package let node: NodeID
    /// The node's public key.
    @usableFromInline package let key: PeerKey

    package init(_ node: NodeID, key: PeerKey) {
        self.node = node
        self.key = key
    }

    /// The node's position in the XOR metric.
    @inlinable
    package var id: Hash256 { key.id }

    @inlinable
    package func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(node, key) }

    @usableFromInline
    package init(from reader: inout WireReader) throws(WireError) {
        self.init(try reader.node(), key: try PeerKey(from: &reader))
    }

    @usableFromInline package var description: String { node.description }
}
