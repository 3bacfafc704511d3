import COpenSSL
import MeshCore
import MeshCryptography

/// Encrypts datagrams between two linked nodes, and accepts each at most once.
///
/// The keys are exported from the nodes' TLS session, so they are secret and fresh for every link. A datagram consists
/// of the session id (8 bytes), a sequence number (8 bytes, big-endian), the content encrypted with ChaCha20-Poly1305,
/// and a 16-byte authentication tag. The sequence number forms the nonce, and never repeats under one key.
///
/// Source: RFC 8446, section 7.5; RFC 8439.
@safe package final class DatagramSession {
    /// The bytes that the header and the tag add to the content.
    package static let overhead = 32
    /// The session ids that begin this node's datagrams, and the peer's.
    private let ownSessionID: [UInt8]
    package let peerSessionID: UInt64
    private let sealing: OpaquePointer
    private let opening: OpaquePointer
    private let sealingNonce: [UInt8]
    private let openingNonce: [UInt8]
    private var sentCount: UInt64 = 0
    private var window = ReplayWindow()

    /// The reason for rejecting a datagram.
    package enum Failure: Error {
        /// It was received before, or is older than the replay window.
        case replayed
        /// It does not come from the peer, or was modified in transit.
        case forged
    }

    /// The size of a session's key material: a key, a nonce and a session id for each direction.
    package static let materialBytes = 2 * (32 + 12 + 8)

    package init(material: [UInt8], isInitiator: Bool) {
        let first = Array(material[..<52])
        let second = Array(material[52..<104])
        let (own, peer) = isInitiator ? (first, second) : (second, first)
        guard let sealing = unsafe EVP_CIPHER_CTX_new(), let opening = unsafe EVP_CIPHER_CTX_new() else {
            fatalError("OpenSSL has no memory for a cipher")
        }
        let isReady =
            unsafe EVP_EncryptInit_ex(sealing, EVP_chacha20_poly1305(), nil, Array(own[..<32]), nil) == 1
            && EVP_DecryptInit_ex(opening, EVP_chacha20_poly1305(), nil, Array(peer[..<32]), nil) == 1
        invariant(isReady, "OpenSSL has ChaCha20-Poly1305")
        unsafe self.sealing = sealing
        unsafe self.opening = opening
        sealingNonce = Array(own[32..<44])
        openingNonce = Array(peer[32..<44])
        ownSessionID = Array(own[44...])
        peerSessionID = Self.number(in: peer, at: 44)
    }

    deinit {
        unsafe EVP_CIPHER_CTX_free(sealing)
        unsafe EVP_CIPHER_CTX_free(opening)
    }

    /// The session id at the start of a datagram; `nil` if the datagram is too short.
    package static func sessionID(of datagram: [UInt8], _ count: Int) -> UInt64? {
        count >= overhead ? number(in: datagram, at: 0) : nil
    }

    private static func number(in bytes: [UInt8], at offset: Int) -> UInt64 {
        bytes[offset..<offset + 8].reduce(0) { $0 << 8 | UInt64($1) }
    }

    package func seal(_ content: [UInt8]) -> [UInt8] {
        sentCount += 1
        return seal(content, number: sentCount)
    }

    /// Encrypts a datagram with a sequence number that the caller must never repeat.
    func seal(_ content: [UInt8], number: UInt64) -> [UInt8] {
        var datagram = ownSessionID
        datagram.reserveCapacity(content.count + Self.overhead)
        for shift in stride(from: 56, through: 0, by: -8) {
            datagram.append(UInt8(truncatingIfNeeded: number >> UInt64(shift)))
        }
        let header = datagram
        // Unoptimised builds append any other sequence byte by byte, which takes too long for a relayed frame.
        datagram += [UInt8](repeating: 0, count: content.count + 16)
        let nonce = Self.nonce(sealingNonce, number)
        let isSealed = unsafe datagram.withUnsafeMutableBytes { bytes in
            let body = unsafe bytes.baseAddress?.advanced(by: 16).assumingMemoryBound(to: UInt8.self)
            let tag = unsafe bytes.baseAddress?.advanced(by: 16 + content.count)
            var count: Int32 = 0
            return unsafe EVP_EncryptInit_ex(sealing, nil, nil, nil, nonce) == 1
                && EVP_EncryptUpdate(sealing, nil, &count, header, 16) == 1
                && EVP_EncryptUpdate(sealing, body, &count, content, Int32(content.count)) == 1
                && EVP_EncryptFinal_ex(sealing, body, &count) == 1
                && EVP_CIPHER_CTX_ctrl(sealing, EVP_CTRL_AEAD_GET_TAG, 16, tag) == 1
        }
        invariant(isSealed, "a cipher that is set up seals anything")
        return datagram
    }

    /// Decrypts a datagram of `count` bytes, at least ``overhead``.
    package func open(_ datagram: [UInt8], _ count: Int) throws(Failure) -> [UInt8] {
        let number = Self.number(in: datagram, at: 8)
        guard window.isFresh(number) else { throw .replayed }
        guard let content = decrypt(datagram, count) else { throw .forged }
        // Only authentic datagrams may move the window.
        window.accept(number)
        return content
    }

    /// Decrypts a datagram without checking that it is new; `nil` if it is not authentic.
    func decrypt(_ datagram: [UInt8], _ count: Int) -> [UInt8]? {
        var content = [UInt8](repeating: 0, count: count - Self.overhead)
        let nonce = Self.nonce(openingNonce, Self.number(in: datagram, at: 8))
        let isAuthentic = unsafe datagram.withUnsafeBytes { bytes in
            let header = unsafe bytes.baseAddress?.assumingMemoryBound(to: UInt8.self)
            let body = unsafe header?.advanced(by: 16)
            let tag = unsafe UnsafeMutableRawPointer(mutating: bytes.baseAddress?.advanced(by: count - 16))
            var written: Int32 = 0
            return unsafe EVP_DecryptInit_ex(opening, nil, nil, nil, nonce) == 1
                && EVP_DecryptUpdate(opening, nil, &written, header, 16) == 1
                && EVP_DecryptUpdate(opening, &content, &written, body, Int32(content.count)) == 1
                && EVP_CIPHER_CTX_ctrl(opening, EVP_CTRL_AEAD_SET_TAG, 16, tag) == 1
                && EVP_DecryptFinal_ex(opening, nil, &written) == 1
        }
        return isAuthentic ? content : nil
    }

    private static func nonce(_ base: [UInt8], _ number: UInt64) -> [UInt8] {
        var nonce = base
        for index in 0..<8 { nonce[4 + index] ^= UInt8(truncatingIfNeeded: number >> UInt64(56 - index * 8)) }
        return nonce
    }
}
