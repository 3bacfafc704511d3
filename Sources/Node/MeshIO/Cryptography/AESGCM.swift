import COpenSSL
package import MeshCryptography

/// OpenSSL's AES-GCM, with a key of 16 or 32 bytes and the tag after the ciphertext.
package enum AESGCM {
    static let nonceByteCount: Int = 12
    static let tagByteCount: Int = 16

    package static func seal(
        _ plaintext: [UInt8], key: [UInt8], nonce: [UInt8], associated: [UInt8]
    ) throws(Cryptography.Failure) -> [UInt8] {
        var tag = [UInt8](repeating: 0, count: tagByteCount)
        return try transform(plaintext, isSealing: true, key, nonce, associated, tag: &tag) + tag
    }

    package static func open(
        _ sealed: [UInt8], key: [UInt8], nonce: [UInt8], associated: [UInt8]
    ) throws(Cryptography.Failure) -> [UInt8] {
        guard sealed.count >= tagByteCount else { throw .rejected }
        var tag = Array(sealed.suffix(tagByteCount))
        return try transform(Array(sealed.dropLast(tagByteCount)), isSealing: false, key, nonce, associated, tag: &tag)
    }

    private static func transform(
        _ input: [UInt8], isSealing: Bool, _ key: [UInt8], _ nonce: [UInt8], _ associated: [UInt8], tag: inout [UInt8]
    ) throws(Cryptography.Failure) -> [UInt8] {
        guard key.count == 16 || key.count == 32, nonce.count == nonceByteCount,
            let inputCount = Int32(exactly: input.count), let associatedCount = Int32(exactly: associated.count)
        else { throw .invalidArgument }
        guard let context = unsafe EVP_CIPHER_CTX_new() else { throw .unavailable }
        defer { unsafe EVP_CIPHER_CTX_free(context) }
        let cipher = unsafe key.count == 16 ? EVP_aes_128_gcm() : EVP_aes_256_gcm()
        var output = [UInt8](repeating: 0, count: input.count)
        var (count, padding) = (Int32(0), [UInt8](repeating: 0, count: 16))
        guard unsafe EVP_CipherInit_ex(context, cipher, nil, key, nonce, isSealing ? 1 : 0) == 1,
            unsafe associated.isEmpty || EVP_CipherUpdate(context, nil, &count, associated, associatedCount) == 1,
            unsafe input.isEmpty || EVP_CipherUpdate(context, &output, &count, input, inputCount) == 1,
            unsafe isSealing || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, Int32(tagByteCount), &tag) == 1
        else { throw .unavailable }
        guard unsafe EVP_CipherFinal_ex(context, &padding, &count) == 1 else {
            throw isSealing ? .unavailable : .rejected
        }
        guard unsafe !isSealing || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, Int32(tagByteCount), &tag) == 1
        else { throw .unavailable }
        return output
    }
}
