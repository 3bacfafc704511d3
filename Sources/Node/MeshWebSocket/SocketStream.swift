import COpenSSL
import Glibc

/// A connected, nonblocking socket with optional TLS and a queue of outgoing bytes.
///
/// It closes its descriptor.
///
/// TLS runs on memory buffers, so that every write goes through `send` and none raises `SIGPIPE`.
@safe package final class SocketStream {
    package let descriptor: Int32
    private let session: OpaquePointer?
    /// What was written before the TLS handshake had finished.
    private var plaintext: [UInt8] = []
    private var outgoing: [UInt8] = []
    private var sentCount: Int = 0

    /// The bytes that the socket has not yet accepted.
    package var queuedCount: Int { outgoing.count - sentCount }

    /// Takes over a descriptor.
    ///
    /// - Parameter serverName: For a client, the host name or IP address that the certificate must have.
    package init(_ descriptor: Int32, tls: WebTLS?, serverName: String? = nil) throws(SocketError) {
        self.descriptor = descriptor
        var isOn: Int32 = 1
        _ = unsafe setsockopt(descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, &isOn, socklen_t(MemoryLayout<Int32>.size))
        guard let tls else {
            unsafe session = nil
            return
        }
        unsafe session = SSL_new(tls.context)
        guard let session = unsafe session else { throw .openSSL("cannot set up TLS") }
        unsafe SSL_set_bio(session, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()))
        guard let serverName else {
            unsafe SSL_set_accept_state(session)
            return
        }
        unsafe SSL_set_connect_state(session)
        guard unsafe X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(session), serverName) != 1 else { return }
        guard unsafe SSL_set1_host(session, serverName) == 1 else { throw .openSSL("cannot check the host's name") }
        var name = Array(serverName.utf8) + [0]
        _ = unsafe SSL_ctrl(session, SSL_CTRL_SET_TLSEXT_HOSTNAME, Int(TLSEXT_NAMETYPE_host_name), &name)
    }

    deinit {
        unsafe SSL_free(session)
        _ = close(descriptor)
    }

    /// Returns what one read yields, which may be nothing; `nil` at the end of the stream.
    package func read() throws(SocketError) -> [UInt8]? {
        var buffer = [UInt8](repeating: 0, count: 1 << 16)
        let count = unsafe recv(descriptor, &buffer, buffer.count, 0)
        guard count != 0 else { return nil }
        guard count > 0 else {
            guard errno == EAGAIN || errno == EINTR else { throw SocketError("cannot read", number: errno) }
            return []
        }
        guard let session = unsafe session else { return Array(buffer[..<count]) }
        _ = unsafe BIO_write(SSL_get_rbio(session), buffer, Int32(count))
        var bytes: [UInt8] = []
        while true {
            ERR_clear_error()
            let result = unsafe SSL_read(session, &buffer, Int32(buffer.count))
            guard result > 0 else { return try isOpen(after: result) || !bytes.isEmpty ? bytes : nil }
            bytes += buffer[..<Int(result)]
        }
    }

    /// Queues bytes for the next ``flush()``.
    package func write(_ bytes: [UInt8]) {
        if unsafe session == nil { outgoing += bytes } else { plaintext += bytes }
    }

    /// Sends as much as the socket accepts, and returns the number of bytes.
    ///
    /// Call it after every read too, which may have advanced the TLS handshake.
    @discardableResult
    package func flush() throws(SocketError) -> Int {
        try encrypt()
        let before = queuedCount
        while queuedCount > 0 {
            let count = unsafe outgoing.withUnsafeBytes { [sentCount] bytes in
                unsafe send(descriptor, bytes.baseAddress?.advanced(by: sentCount), queuedCount, Int32(MSG_NOSIGNAL))
            }
            if count >= 0 {
                sentCount += count
            } else if errno == EAGAIN {
                break
            } else if errno != EINTR {
                throw SocketError("cannot write", number: errno)
            }
        }
        if sentCount >= queuedCount, sentCount > 0 { (outgoing, sentCount) = (Array(outgoing[sentCount...]), 0) }
        return before - queuedCount
    }

    /// Tells the peer that nothing more will be written; the queue must be empty.
    package func finish() {
        if let session = unsafe session, unsafe SSL_is_init_finished(session) == 1 {
            _ = unsafe SSL_shutdown(session)
            _ = try? flush()
        }
        _ = shutdown(descriptor, Int32(SHUT_WR))
    }

    private func encrypt() throws(SocketError) {
        guard let session = unsafe session else { return }
        if !plaintext.isEmpty {
            ERR_clear_error()
            if unsafe SSL_is_init_finished(session) != 1 {
                let result = unsafe SSL_do_handshake(session)
                if result <= 0 { _ = try isOpen(after: result) }
            }
            if unsafe SSL_is_init_finished(session) == 1 {
                guard unsafe SSL_write(session, plaintext, Int32(plaintext.count)) > 0 else {
                    throw .openSSL("TLS failed")
                }
                plaintext = []
            }
        }
        var records = [UInt8](repeating: 0, count: unsafe BIO_ctrl_pending(SSL_get_wbio(session)))
        guard !records.isEmpty else { return }
        _ = unsafe BIO_read(SSL_get_wbio(session), &records, Int32(records.count))
        outgoing += records
    }

    /// Interprets a TLS call that made no progress.
    private func isOpen(after result: Int32) throws(SocketError) -> Bool {
        let status = unsafe SSL_get_error(session, result)
        if status == SSL_ERROR_WANT_READ || status == SSL_ERROR_ZERO_RETURN { return status == SSL_ERROR_WANT_READ }
        let verdict = unsafe SSL_get_verify_result(session)
        guard verdict != X509_V_OK else { throw .openSSL("TLS failed") }
        ERR_clear_error()
        throw SocketError(
            "the certificate is not trusted: \(unsafe String(cString: X509_verify_cert_error_string(verdict)))")
    }
}
