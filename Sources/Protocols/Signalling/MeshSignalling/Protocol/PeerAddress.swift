package import MeshCore
package import MeshCryptography

/// The name of a peer at a hub: 160 bits, written as 40 hexadecimal digits.
///
/// A Mesh peer's address is the start of its key's hash. A PeerPigeon client chooses its own.
package struct PeerAddress: Hashable, Comparable, Traceable, FieldListable, WireCodable {
    /// The address, padded with zeros, as a position in the XOR metric.
    package let id: Hash256

    /// Takes the first 160 bits of an id.
    package init(truncating id: Hash256) { self.id = Hash256(id.word0, id.word1, id.word2 & ~0xffff_ffff, 0) }

    package init(_ key: PeerKey) { self.init(truncating: key.id) }

    /// Parses 40 hexadecimal digits; `nil` for any other text.
    package init?(hexadecimal text: Bytes) {
        guard text.count == 40, let bytes = Bytes(hexadecimal: text),
            let id = Hash256(bytes: bytes.storage + [UInt8](repeating: 0, count: 12))
        else { return nil }
        self.id = id
    }

    /// The 40 digits, in lower case.
    package var text: Bytes { Bytes(id.bytes, in: 0..<20).hexadecimalText }

    package static func < (left: PeerAddress, right: PeerAddress) -> Bool { left.id < right.id }

    package func list<Sink: FieldSink>(into sink: inout Sink) { id.list(into: &sink) }

    package init(from reader: inout WireReader) throws(WireError) { self.init(truncating: try Hash256(from: &reader)) }

    /// The first eight digits.
    package var description: String { id.description }
}
