package import MeshCore

extension LinkFrame {
    /// A member's announcement that a third node is trusted or revoked.
    package enum TrustUpdate: Hashable, Sendable {
        /// The node is trusted, and may be found at this address.
        case trusted(Contact)
        case revoked(PublicKey)
        /// The node has joined with a token for one use; sent only to peers that keep those.
        case usedToken(PublicKey, serial: UInt64, expiry: UInt64)

        var key: PublicKey {
            switch self {
            case .trusted(let contact): contact.key
            case .revoked(let key), .usedToken(let key, _, _): key
            }
        }

        /// The maximum number of updates in one frame.
        package static let countLimit = 64
    }
}

extension LinkFrame.TrustUpdate: WireCodable {
    package func encode(into writer: inout WireWriter) {
        switch self {
        case .trusted(let contact):
            writer.byte(0)
            writer.bytes(Bytes(contact.key.bytes))
            // An address with a zone index is valid only on this machine.
            let address = contact.address.flatMap { $0.host.contains("%") ? nil : $0 }
            writer.bytes(Bytes(address?.host ?? ""))
            writer.number(UInt64(address?.port ?? 0))
        case .revoked(let key):
            writer.byte(1)
            writer.bytes(Bytes(key.bytes))
        case .usedToken(let key, let serial, let expiry):
            writer.byte(2)
            writer.bytes(Bytes(key.bytes))
            writer.number(serial)
            writer.number(expiry)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        let tag = try reader.byte()
        let bytes = try reader.bytes(limit: PublicKey.byteCount)
        guard let key = PublicKey(bytes.storage) else { throw .invalid("a key of another length") }
        switch tag {
        case 0:
            let (host, port) = try LinkFrame.readAddress(from: &reader)
            let address = host.isEmpty ? nil : port.map { Address(host: host, port: $0) }
            self = .trusted(Contact(key: key, address: address))
        case 1: self = .revoked(key)
        case 2: self = .usedToken(key, serial: try reader.number(), expiry: try reader.number())
        default: throw .unknownTag(UInt64(tag))
        }
    }
}

extension LinkFrame {
    /// Reads a host, which may be empty, and an optional port.
    package static func readAddress(from reader: inout WireReader) throws(WireError) -> (host: String, port: UInt16?) {
        let host = try reader.bytes(limit: Address.hostLimit)
        let port = try readPort(from: &reader)
        // Allow only the characters of host names and addresses, so that a peer cannot inject other text.
        let isHost = host.slice.allSatisfy { byte in
            byte >= 48 && byte <= 58 || byte | 32 >= 97 && byte | 32 <= 122 || [37, 45, 46, 95].contains(byte)
        }
        guard isHost else { throw .invalid("a host of other characters") }
        return (host: host.description, port: port)
    }

    package static func readPort(from reader: inout WireReader) throws(WireError) -> UInt16? {
        let port = try reader.number()
        guard port <= 65_535 else { throw .tooLong(port) }
        return port == 0 ? nil : UInt16(port)
    }

    package static func trustUpdates(_ bytes: [UInt8]) throws(WireError) -> [TrustUpdate] {
        var reader = WireReader(bytes)
        let count = try reader.count(each: PublicKey.byteCount + 2, limit: TrustUpdate.countLimit)
        var updates: [TrustUpdate] = []
        for _ in 0..<count { updates.append(try TrustUpdate(from: &reader)) }
        try reader.finish()
        return updates
    }
}
