import COpenSSL
import MeshCryptography
// Keys, tokens, trust and addresses are part of this module's interface.
@_exported public import MeshPortable

extension PublicKey {
    /// - Throws: ``IdentityError/notAKey(text:)`` for an invalid key.
    public init(_ text: some StringProtocol) throws(IdentityError) {
        guard let key = PublicKey(parsing: text) else { throw .notAKey(text: String(text)) }
        self = key
    }

    /// Whether `signature` is a signature of `bytes` by the matching private key.
    public func verifies(_ signature: [UInt8], of bytes: [UInt8]) -> Bool {
        check(signature, of: bytes)?.passes == true
    }

    /// Extracts the public key of an OpenSSL key; `nil` unless it is an Ed25519 key that all platforms accept.
    init?(ofKey pointer: OpaquePointer) {
        guard unsafe EVP_PKEY_get_id(pointer) == EVP_PKEY_ED25519 else { return nil }
        var bytes = [UInt8](repeating: 0, count: Self.byteCount)
        var count = bytes.count
        guard unsafe EVP_PKEY_get_raw_public_key(pointer, &bytes, &count) == 1, Ed25519.isAcceptable(key: bytes) else {
            return nil
        }
        self.init(bytes)
    }
}

extension SignatureCheck {
    /// OpenSSL's answer.
    package var passes: Bool {
        guard let key = unsafe EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nil, key, key.count) else { return false }
        defer { unsafe EVP_PKEY_free(key) }
        guard let context = unsafe EVP_MD_CTX_new() else { return false }
        defer { unsafe EVP_MD_CTX_free(context) }
        guard unsafe EVP_DigestVerifyInit(context, nil, nil, nil, key) == 1 else { return false }
        let isGood = unsafe EVP_DigestVerify(context, signature, signature.count, message, message.count) == 1
        ERR_clear_error()
        return isGood
    }
}
