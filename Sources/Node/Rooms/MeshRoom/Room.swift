package import MeshCore
package import MeshCryptography

/// A group of browser tabs and native nodes that are linked by WebRTC.
///
/// A room is named by an Ed25519 key, its issuer. Every peer holds a ``Pass`` that this key has signed, directly or
/// through invitations. ``Network`` makes the links, authenticates them, and delivers frames between any two peers.
package enum Room {
    /// The version of the link protocol; peers with different versions refuse each other.
    static var version: UInt8 { 1 }

    /// Encodes a value, without a frame.
    package static func encode<Value: WireCodable>(_ value: Value) -> Bytes {
        var writer = WireWriter()
        value.encode(into: &writer)
        return Bytes(writer.take())
    }

    /// Decodes exactly one value; `nil` for any other bytes.
    package static func decode<Value: WireCodable>(_ type: Value.Type, from bytes: Bytes) -> Value? {
        var reader = WireReader(bytes)
        guard let value = try? Value(from: &reader), reader.remaining == 0 else { return nil }
        return value
    }

    /// Returns the id of a key's holder, as native nodes derive it.
    package static func id(of key: PeerKey) -> NodeID { NodeID(key.id.word0) }
}

extension Random.Purpose {
    /// The number of an incarnation.
    static var roomIncarnation: Random.Purpose { Random.Purpose(0x5200) }
    /// The number of an attempt to connect.
    static var roomAttempt: Random.Purpose { Random.Purpose(0x5201) }
}
