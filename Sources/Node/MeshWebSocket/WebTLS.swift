import COpenSSL

/// TLS as the web uses it: a server has an X.509 chain, and a client checks it against roots and the host name.
@safe package final class WebTLS {
    let context: OpaquePointer

    private init(isServer: Bool) throws(SocketError) {
        guard let context = unsafe SSL_CTX_new(isServer ? TLS_server_method() : TLS_client_method()) else {
            throw .openSSL("cannot set up TLS")
        }
        unsafe self.context = context
        _ = unsafe SSL_CTX_ctrl(context, SSL_CTRL_SET_MIN_PROTO_VERSION, Int(TLS1_2_VERSION), nil)
    }

    deinit { unsafe SSL_CTX_free(context) }

    /// Loads a server's certificate chain and private key from PEM files.
    package static func server(certificateFile: String, keyFile: String) throws(SocketError) -> WebTLS {
        let tls = try WebTLS(isServer: true)
        // Without this, OpenSSL would ask for the passphrase of an encrypted key on the terminal.
        unsafe SSL_CTX_set_default_passwd_cb(tls.context) { _, _, _, _ in 0 }
        guard unsafe SSL_CTX_use_certificate_chain_file(tls.context, certificateFile) == 1 else {
            throw .openSSL("cannot read a PEM certificate from \(certificateFile)")
        }
        guard unsafe SSL_CTX_use_PrivateKey_file(tls.context, keyFile, SSL_FILETYPE_PEM) == 1,
            unsafe SSL_CTX_check_private_key(tls.context) == 1
        else { throw .openSSL("\(keyFile) does not hold the unencrypted PEM key of that certificate") }
        return tls
    }

    /// Trusts the system's roots, and those in a PEM file.
    package static func client(authorityFile: String?) throws(SocketError) -> WebTLS {
        let tls = try WebTLS(isServer: false)
        unsafe SSL_CTX_set_verify(tls.context, SSL_VERIFY_PEER, nil)
        _ = unsafe SSL_CTX_set_default_verify_paths(tls.context)
        if let authorityFile, unsafe SSL_CTX_load_verify_locations(tls.context, authorityFile, nil) != 1 {
            throw .openSSL("cannot read PEM certificates from \(authorityFile)")
        }
        return tls
    }
}
