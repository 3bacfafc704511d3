public import MeshCore

/// Cryptographic operations that a state machine requests and its driver performs.
///
/// A machine emits a ``Request`` as an output and later receives the ``Answer`` as a command. Answers arrive in any
/// order, and never after a restart. The node's private key stays with the provider.
///
/// Every `context` is authenticated but not transmitted, and must be the same for both directions. Begin it with the
/// name of the purpose, such as `vault manifest`, so that one protocol's signatures mean nothing in another.
@usableFromInline
package enum Cryptography {
    /// The size of a signature in bytes.
    package static var signatureByteCount: Int { 64 }
    /// The size of a symmetric key in bytes.
    package static var keyByteCount: Int { 32 }
    /// The most bytes by which a ciphertext of any provider exceeds its plaintext.
    package static var overheadLimit: Int { 64 }
    /// The most random bytes that one request may ask for.
    package static var randomByteLimit: Int { 1 << 16 }

    /// What a provider is asked to do.
    package enum Operation: Hashable, Sendable {
        /// Signs with the node's key (Ed25519).
        case sign(Bytes, context: Bytes)
        /// Verifies a signature; the result is empty if it is valid.
        case verify(Bytes, context: Bytes, signature: Bytes, signer: PeerKey)
        /// Encrypts under a symmetric key with a random nonce (AES-256-GCM).
        case encrypt(Bytes, context: Bytes, key: Bytes)
        /// Reverses `encrypt`.
        case decrypt(Bytes, context: Bytes, key: Bytes)
        /// Encrypts for the holder of a key (HPKE in base mode), without authenticating the sender.
        case seal(Bytes, context: Bytes, recipient: PeerKey)
        /// Reverses `seal` with the node's key.
        case open(Bytes, context: Bytes)
        /// Generates secret random bytes, such as a symmetric key.
        case random(count: Int)
    }

    /// Why an operation has no result.
    package enum Failure: UInt8, Error, Tagged, CustomStringConvertible {
        /// The signature or ciphertext was altered, or belongs to another key or context.
        case rejected
        /// A key or a count is unusable.
        case invalidArgument
        /// The provider failed, which says nothing about the input.
        case unavailable

        package var description: String {
            switch self {
            case .rejected: "the signature or ciphertext is not authentic"
            case .invalidArgument: "the key or size is not valid"
            case .unavailable: "the cryptography provider failed"
            }
        }
    }

    /// An operation, and the number by which the machine recognises its answer.
    @usableFromInline
    package struct Request: Hashable, Traceable, FieldListable {
        /// The machine's number for the request.
        package let id: UInt64
        /// What to do.
        package let operation: Operation

        package init(id: UInt64, _ operation: Operation) {
            self.id = id
            self.operation = operation
        }

        @usableFromInline
        package func list<Sink: FieldSink>(into sink: inout Sink) {
            sink.field(id)
            switch operation {
            case .sign(let bytes, let context): sink.tag(0, bytes, context)
            case .verify(let bytes, let context, let signature, let signer):
                sink.tag(1, bytes, context)
                sink.fields(signature, signer)
            case .encrypt(let bytes, let context, let key): sink.tag(2, bytes, context, key)
            case .decrypt(let bytes, let context, let key): sink.tag(3, bytes, context, key)
            case .seal(let bytes, let context, let recipient): sink.tag(4, bytes, context, recipient)
            case .open(let bytes, let context): sink.tag(5, bytes, context)
            case .random(let count): sink.tag(6, count)
            }
        }

        /// The operation and its size, without any secret.
        @usableFromInline
        package var description: String {
            switch operation {
            case .sign(let bytes, _): "#\(id) sign \(bytes.count) bytes"
            case .verify(let bytes, _, _, let signer): "#\(id) verify \(bytes.count) bytes of \(signer)"
            case .encrypt(let bytes, _, _): "#\(id) encrypt \(bytes.count) bytes"
            case .decrypt(let bytes, _, _): "#\(id) decrypt \(bytes.count) bytes"
            case .seal(let bytes, _, let recipient): "#\(id) seal \(bytes.count) bytes for \(recipient)"
            case .open(let bytes, _): "#\(id) open \(bytes.count) bytes"
            case .random(let count): "#\(id) generate \(count) random bytes"
            }
        }
    }

    /// The outcome of a request.
    @usableFromInline
    package struct Answer: Hashable, Traceable, FieldListable {
        /// The number of the request.
        package let id: UInt64
        /// The signature, ciphertext, plaintext or random bytes.
        package let result: Result<Bytes, Failure>

        package init(id: UInt64, _ result: Result<Bytes, Failure>) {
            self.id = id
            self.result = result
        }

        @usableFromInline
        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch result {
            case .success(let bytes): sink.tag(0, id, bytes)
            case .failure(let failure): sink.tag(1, id, failure)
            }
        }

        /// The size of the result or the failure, without any secret.
        @usableFromInline
        package var description: String {
            switch result {
            case .success(let bytes): "#\(id) done, \(bytes.count) bytes"
            case .failure(let failure): "#\(id) failed: \(failure.description)"
            }
        }
    }

    /// Returns the bytes that a provider signs: a fixed prefix, the context with its length, and the message.
    ///
    /// The prefix separates these signatures from those that the same key makes for links, tokens and channels.
    package static func signedBytes(_ message: Bytes, context: Bytes) -> [UInt8] {
        var writer = WireWriter(appendingTo: Array("mesh service signature 1\0".utf8))
        writer.bytes(context)
        return writer.take() + message.slice
    }
}
