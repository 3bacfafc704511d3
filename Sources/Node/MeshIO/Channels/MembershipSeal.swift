import COpenSSL
import MeshCore

/// Encrypts a node's records of closed channels, so that outsiders can keep them without learning the names.
///
/// The cipher is AES-SIV (RFC 5297): equal names stay equal, which lets a peer keep only the latest record of each. Its
/// key is derived from the private key, which outlasts the log.
struct MembershipSeal: Sendable {
    private static let tagCount: Int = MembershipRecord.tagCount
    private static let plainCount: Int = MembershipRecord.paddedNameCount

    /// The 32 bytes of a key for AES-128-SIV.
    private let secret: [UInt8]
    private let identity: Identity

    /// Ed25519 signatures are deterministic, and this one never leaves the process.
    init(_ identity: Identity) {
        secret = SHA256.digest(of: identity.sign(Array("mesh sealing key".utf8)))
        self.identity = identity
    }

    /// Returns `nil` for the record of an open channel.
    ///
    /// The signature is encrypted too, because it would confirm a guessed name, and so is the mark.
    func seal(_ record: MembershipRecord) -> MembershipRecord? {
        guard let name = ClosedChannelName(qualified: record.channel) else { return nil }
        var plain = name.creator.bytes + [UInt8(name.shortName.count)]
        plain += name.shortName.slice
        plain += [UInt8](repeating: 0, count: Self.plainCount - plain.count)
        guard let sealed = transform(plain, encrypts: true),
            let signature = transform(Array(record.signature.slice), encrypts: true),
            let mark = record.mark.isEmpty ? [] : transform(Array(record.mark.slice), encrypts: true)
        else { preconditionFailure("OpenSSL cannot encrypt with AES-128-SIV") }
        var result = record
        (result.channel, result.mark, result.signature) = (Bytes([0] + sealed), Bytes(mark), Bytes(signature))
        result.signature = Bytes(signature + identity.sign(result.signedBytes))
        return result
    }

    /// Returns `nil` unless this node has sealed the record's name, mark and signature.
    func open(_ record: MembershipRecord) -> MembershipRecord? {
        let sealedSignature = Array(record.signature.slice.prefix(MembershipRecord.sealedSignatureCount))
        guard record.isSealed, let plain = transform(Array(record.channel.slice.dropFirst()), encrypts: false),
            let signature = transform(sealedSignature, encrypts: false),
            let mark = record.mark.isEmpty ? [] : transform(Array(record.mark.slice), encrypts: false),
            let creator = PublicKey(Array(plain.prefix(PublicKey.byteCount)))
        else { return nil }
        let shortName = plain.dropFirst(PublicKey.byteCount + 1).prefix(Int(plain[PublicKey.byteCount]))
        var result = record
        result.channel = ClosedChannelName(Bytes(Array(shortName)), creator: creator).qualified
        (result.mark, result.signature) = (Bytes(mark), Bytes(signature))
        return result
    }

    /// Converts a plaintext to its tag and ciphertext, or back; `nil` if the tag is wrong.
    private func transform(_ input: [UInt8], encrypts: Bool) -> [UInt8]? {
        var tag = encrypts ? [UInt8](repeating: 0, count: Self.tagCount) : Array(input.prefix(Self.tagCount))
        let text = encrypts ? input : Array(input.dropFirst(Self.tagCount))
        guard !text.isEmpty else { return nil }
        let cipher = unsafe EVP_CIPHER_fetch(nil, "AES-128-SIV", nil)
        let context = unsafe EVP_CIPHER_CTX_new()
        defer {
            unsafe EVP_CIPHER_CTX_free(context)
            unsafe EVP_CIPHER_free(cipher)
            ERR_clear_error()
        }
        var output = [UInt8](repeating: 0, count: text.count)
        var count: Int32 = 0
        let tagCount = Int32(Self.tagCount)
        guard unsafe cipher != nil, unsafe context != nil,
            unsafe EVP_CipherInit_ex(context, cipher, nil, secret, nil, encrypts ? 1 : 0) == 1,
            unsafe encrypts || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, tagCount, &tag) == 1,
            unsafe EVP_CipherUpdate(context, &output, &count, text, Int32(text.count)) == 1,
            unsafe EVP_CipherFinal_ex(context, &output, &count) == 1
        else { return nil }
        guard encrypts else { return output }
        return unsafe EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, tagCount, &tag) == 1 ? tag + output : nil
    }
}

/// The keys of a node; one without an identity signs nothing and has no closed channels.
package struct MembershipKeyring: MembershipKeys {
    private let identity: Identity?
    private let cipher: MembershipSeal?

    init(_ identity: Identity?) { (self.identity, cipher) = (identity, identity.map { MembershipSeal($0) }) }

    package func sign(_ message: [UInt8]) -> [UInt8] { identity?.sign(message) ?? [] }

    package func hasSigned(_ message: [UInt8], with signature: [UInt8]) -> Bool {
        identity?.publicKey.verifies(signature, of: message) ?? true
    }

    package func seal(_ record: MembershipRecord) -> MembershipRecord? { cipher?.seal(record) }

    package func open(_ record: MembershipRecord) -> MembershipRecord? { cipher?.open(record) }
}
