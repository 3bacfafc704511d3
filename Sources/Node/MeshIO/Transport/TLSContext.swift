import COpenSSL
import Glibc
import MeshCore

/// The configuration shared by a node's TLS sessions: its certificate and the few allowed algorithms.
///
/// Only TLS 1.3 with mutual authentication is allowed. Only the key in a certificate matters: the peer proves that it
/// owns the key by signing the handshake, so names, dates and issuers are ignored. Sessions are never resumed, because
/// resumption would skip that proof.
@safe package final class TLSContext: @unchecked Sendable {
    fileprivate let context: OpaquePointer

    /// - Throws: ``TransportError/system(doing:number:)`` if OpenSSL lacks an algorithm or may not use it.
    package init(_ identity: Identity) throws(TransportError) {
        ERR_clear_error()
        guard let context = unsafe SSL_CTX_new(TLS_method()) else { throw Self.unsupportedError }
        unsafe self.context = context
        let certificate = unsafe Self.certificate(of: identity)
        defer { unsafe X509_free(certificate) }
        // Function-like macros are not imported; these are their expansions.
        let isReady =
            unsafe SSL_CTX_ctrl(context, SSL_CTRL_SET_MIN_PROTO_VERSION, Int(TLS1_3_VERSION), nil) == 1
            && SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256") == 1
            && Self.set(SSL_CTRL_SET_GROUPS_LIST, "X25519", in: context)
            && Self.set(SSL_CTRL_SET_SIGALGS_LIST, "ed25519", in: context)
            && Self.set(SSL_CTRL_SET_CLIENT_SIGALGS_LIST, "ed25519", in: context)
            && SSL_CTX_use_certificate(context, certificate) == 1
            && SSL_CTX_use_PrivateKey(context, identity.key.pointer) == 1
            && SSL_CTX_set_num_tickets(context, 0) == 1
        guard isReady else { throw Self.unsupportedError }
        _ = unsafe SSL_CTX_ctrl(context, SSL_CTRL_SET_SESS_CACHE_MODE, 0, nil)
        // A certificate with an Ed25519 key has less than 300 bytes.
        _ = unsafe SSL_CTX_ctrl(context, SSL_CTRL_SET_MAX_CERT_LIST, 2_048, nil)
        let modes = SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS
        _ = unsafe SSL_CTX_ctrl(context, SSL_CTRL_MODE, Int(modes), nil)
        unsafe SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nil)
        unsafe SSL_CTX_set_cert_verify_callback(context, { _, _ in 1 }, nil)
    }

    deinit { unsafe SSL_CTX_free(context) }

    private static var unsupportedError: TransportError {
        .system(
            doing: "OpenSSL offers no TLS 1.3 with Ed25519 and X25519 (\(PrivateKey.lastErrorReason))", number: ENOTSUP)
    }

    private static func set(_ option: Int32, _ list: String, in context: OpaquePointer) -> Bool {
        unsafe list.withCString { text in
            unsafe SSL_CTX_ctrl(context, option, 0, UnsafeMutableRawPointer(mutating: text)) == 1
        }
    }

    /// A self-signed certificate with no information except the key; `nil` if OpenSSL refuses to sign it.
    private static func certificate(of identity: Identity) -> OpaquePointer? {
        let certificate = unsafe X509_new()
        let isMade =
            unsafe X509_set_version(certificate, 2) == 1
            && ASN1_INTEGER_set(X509_get_serialNumber(certificate), 1) == 1
            && ASN1_TIME_set_string_X509(X509_getm_notBefore(certificate), "700101000000Z") == 1
            && ASN1_TIME_set_string_X509(X509_getm_notAfter(certificate), "99991231235959Z") == 1
            && X509_set_pubkey(certificate, identity.key.pointer) == 1
            && X509_sign(certificate, identity.key.pointer, nil) > 0
        guard isMade else {
            unsafe X509_free(certificate)
            return nil
        }
        return unsafe certificate
    }
}

/// A TLS 1.3 session that consumes and produces bytes, without a socket.
///
/// Received bytes are written into the buffer of ``receive(_:)``, and bytes to send are read from the buffer of
/// ``withOutput(_:)``, without intermediate copies. Each buffer holds at most 64 KiB, whatever the peer does.
@safe package final class TLSSession {
    private let session: OpaquePointer
    /// The network's end of the BIO pair.
    private let networkBIO: OpaquePointer
    package private(set) var isEstablished = false
    /// Whether a fatal error has ended the session: OpenSSL forbids further calls for it.
    private var hasFailed = false
    /// Whether reading is blocked until the pending output is sent, because the session must first reply to its peer.
    package private(set) var isReadBlocked = false
    /// The number of records in both directions since the last key update, and its limit.
    private var recordCount = 0
    private let recordLimit: Int
    /// The number of key updates that this side has requested.
    package private(set) var keyUpdateCount = 0

    /// The maximum number of records under one key, 4,194,304; AES-GCM is safe up to about 24 million.
    ///
    /// Source: RFC 8446, section 5.5.
    package static let defaultRecordLimit = 1 << 22

    /// The result of a handshake step, a read or a write.
    package enum Progress: Equatable {
        case done
        /// Bytes must arrive, or be sent, first.
        case waiting
        case closed
        /// The peer violated the protocol.
        case failed(String)
    }

    package init(_ context: TLSContext, isClient: Bool, recordLimit: Int = defaultRecordLimit) {
        self.recordLimit = recordLimit
        var internalBIO: OpaquePointer?
        var networkBIO: OpaquePointer?
        let space = 64 << 10
        guard let session = unsafe SSL_new(context.context),
            unsafe BIO_new_bio_pair(&internalBIO, space, &networkBIO, space) == 1,
            let end = unsafe networkBIO
        else { fatalError("OpenSSL has no memory for a session") }
        unsafe self.session = session
        unsafe self.networkBIO = end
        unsafe SSL_set_bio(session, internalBIO, internalBIO)
        if isClient { unsafe SSL_set_connect_state(session) } else { unsafe SSL_set_accept_state(session) }
    }

    deinit {
        unsafe SSL_free(session)
        unsafe BIO_free(networkBIO)
    }

    /// Calls `body` with the buffer for received bytes; `body` returns the number of bytes it wrote, or a negative
    /// number.
    ///
    /// - Returns: The result of `body`; 0 while the buffer is full.
    package func receive(_ body: (UnsafeMutableRawPointer, Int) -> Int) -> Int {
        var start: UnsafeMutablePointer<CChar>?
        let space = unsafe BIO_nwrite0(networkBIO, &start)
        guard space > 0, let start = unsafe start else { return 0 }
        let count = unsafe body(UnsafeMutableRawPointer(start), Int(space))
        if count > 0 {
            var taken: UnsafeMutablePointer<CChar>?
            _ = unsafe BIO_nwrite(networkBIO, &taken, Int32(count))
        }
        return count
    }

    /// Calls `body` with the bytes to send; `body` returns the number of bytes it sent, or a negative number.
    ///
    /// - Returns: The result of `body`; `nil` if there is nothing to send.
    package func withOutput(_ body: (UnsafeRawPointer, Int) -> Int) -> Int? {
        var start: UnsafeMutablePointer<CChar>?
        let available = unsafe BIO_nread0(networkBIO, &start)
        guard available > 0, let start = unsafe start else { return nil }
        let count = unsafe body(UnsafeRawPointer(start), Int(available))
        if count > 0 {
            var taken: UnsafeMutablePointer<CChar>?
            #if MUTANTS
            if RuntimeMutant.shortSendForgotten.isEnabled {
                _ = unsafe BIO_nread(networkBIO, &taken, available)
                return count
            }
            #endif
            _ = unsafe BIO_nread(networkBIO, &taken, Int32(count))
        }
        return count
    }

    /// Whether there are bytes to send, which may be the session's own replies.
    package var hasOutput: Bool { unsafe BIO_ctrl_pending(networkBIO) > 0 }

    package func handshake() -> Progress {
        guard !hasFailed else { return .closed }
        ERR_clear_error()
        let result = unsafe SSL_do_handshake(session)
        if result == 1 {
            isEstablished = true
            return .done
        }
        return progress(after: result)
    }

    /// Whether any received bytes are unread; asking costs much less than a read that finds none.
    private var hasInput: Bool { unsafe BIO_ctrl_wpending(networkBIO) > 0 || SSL_has_pending(session) == 1 }

    /// Decrypts at most one record into a buffer at an offset.
    package func read(into buffer: inout [UInt8], at offset: Int, count: inout Int) -> Progress {
        guard !hasFailed else { return .closed }
        guard isReadBlocked || hasInput else { return .waiting }
        isReadBlocked = false
        ERR_clear_error()
        let space = buffer.count - offset
        let result = unsafe buffer.withUnsafeMutableBytes { bytes in
            unsafe SSL_read(session, bytes.baseAddress?.advanced(by: offset), Int32(space))
        }
        guard result > 0 else {
            isReadBlocked = unsafe SSL_get_error(session, result) == SSL_ERROR_WANT_WRITE
            return progress(after: result)
        }
        count = Int(result)
        recordCount += 1
        return .done
    }

    /// Encrypts at most one record of bytes, starting at an offset.
    package func write(_ bytes: [UInt8], from offset: Int, count: inout Int) -> Progress {
        guard !hasFailed else { return .closed }
        ERR_clear_error()
        if recordCount >= recordLimit { updateKeys() }
        let wanted = min(bytes.count - offset, 16 << 10)
        let result = unsafe bytes.withUnsafeBytes { bytes in
            unsafe SSL_write(session, bytes.baseAddress?.advanced(by: offset), Int32(wanted))
        }
        guard result > 0 else { return progress(after: result) }
        count = Int(result)
        recordCount += 1
        return .done
    }

    /// Sends a key update with the next record, and requests one from the peer.
    private func updateKeys() {
        // OpenSSL refuses this while it holds a part of a record; the next write tries again.
        guard unsafe SSL_key_update(session, SSL_KEY_UPDATE_REQUESTED) == 1 else { return ERR_clear_error() }
        recordCount = 0
        keyUpdateCount += 1
    }

    /// The key that the peer has proved it owns.
    package var peerKey: PublicKey? {
        guard isEstablished, let certificate = unsafe SSL_get1_peer_certificate(session) else { return nil }
        defer { unsafe X509_free(certificate) }
        guard let key = unsafe X509_get0_pubkey(certificate) else { return nil }
        return unsafe PublicKey(ofKey: key)
    }

    /// Exports key material that only the two ends of this session know.
    package func export(_ byteCount: Int) -> [UInt8]? {
        let label = "EXPORTER-mesh-datagrams"
        var material = [UInt8](repeating: 0, count: byteCount)
        let isMade =
            unsafe SSL_export_keying_material(
                session, &material, byteCount, label, label.utf8.count, nil, 0, 0) == 1
        return isMade ? material : nil
    }

    private func progress(after result: Int32) -> Progress {
        switch unsafe SSL_get_error(session, result) {
        case SSL_ERROR_WANT_READ, SSL_ERROR_WANT_WRITE: return .waiting
        case SSL_ERROR_ZERO_RETURN: return .closed
        default:
            hasFailed = true
            let code = ERR_get_error()
            let text = unsafe ERR_reason_error_string(code).map { unsafe String(cString: $0) }
            return .failed(text ?? "the session ended unexpectedly")
        }
    }
}
