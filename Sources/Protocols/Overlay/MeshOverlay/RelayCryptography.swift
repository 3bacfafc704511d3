/// The cryptography of a node's ``Overlay/Session`` with one peer.
package protocol RelayCryptography: Sendable {
    associatedtype Cipher: RelayCipher

    /// The two identities, of 32 bytes each.
    var ownKey: [UInt8] { get }
    var peerKey: [UInt8] { get }

    /// Returns the node's signature, of 64 bytes.
    func sign(_ message: [UInt8]) -> [UInt8]
    func isSignedByPeer(_ message: [UInt8], signature: [UInt8]) -> Bool
    /// Generates a key pair for one handshake, whose public half has 32 bytes.
    mutating func makeKey() -> (secret: [UInt8], publicKey: [UInt8])?
    /// Derives the keys that both ends of a handshake share; `nil` if the peer's ephemeral key is unusable.
    func cipher(secret: [UInt8], other: [UInt8], salt: [UInt8], transcript: [UInt8], isInitiator: Bool) -> Cipher?
}

/// Encrypts datagrams under the keys of one handshake.
///
/// A datagram has a session id and a sequence number of 8 bytes each, big-endian, then its content and a tag of 16.
package protocol RelayCipher: Sendable {
    /// The session id of the peer's datagrams.
    var peerSessionID: UInt64 { get }

    func seal(_ content: [UInt8], number: UInt64) -> [UInt8]
    /// Returns the content of a datagram of at least 32 bytes; `nil` if it is not authentic.
    func open(_ datagram: [UInt8]) -> [UInt8]?
}
