import COpenSSL

/// OpenSSL's SHA-256.
package enum SHA256 {
    package static func digest(of bytes: [UInt8]) -> [UInt8] {
        var digest = [UInt8](repeating: 0, count: 32)
        _ = unsafe COpenSSL.SHA256(bytes, bytes.count, &digest)
        return digest
    }
}
