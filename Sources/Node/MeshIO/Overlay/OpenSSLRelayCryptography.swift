import MeshOverlay

/// The cryptography of a real node's relay session: Ed25519, X25519, HKDF-SHA256, and the cipher of datagrams.
package struct OpenSSLRelayCryptography: RelayCryptography {
    /// Only the thread that owns the session uses its cipher.
    package struct Cipher: RelayCipher, @unchecked Sendable {
        fileprivate let keys: DatagramSession

        package var peerSessionID: UInt64 { keys.peerSessionID }
        package func seal(_ content: [UInt8], number: UInt64) -> [UInt8] { keys.seal(content, number: number) }
        package func open(_ datagram: [UInt8]) -> [UInt8]? { keys.decrypt(datagram, datagram.count) }
    }

    private let identity: Identity
    private let peer: PublicKey

    package init(_ identity: Identity, with peer: PublicKey) { (self.identity, self.peer) = (identity, peer) }

    package var ownKey: [UInt8] { identity.publicKey.bytes }
    package var peerKey: [UInt8] { peer.bytes }

    package func sign(_ message: [UInt8]) -> [UInt8] { identity.sign(message) }

    package func isSignedByPeer(_ message: [UInt8], signature: [UInt8]) -> Bool {
        peer.verifies(signature, of: message)
    }

    package func makeKey() -> (secret: [UInt8], publicKey: [UInt8])? {
        guard let secret = try? OpenSSLCryptography.random(count: 32) else { return nil }
        return X25519Key(secret: secret).map { (secret, $0.publicKey) }
    }

    package func cipher(
        secret: [UInt8], other: [UInt8], salt: [UInt8], transcript: [UInt8], isInitiator: Bool
    ) -> Cipher? {
        guard let shared = X25519Key(secret: secret)?.sharedSecret(with: other),
            let material = try? HKDF.derive(
                key: shared, salt: salt, info: transcript, count: DatagramSession.materialBytes)
        else { return nil }
        return Cipher(keys: DatagramSession(material: material, isInitiator: isInitiator))
    }
}
