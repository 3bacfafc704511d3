package import MeshCore
package import MeshCryptography
import MeshPortable
package import MeshRoom
package import MeshTab

/// A tab's provider of cryptography in a simulation, whose signatures have the form of Ed25519.
package struct SimulatedKeys: Sendable {
    /// The key of every simulated room.
    package static var issuer: PeerKey { SimulatedCryptography.key(of: NodeID(1 << 32)) }

    private let key: PeerKey
    private let secretKey: PeerKey

    /// Creates the provider of a node's key and of its link's secret.
    package init(key: PeerKey, secretKey: PeerKey = SimulatedKeys.issuer) {
        (self.key, self.secretKey) = (key, secretKey)
    }

    /// Returns the signature of exactly these bytes.
    package static func signature(of message: Bytes, by signer: PeerKey) -> Bytes {
        var bytes = SimulatedCryptography.signature(of: message, context: Bytes(), by: signer).storage
        (bytes[31], bytes[63]) = (1, 0)
        return Bytes(bytes)
    }

    /// Signs or verifies as ``answer(_:entropy:)`` does, for machines other than tabs.
    package static func perform(_ operation: Cryptography.Operation, as key: PeerKey) -> Result<
        Bytes, Cryptography.Failure
    > {
        switch operation {
        case .sign(let bytes, let context):
            return .success(signature(of: Bytes(Cryptography.signedBytes(bytes, context: context)), by: key))
        case .verify(let bytes, let context, let claimed, let signer):
            let isValid = perform(.sign(bytes, context: context), as: signer) == .success(claimed)
            return isValid ? .success(Bytes()) : .failure(.rejected)
        case .encrypt, .decrypt, .seal, .open, .random: return .failure(.unavailable)
        }
    }

    /// Extends a pass to a key, with the signature of `signer`, which is authentic only if that is its holder.
    package static func grant(
        _ role: Room.Role, to key: PeerKey, until expiry: UInt64 = .max,
        from pass: Room.Pass = Room.Pass(issuer: issuer),
        signer: PeerKey? = nil
    ) -> Room.Pass {
        let signature = try? perform(pass.request(for: key, role: role, expiry: expiry), as: signer ?? pass.holder)
            .get()
        return pass.granting(key, role: role, expiry: expiry, signature: signature ?? Bytes())
    }

    /// Returns the answer to a tab's item; `nil` if it is no cryptographic request.
    package func answer(_ item: CBOR, entropy: UInt64) -> CBOR? {
        let (first, second, third) = (
            item[at: 2].content ?? Bytes(), item[at: 3].content ?? Bytes(), item[at: 4].content ?? Bytes()
        )
        func perform(_ operation: Cryptography.Operation) -> Bytes? {
            try? SimulatedCryptography(identity: key).perform(operation, entropy: entropy).get()
        }
        let result: Bytes?
        switch item[at: 0].content ?? Bytes() {
        case "sign": result = Self.signature(of: first, by: item[at: 3].isTrue ? secretKey : key)
        case "verify":
            result = PeerKey(bytes: first.storage).map { Self.signature(of: third, by: $0) } == second ? Bytes() : nil
        case "gcm":
            // The result must have the size of AES-GCM's, because the vault decodes no sealed key of another size.
            let (context, data) = (item[at: 5].content ?? Bytes(), item[at: 6].content ?? Bytes())
            let plain = Array(data.slice.dropLast(item[at: 2].isTrue ? 0 : 16))
            let tag = SHA256.hash([second.storage, third.storage, context.storage, plain].flatMap { $0 }).prefix(16)
            let tagged = Bytes(plain + tag)
            result = item[at: 2].isTrue ? tagged : tagged == data ? Bytes(plain) : nil
        case "agree":
            let own =
                item[at: 3].isTrue
                ? perform(.random(count: 32))?.storage : Curve25519.agreementKey(fromEd25519: key.bytes)
            result = own.map { Bytes($0 + zip($0, first.slice).map { $0 ^ $1 }) }
        case "random": result = perform(.random(count: Int(item[at: 2].number)))
        case _: return nil
        }
        return .item("answer", [item[at: 1], result.map { .bytes($0) } ?? .null])
    }
}

extension CBOR {
    /// The value of an integer, and otherwise 0.
    package var number: Int64 { if case .integer(let number) = self { number } else { 0 } }
}
