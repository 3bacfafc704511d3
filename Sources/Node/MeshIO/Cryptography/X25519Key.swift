import COpenSSL
package import MeshCryptography

/// A key pair for X25519 key agreement (RFC 7748).
///
/// A node's pair is the image of its Ed25519 identity under the birational map between the two curves, as in libsodium
/// and age. Anyone who knows a node's public key can therefore seal for it.
///
/// Source: Thormarker, "On using the same key pair for Ed25519 and an X25519 based KEM", IACR ePrint 2021/509.
package struct X25519Key: Sendable {
    /// The u-coordinate, as RFC 7748 encodes it.
    package let publicKey: [UInt8]
    private let key: PrivateKey

    /// Returns `nil` unless there are 32 bytes and OpenSSL has the algorithm.
    package init?(secret: [UInt8]) {
        guard let pointer = unsafe EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nil, secret, secret.count) else {
            return nil
        }
        self.key = unsafe PrivateKey(owning: pointer)
        var (bytes, count) = ([UInt8](repeating: 0, count: 32), 32)
        guard unsafe EVP_PKEY_get_raw_public_key(pointer, &bytes, &count) == 1 else { return nil }
        self.publicKey = bytes
    }

    /// Takes the secret scalar of an identity: the first half of the SHA-512 of its seed (RFC 8032, section 5.1.5).
    package init?(_ identity: Identity) {
        var (seed, count) = ([UInt8](repeating: 0, count: 32), 32)
        var digest = [UInt8](repeating: 0, count: 64)
        defer {
            unsafe OPENSSL_cleanse(&seed, 32)
            unsafe OPENSSL_cleanse(&digest, 32)
        }
        guard unsafe EVP_PKEY_get_raw_private_key(identity.key.pointer, &seed, &count) == 1,
            unsafe SHA512(seed, 32, &digest) != nil
        else { return nil }
        digest.removeLast(32)
        self.init(secret: digest)
    }

    /// Returns `nil` if the peer's key has the wrong size or a small order, which would make the secret all zeros.
    package func sharedSecret(with peer: [UInt8]) -> [UInt8]? {
        guard let other = unsafe EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, nil, peer, peer.count) else { return nil }
        defer { unsafe EVP_PKEY_free(other) }
        guard let context = unsafe EVP_PKEY_CTX_new(key.pointer, nil) else { return nil }
        defer { unsafe EVP_PKEY_CTX_free(context) }
        var (secret, count) = ([UInt8](repeating: 0, count: 32), 32)
        guard unsafe EVP_PKEY_derive_init(context) == 1, unsafe EVP_PKEY_derive_set_peer(context, other) == 1,
            unsafe EVP_PKEY_derive(context, &secret, &count) == 1, secret.reduce(0, |) != 0
        else { return nil }
        return secret
    }

    /// Maps an Ed25519 public key to X25519: u = (1 + y) / (1 - y), as in RFC 7748, section 4.1.
    ///
    /// - Throws: `invalidArgument` unless the key encodes a point of the curve other than the neutral element.
    package static func publicKey(fromEd25519 key: [UInt8]) throws(Cryptography.Failure) -> [UInt8] {
        guard key.count == 32 else { throw .invalidArgument }
        guard let context = unsafe BN_CTX_new() else { throw .unavailable }
        unsafe BN_CTX_start(context)
        defer {
            unsafe BN_CTX_end(context)
            unsafe BN_CTX_free(context)
        }
        var encoded = key
        // The top bit is the sign of x, which u does not depend on.
        encoded[31] &= 0x7f
        guard let p = unsafe BN_CTX_get(context), let y = unsafe BN_CTX_get(context),
            let u = unsafe BN_CTX_get(context), let t = unsafe BN_CTX_get(context),
            unsafe BN_set_bit(p, 255) == 1, unsafe BN_sub_word(p, 19) == 1, unsafe BN_lebin2bn(encoded, 32, y) != nil
        else { throw .unavailable }
        guard unsafe BN_cmp(y, p) < 0, unsafe BN_is_one(y) == 0 else { throw .invalidArgument }
        guard unsafe BN_mod_sub(u, BN_value_one(), y, p, context) == 1, unsafe BN_mod_inverse(t, u, p, context) != nil,
            unsafe BN_add_word(y, 1) == 1, unsafe BN_mod_mul(u, y, t, p, context) == 1,
            unsafe BN_bn2lebinpad(u, &encoded, 32) == 32,
            // The point is on the curve if ((u + 486662) u + 1) u is a square.
            unsafe BN_copy(t, u) != nil, unsafe BN_add_word(t, 486_662) == 1,
            unsafe BN_mod_mul(t, t, u, p, context) == 1, unsafe BN_add_word(t, 1) == 1,
            unsafe BN_mod_mul(t, t, u, p, context) == 1
        else { throw .unavailable }
        guard unsafe BN_kronecker(t, p, context) == 1 else { throw .invalidArgument }
        return encoded
    }
}
