import MeshCore
import MeshCryptography
import MeshPortable

extension Tab {
    /// An operation that is composed of the host's primitives, and waits for the result of one.
    ///
    /// The formats are those of native nodes: a nonce or an encapsulated key, followed by the output of AES-GCM.
    enum Cipher: Sendable {
        /// Waits for a nonce.
        case encrypting(Bytes, context: Bytes, key: Bytes)
        /// Wait for a public key and the result of X25519.
        case sealing(Bytes, context: Bytes, recipient: Bytes)
        case opening(Bytes, context: Bytes)
        /// Waits for the end of the result.
        case finishing(prefix: Bytes)

        enum Step {
            case ask(CBOR, then: Cipher)
            case finish(Result<Bytes, Cryptography.Failure>)
        }

        private static var nonceByteCount: Int { 12 }
        private static var tagByteCount: Int { 16 }

        static func begin(_ operation: Cryptography.Operation, openingAs other: PeerKey? = nil) -> Step {
            switch operation {
            case .sign, .verify, .random:
                guard let request = CBOR.request(operation) else { return .finish(.failure(.rejected)) }
                return .ask(request, then: .finishing(prefix: Bytes()))
            case .encrypt(let bytes, let context, let key):
                guard key.count == Cryptography.keyByteCount else { return .finish(.failure(.invalidArgument)) }
                let request = CBOR.item("random", [.integer(Int64(nonceByteCount))])
                return .ask(request, then: .encrypting(bytes, context: context, key: key))
            case .decrypt(let bytes, let context, let key):
                guard key.count == Cryptography.keyByteCount else { return .finish(.failure(.invalidArgument)) }
                guard bytes.count >= nonceByteCount + tagByteCount else { return .finish(.failure(.rejected)) }
                let (nonce, rest) = (bytes.part(0..<nonceByteCount), bytes.part(nonceByteCount..<bytes.count))
                return gcm(rest, context, key: key, nonce: nonce, encryptingAfter: nil)
            case .seal(let bytes, let context, let recipient):
                guard let key = Curve25519.agreementKey(fromEd25519: recipient.bytes) else {
                    return .finish(.failure(.invalidArgument))
                }
                let request = CBOR.item("agree", [.bytes(Bytes(key)), .flag(true)])
                return .ask(request, then: .sealing(bytes, context: context, recipient: Bytes(key)))
            case .open(let bytes, let context):
                guard bytes.count >= 32 + tagByteCount else { return .finish(.failure(.rejected)) }
                let key = other.map { [CBOR($0)] } ?? []
                let request = CBOR.item("agree", [.bytes(bytes.part(0..<32)), .flag(false)] + key)
                return .ask(request, then: .opening(bytes, context: context))
            }
        }

        func resume(with result: Result<Bytes, Cryptography.Failure>) -> Step {
            guard case .success(let answer) = result else { return .finish(result) }
            switch self {
            case .encrypting(let bytes, let context, let key):
                guard answer.count == Self.nonceByteCount else { return .finish(.failure(.unavailable)) }
                return Self.gcm(bytes, context, key: key, nonce: answer, encryptingAfter: answer)
            case .sealing(let bytes, let context, let recipient):
                return Self.hpke(bytes, context, agreement: answer, peer: recipient, isSealing: true)
            case .opening(let bytes, let context):
                let (sender, rest) = (bytes.part(0..<32), bytes.part(32..<bytes.count))
                return Self.hpke(rest, context, agreement: answer, peer: sender, isSealing: false)
            case .finishing(let prefix): return .finish(.success(Bytes(prefix.storage + answer.slice)))
            }
        }

        private static func hpke(_ bytes: Bytes, _ context: Bytes, agreement: Bytes, peer: Bytes, isSealing: Bool)
            -> Step
        {
            guard agreement.count == 64 else { return .finish(.failure(.unavailable)) }
            let (own, agreed) = (agreement.part(0..<32), agreement.part(32..<64).storage)
            // A point of small order makes the secret all zeros, which not every library refuses.
            guard agreed.reduce(0, |) != 0 else { return .finish(.failure(.rejected)) }
            let keys = HPKE.keys(
                agreed: agreed, encapsulated: (isSealing ? own : peer).storage,
                recipient: (isSealing ? peer : own).storage, info: HPKE.sealInfo)
            let prefix = isSealing ? own : nil
            return gcm(bytes, context, key: Bytes(keys.key), nonce: Bytes(keys.nonce), encryptingAfter: prefix)
        }

        /// - Parameter prefix: What precedes the ciphertext; `nil` to decrypt.
        private static func gcm(
            _ bytes: Bytes, _ context: Bytes, key: Bytes, nonce: Bytes, encryptingAfter prefix: Bytes?
        ) -> Step {
            let fields: [CBOR] = [.flag(prefix != nil), .bytes(key), .bytes(nonce), .bytes(context), .bytes(bytes)]
            return .ask(.item("gcm", fields), then: .finishing(prefix: prefix ?? Bytes()))
        }
    }
}
