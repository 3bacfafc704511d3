import COpenSSL
import MeshCore
import MeshCryptography
import MeshSignalling
import MeshWebSocket

/// What the hub needs from OpenSSL besides TLS.
enum HubCryptography {
    /// How long TURN credentials are valid, in seconds.
    static let turnLifetime: Int64 = 12 * 3_600
    /// The seconds after which clients get new ones.
    static let turnRenewal: Int = 3_600

    /// Verifies an Ed25519 signature, which is the only operation that a hub requests.
    static func answer(_ request: Cryptography.Request) -> Cryptography.Answer {
        defer { ERR_clear_error() }
        guard case .verify(let bytes, let context, let signature, let signer) = request.operation,
            let key = unsafe EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nil, signer.bytes, PeerKey.byteCount)
        else { return Cryptography.Answer(id: request.id, .failure(.invalidArgument)) }
        let state = unsafe EVP_MD_CTX_new()
        defer {
            unsafe EVP_MD_CTX_free(state)
            unsafe EVP_PKEY_free(key)
        }
        let signed = Cryptography.signedBytes(bytes, context: context)
        let isValid =
            unsafe EVP_DigestVerifyInit(state, nil, nil, nil, key) == 1
            && EVP_DigestVerify(state, signature.storage, signature.count, signed, signed.count) == 1
        return Cryptography.Answer(id: request.id, isValid ? .success(Bytes()) : .failure(.rejected))
    }

    /// Returns the configured servers, with expiring credentials for TURN.
    ///
    /// Source: draft-uberti-behave-turn-rest-00, which coturn implements as `use-auth-secret`.
    static func iceServers(_ options: HubOptions, at now: Instant) -> [IceServer] {
        options.iceServers.map { url in
            guard url.hasPrefix("turn"), let secret = options.turnSecret else { return IceServer(url: Bytes(url)) }
            let name = Bytes("\(now.nanoseconds / 1_000_000_000 + turnLifetime):mesh")
            var code = [UInt8](repeating: 0, count: 20)
            _ = unsafe HMAC(EVP_sha1(), secret.storage, Int32(secret.count), name.storage, name.count, &code, nil)
            return IceServer(url: Bytes(url), username: name, credential: Bytes(WebSocketHandshake.base64(code)))
        }
    }
}
