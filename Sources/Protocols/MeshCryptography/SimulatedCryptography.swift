package import MeshCore

/// The simulator's provider: cheap, deterministic, and transparent to checkers, so it protects nothing.
///
/// It fails exactly where real cryptography would: on another key, another context or altered bytes. A ciphertext
/// contains its key and its plaintext, both masked, so a search for either finds only what was really left in the
/// clear, and ``ciphertexts(in:)`` recovers the rest.
package struct SimulatedCryptography: Sendable {
    /// The key with which this provider signs and opens.
    package let identity: PeerKey

    package init(identity: PeerKey) { self.identity = identity }

    /// Returns the key of a simulated node; another `seed` gives every node another id.
    package static func key(of node: NodeID, seed: UInt64 = 0) -> PeerKey {
        PeerKey(Hash256(node.rawValue, seed, 0x7369_6d75_6c61_7465, 0x6420_6e6f_6465_206b))
    }

    /// Returns the node for which ``key(of:seed:)`` made a key.
    package static func node(of key: PeerKey) -> NodeID { NodeID(key.value.word0) }

    /// Performs a request.
    ///
    /// - Parameter entropy: The source of nonces and random bytes. It must differ between any two calls in a run, also
    ///   across nodes and restarts.
    package func answer(_ request: Cryptography.Request, entropy: UInt64) -> Cryptography.Answer {
        Cryptography.Answer(id: request.id, perform(request.operation, entropy: entropy))
    }

    /// Performs an operation; see ``answer(_:entropy:)``.
    package func perform(_ operation: Cryptography.Operation, entropy: UInt64) -> Result<Bytes, Cryptography.Failure> {
        switch operation {
        case .sign(let bytes, let context):
            return .success(Self.signature(of: bytes, context: context, by: identity))
        case .verify(let bytes, let context, let signature, let signer):
            let isValid = signature == Self.signature(of: bytes, context: context, by: signer)
            return isValid ? .success(Bytes()) : .failure(.rejected)
        case .encrypt(let bytes, let context, let key):
            guard key.count == Cryptography.keyByteCount else { return .failure(.invalidArgument) }
            return .success(Self.wrap(bytes, context, isSealed: false, key: key, nonce: entropy))
        case .decrypt(let bytes, let context, let key):
            guard key.count == Cryptography.keyByteCount else { return .failure(.invalidArgument) }
            return Self.unwrap(bytes, context, lock: .symmetric(key))
        case .seal(let bytes, let context, let recipient):
            return .success(Self.wrap(bytes, context, isSealed: true, key: Bytes(recipient.bytes), nonce: entropy))
        case .open(let bytes, let context):
            return Self.unwrap(bytes, context, lock: .recipient(identity))
        case .random(let count):
            guard count >= 0, count <= Cryptography.randomByteLimit else { return .failure(.invalidArgument) }
            var writer = WireWriter()
            for index in 0..<(count + 7) / 8 { writer.fixed64(Random.further(entropy, UInt64(index))) }
            return .success(Bytes(Array(writer.take().prefix(count))))
        }
    }

    /// Returns the signature that a key's holder would make; a Byzantine node must pass only its own key.
    package static func signature(of bytes: Bytes, context: Bytes, by signer: PeerKey) -> Bytes {
        let tag = Self.tag(bytes, context, KeyedHash.Key(signer.id.word0, signer.id.word1))
        var writer = WireWriter(capacity: Cryptography.signatureByteCount)
        for _ in 0..<Cryptography.signatureByteCount / 8 { writer.fixed64(tag) }
        return Bytes(writer.take())
    }

    // MARK: - What checkers see

    /// What is needed to read a ciphertext.
    package enum Lock: Hashable, Sendable {
        /// This symmetric key.
        case symmetric(Bytes)
        /// The private half of this key.
        case recipient(PeerKey)
    }

    /// The inside of a ciphertext.
    package struct Contents: Hashable, Sendable {
        /// What opens it.
        package let lock: Lock
        /// What it contains.
        package let plaintext: Bytes
    }

    /// Returns the inside of a ciphertext without authenticating it; `nil` unless the bytes are exactly one.
    package static func contents(of ciphertext: Bytes) -> Contents? {
        guard length(in: ciphertext, at: 0) == ciphertext.count else { return nil }
        let key = masked(ciphertext.part(17..<headerByteCount))
        let plaintext = Bytes(masked(ciphertext.part(headerByteCount..<ciphertext.count - 8)))
        guard ciphertext[4] == 1 else { return Contents(lock: .symmetric(Bytes(key)), plaintext: plaintext) }
        return PeerKey(bytes: key).map { Contents(lock: .recipient($0), plaintext: plaintext) }
    }

    /// Returns the inside of every ciphertext within an encoded message or record, but not of nested ones.
    package static func ciphertexts(in bytes: Bytes) -> [Contents] {
        var found: [Contents] = []
        var start = 0
        while start < bytes.count {
            if let count = length(in: bytes, at: start), let inside = contents(of: bytes.part(start..<start + count)) {
                found.append(inside)
                start += count
            } else {
                start += 1
            }
        }
        return found
    }

    // MARK: - Format: magic (4), kind (1), plaintext size (4), nonce (8), key (32), plaintext, tag (8)

    private static var magic: UInt32 { 0x9ec7_1bf3 }
    private static var headerByteCount: Int { 49 }

    private static func length(in bytes: Bytes, at start: Int) -> Int? {
        let room = bytes.count - start - headerByteCount - 8
        guard room >= 0, bytes[start] == UInt8(truncatingIfNeeded: magic) else { return nil }
        var reader = WireReader(bytes.part(start..<start + 9))
        guard (try? reader.fixed32()) == magic, let kind = try? reader.byte(), kind <= 1,
            let count = try? reader.fixed32(), count <= UInt32(room)
        else { return nil }
        return headerByteCount + Int(count) + 8
    }

    private static func wrap(_ plaintext: Bytes, _ context: Bytes, isSealed: Bool, key: Bytes, nonce: UInt64) -> Bytes {
        var writer = WireWriter()
        writer.fixed32(magic)
        writer.flag(isSealed)
        writer.fixed32(UInt32(plaintext.count))
        writer.fixed64(nonce)
        let body = writer.take() + masked(key) + masked(plaintext)
        writer = WireWriter(appendingTo: body)
        writer.fixed64(tag(Bytes(body), context, .open))
        return Bytes(writer.take())
    }

    private static func unwrap(_ bytes: Bytes, _ context: Bytes, lock: Lock) -> Result<Bytes, Cryptography.Failure> {
        guard let inside = contents(of: bytes), inside.lock == lock else { return .failure(.rejected) }
        var reader = WireReader(bytes.part(bytes.count - 8..<bytes.count))
        let isAuthentic = (try? reader.fixed64()) == tag(bytes.part(0..<bytes.count - 8), context, .open)
        return isAuthentic ? .success(inside.plaintext) : .failure(.rejected)
    }

    /// Masks or unmasks bytes; the mask depends on the position, so that nesting does not cancel it.
    private static func masked(_ bytes: Bytes) -> [UInt8] {
        var result = bytes.storage
        for index in result.indices { result[index] ^= UInt8(truncatingIfNeeded: index &* 37) | 0x80 }
        return result
    }

    private static func tag(_ bytes: Bytes, _ context: Bytes, _ key: KeyedHash.Key) -> UInt64 {
        var hash = KeyedHash(key)
        hash.mix(UInt64(context.count) << 32 | UInt64(bytes.count))
        hash.mixWords(of: context)
        hash.mixWords(of: bytes)
        return hash.finish()
    }
}
