import MeshCore

extension Trust {
    /// Parses the format of `description`, ignoring empty lines and other lines that start with `#`.
    ///
    /// - Throws: ``TransportError/notAContact(text:)`` with the first invalid line.
    public init(own: PublicKey, text: some StringProtocol) throws(TransportError) {
        self.init(own: own)
        for bytes in TextFile.Lines(Array(text.utf8)) {
            let line = String(decoding: bytes, as: UTF8.self)
            let words = line.split { $0 == " " || $0 == "\t" }
            if line.hasPrefix(Self.lineagePrefix), words.count == 3, lineage.count < Self.lineageLimit,
                let certificate = Base32.bytes(words[2]).flatMap({ TrustCertificate(bytes: $0) })
            {
                lineage.append(certificate)
            } else if line.hasPrefix("#") {
                guard words.count == 3, line.hasPrefix(Self.certificatePrefix), let bytes = Base32.bytes(words[2]),
                    bytes.count > 64
                else { continue }
                guard let certificate = TrustCertificate(bytes: bytes) else { throw .notAContact(text: line) }
                // Peers close the link on a forged certificate.
                if certificate.check?.passes == true { store(certificate) }
            } else if words.count == 2, words[0] == "revoked", let key = try? PublicKey(words[1]) {
                revoke(key)
            } else if words.count == 4, words[0] == "spent", let serial = UInt64(words[1]),
                let expiry = UInt64(words[2]), let key = try? PublicKey(words[3])
            {
                noteUsedToken(serial, by: key, expiry: expiry)
            } else if words.count == 1 {
                learn(try Contact(words[0]))
            } else if !words.isEmpty {
                throw .notAContact(text: line)
            }
        }
    }
}
