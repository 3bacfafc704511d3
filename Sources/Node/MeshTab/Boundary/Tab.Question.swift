import MeshCore
import MeshCryptography

extension Tab {
    /// The part of a tab that has asked the host for cryptography, and what it needs to use the answer.
    enum Question: Sendable {
        case network(UInt64)
        case channels(UInt64)
        case service(ServicePart, UInt64, Cipher)
        case invitation(Invitation)
    }
}

/// Cryptographic requests as items, without their numbers.
extension CBOR {
    /// Returns `nil` for a signature that platforms would disagree about, which counts as invalid.
    static func verification(key: Bytes, signature: Bytes, message: Bytes) -> CBOR? {
        guard Ed25519.isAcceptable(signature: signature.storage, key: key.storage) else { return nil }
        return .item("verify", [.bytes(key), .bytes(signature), .bytes(message)])
    }

    /// Returns `nil` if the operation is certain to be rejected, or needs a ``Tab/Cipher``.
    static func request(_ operation: Cryptography.Operation, withSecret: Bool = false) -> CBOR? {
        switch operation {
        case .sign(let bytes, let context):
            .item("sign", [.bytes(Bytes(Cryptography.signedBytes(bytes, context: context))), .flag(withSecret)])
        case .verify(let bytes, let context, let signature, let signer):
            verification(
                key: Bytes(signer.bytes), signature: signature,
                message: Bytes(Cryptography.signedBytes(bytes, context: context)))
        case .encrypt, .decrypt, .seal, .open: nil
        case .random(let count): .item("random", [.integer(Int64(count))])
        }
    }

    /// Returns a request with its number after its name.
    func numbered(_ number: Int64) -> CBOR { .list([self[at: 0], .integer(number)] + elements.dropFirst()) }

    /// The host's answer: bytes, `null` for a rejection, or `false` for its own failure.
    var result: Result<Bytes, Cryptography.Failure> {
        content.map { .success($0) } ?? .failure(self == .null ? .rejected : .unavailable)
    }
}
