import MeshCore

/// Encrypts a node's records of closed channels, so that outsiders can keep them without learning the names.
///
/// The secret is derived from the private key, which outlasts the log. A name is encrypted with a synthetic IV, as in
/// RFC 5297 but with a keyed hash: equal names stay equal, which lets a peer keep only the latest record of each.
struct MembershipSeal: Sendable {
    private static let tagCount: Int = 16
    /// The creator's key, the length of the short name, and the short name with padding.
    private static let plainCount: Int = PublicKey.byteCount + 1 + Channel.Address.nameLimit

    private let secret: [UInt8]

    /// Ed25519 signatures are deterministic, and this one never leaves the process.
    init(_ identity: Identity) { secret = SHA256.digest(of: identity.sign(Array("mesh sealing key".utf8))) }

    /// Whether a name is encrypted; no qualified name starts with a zero byte, and no open one is as long.
    static func isSealed(_ name: Bytes) -> Bool { name.count == 1 + tagCount + plainCount && name.slice.first == 0 }

    /// Returns `nil` for the record of an open channel.
    func seal(_ record: MembershipRecord) -> MembershipRecord? {
        guard let name = ClosedChannelName(qualified: record.channel) else { return nil }
        var plain = name.creator.bytes + [UInt8(name.shortName.count)]
        plain += name.shortName.slice
        plain += [UInt8](repeating: 0, count: Self.plainCount - plain.count)
        let tag = tag(of: plain)
        return converting(record, to: Bytes([0] + tag + masking(plain, tag, version: nil)), tag)
    }

    /// Returns `nil` unless this node has sealed the record's name.
    func open(_ record: MembershipRecord) -> MembershipRecord? {
        let sealed = Array(record.channel.slice.dropFirst())
        let tag = Array(sealed.prefix(Self.tagCount))
        let plain = masking(Array(sealed.dropFirst(Self.tagCount)), tag, version: nil)
        guard Self.isSealed(record.channel), self.tag(of: plain) == tag,
            let creator = PublicKey(Array(plain.prefix(PublicKey.byteCount)))
        else { return nil }
        let shortName = plain.dropFirst(PublicKey.byteCount + 1).prefix(Int(plain[PublicKey.byteCount]))
        return converting(record, to: ClosedChannelName(Bytes(Array(shortName)), creator: creator).qualified, tag)
    }

    /// The signature is encrypted too, because it would confirm a guessed name.
    private func converting(_ record: MembershipRecord, to name: Bytes, _ tag: [UInt8]) -> MembershipRecord {
        var result = record
        result.channel = name
        result.signature = Bytes(masking(Array(record.signature.slice), tag, version: record.version))
        return result
    }

    private func tag(of plain: [UInt8]) -> [UInt8] {
        Array(SHA256.digest(of: secret + [0] + plain).prefix(Self.tagCount))
    }

    /// Encrypts or decrypts a name, or the signature of one version.
    private func masking(_ bytes: [UInt8], _ tag: [UInt8], version: UInt64?) -> [UInt8] {
        var stream: [UInt8] = []
        while stream.count < bytes.count {
            var writer = WireWriter(appendingTo: secret + [1] + tag)
            writer.number(stream.count)
            writer.number(version.map { $0 + 1 } ?? 0)
            stream += SHA256.digest(of: writer.take())
        }
        return zip(bytes, stream).map { $0 ^ $1 }
    }
}
