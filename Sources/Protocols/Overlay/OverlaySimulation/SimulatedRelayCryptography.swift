import MeshCore
import MeshCryptography
import MeshOverlay

/// The cryptography of a simulated relay session, which fails where the real one would but protects nothing.
struct SimulatedRelayCryptography: RelayCryptography {
    struct Cipher: RelayCipher {
        /// The keys of the two directions, whose first 8 bytes are their session ids.
        let own: Bytes
        let peer: Bytes

        var peerSessionID: UInt64 { peer.slice.prefix(8).reduce(0) { $0 << 8 | UInt64($1) } }

        func seal(_ content: [UInt8], number: UInt64) -> [UInt8] {
            let count = (0..<8).map { UInt8(truncatingIfNeeded: number >> UInt64(56 - 8 * $0)) }
            let body = Array(own.slice.prefix(8)) + count + content.map { ~$0 }
            return body + Self.tag(of: body, key: own)
        }

        func open(_ datagram: [UInt8]) -> [UInt8]? {
            let body = Array(datagram.dropLast(16))
            return datagram.suffix(16) == Self.tag(of: body, key: peer) ? body.dropFirst(16).map { ~$0 } : nil
        }

        static func tag(of bytes: [UInt8], key: Bytes) -> ArraySlice<UInt8> {
            let anybody = SimulatedCryptography.key(of: NodeID(1))
            return SimulatedCryptography.signature(of: Bytes(bytes), context: key, by: anybody).slice.prefix(16)
        }
    }

    let own: PeerKey
    let peer: PeerKey
    /// The source of ephemeral keys, which differs for each session.
    var entropy: UInt64

    var ownKey: [UInt8] { own.bytes }
    var peerKey: [UInt8] { peer.bytes }

    func sign(_ message: [UInt8]) -> [UInt8] {
        SimulatedCryptography.signature(of: Bytes(message), context: "relay", by: own).storage
    }

    func isSignedByPeer(_ message: [UInt8], signature: [UInt8]) -> Bool {
        SimulatedCryptography.signature(of: Bytes(message), context: "relay", by: peer).storage == signature
    }

    mutating func makeKey() -> (secret: [UInt8], publicKey: [UInt8])? {
        entropy = Random.further(entropy, 1)
        var writer = WireWriter()
        for _ in 0..<4 { writer.fixed64(entropy) }
        return ([], writer.take())
    }

    func cipher(secret: [UInt8], other: [UInt8], salt: [UInt8], transcript: [UInt8], isInitiator: Bool) -> Cipher? {
        let first = Bytes(Array(Cipher.tag(of: transcript, key: "initiator")))
        let second = Bytes(Array(Cipher.tag(of: transcript, key: "responder")))
        return isInitiator ? Cipher(own: first, peer: second) : Cipher(own: second, peer: first)
    }
}
