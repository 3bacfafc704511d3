import MeshCore

/// A node's announcement on the local network: its key, and the port on which it listens.
///
/// Beacons can be forged, so they only provide addresses; TLS authenticates the node.
package struct Beacon: Hashable, Sendable {
    /// The name of the mesh, so that several can share a network.
    package var mesh: String
    /// The node's key.
    package var key: PublicKey
    /// The port of the node's listener; the host is the datagram's source address.
    package var port: UInt16
    /// Whether the node is about to leave.
    package var isLeaving = false

    /// The maximum length of a mesh name, in bytes.
    package static let nameLimit = 64
    private static let magic: [UInt8] = Array("mesh".utf8) + [1]

    package init(mesh: String, key: PublicKey, port: UInt16) {
        self.mesh = mesh
        self.key = key
        self.port = port
    }

    /// The beacon as a datagram.
    package var bytes: [UInt8] {
        var writer = WireWriter()
        for byte in Self.magic { writer.byte(byte) }
        writer.bytes(Bytes(mesh))
        writer.bytes(Bytes(key.bytes))
        writer.number(UInt64(port))
        writer.flag(isLeaving)
        return writer.bytes
    }

    /// Parses a datagram, ignoring fields that later versions add; `nil` if it is not a beacon.
    package init?(_ bytes: [UInt8]) {
        guard bytes.starts(with: Self.magic) else { return nil }
        var reader = WireReader(Bytes(bytes, in: Self.magic.count..<bytes.count))
        guard let name = try? reader.bytes(limit: Self.nameLimit),
            let raw = try? reader.bytes(limit: PublicKey.byteCount), let key = PublicKey(raw.storage),
            let number = try? reader.number(), let port = UInt16(exactly: number), port > 0,
            let isLeaving = try? reader.flag()
        else { return nil }
        self.init(mesh: name.description, key: key, port: port)
        self.isLeaving = isLeaving
    }
}
