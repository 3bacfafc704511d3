import COpenSSL
import MeshCryptography

/// OpenSSL's HKDF with SHA-256 (RFC 5869).
enum HKDF {
    /// Derives `count` bytes from a key.
    static func derive(key: [UInt8], salt: [UInt8], info: [UInt8], count: Int) throws(Cryptography.Failure) -> [UInt8] {
        guard let context = unsafe EVP_PKEY_CTX_new_id(EVP_PKEY_HKDF, nil) else { throw .unavailable }
        defer { unsafe EVP_PKEY_CTX_free(context) }
        var (output, written) = ([UInt8](repeating: 0, count: count), count)
        guard unsafe EVP_PKEY_derive_init(context) == 1,
            unsafe EVP_PKEY_CTX_set_hkdf_md(context, EVP_sha256()) == 1,
            unsafe EVP_PKEY_CTX_set1_hkdf_key(context, key, Int32(key.count)) == 1,
            unsafe salt.isEmpty || EVP_PKEY_CTX_set1_hkdf_salt(context, salt, Int32(salt.count)) == 1,
            unsafe info.isEmpty || EVP_PKEY_CTX_add1_hkdf_info(context, info, Int32(info.count)) == 1,
            unsafe EVP_PKEY_derive(context, &output, &written) == 1, written == count
        else { throw .unavailable }
        return output
    }
}
