package import MeshCore
package import MeshCryptography

extension Vault {
    /// One version of an object's contents, signed by its writer under one policy.
    package struct Value: Equatable, FieldListable, WireCodable {
        /// The policy that authorises the writer, and whose key encrypts the header.
        @Indirect package var policy: Policy
        /// The signer.
        package var writer: PeerKey
        /// Orders the values of one policy.
        ///
        /// It is 0 for a value that the owner carried over from the previous policy, and otherwise at least the
        /// writer's clock.
        package var version: UInt64
        package var isDeleted: Bool = false
        /// The encoded ``Header``, encrypted in the private space.
        package var header: Bytes
        /// The hashes of the chunks as they are stored.
        package var chunks: [Hash256] = []
        package var signature: Bytes = Bytes()

        /// The context of the writer's signature.
        package static var context: Bytes { "vault value" }

        package init(policy: Policy, writer: PeerKey, version: UInt64, header: Bytes) {
            self.policy = policy
            (self.writer, self.version, self.header) = (writer, version, header)
        }

        /// What the writer signs, which includes the policy.
        package var signedBytes: Bytes {
            var writer = WireWriter()
            listSignedFields(into: &writer)
            return Bytes(writer.take())
        }

        /// Returns whether this value replaces another one of the same object.
        ///
        /// The policy comes first, so a revoked writer gains nothing by signing under a policy that still lists it.
        func isAfter(_ other: Value) -> Bool {
            #if MUTANTS
            if Mutant.vaultValueOrderIgnoresEpoch.isEnabled, min(version, other.version) > 0, version != other.version {
                return version > other.version
            }
            #endif
            if policy.signature != other.policy.signature { return policy.isAfter(other.policy) }
            return version != other.version ? version > other.version : other.signature < signature
        }

        private func listSignedFields<Sink: FieldSink>(into sink: inout Sink) {
            sink.fields(policy, writer, version, isDeleted)
            sink.fields(header, chunks)
        }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            listSignedFields(into: &sink)
            sink.field(signature)
        }

        package init(from reader: inout WireReader) throws(WireError) {
            policy = try Policy(from: &reader)
            writer = try PeerKey(from: &reader)
            version = try reader.number()
            isDeleted = try reader.flag()
            header = try reader.bytes(limit: Vault.inlineByteLimit + Vault.nameByteLimit + 256)
            chunks = try reader.list(limit: Vault.chunkLimit)
            signature = try reader.bytes(limit: Cryptography.signatureByteCount)
        }
    }

    /// The part of a value that the epoch's key protects.
    ///
    /// A new epoch encrypts only this part again.
    package struct Header: Equatable, FieldListable, WireCodable {
        package var name: Bytes
        /// The size of the value.
        package var byteCount: Int = 0
        /// The value, if it has no chunks.
        package var inline: Bytes = Bytes()
        /// The key of the chunks, which no other value uses; empty if there are none or they are not encrypted.
        package var chunkKey: Bytes = Bytes()

        package init(name: Bytes, inline: Bytes = Bytes()) {
            (self.name, self.inline, byteCount) = (name, inline, inline.count)
        }

        package func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(name, byteCount, inline, chunkKey) }

        package init(from reader: inout WireReader) throws(WireError) {
            name = try reader.bytes(limit: Vault.nameByteLimit)
            byteCount = try Int(from: &reader)
            inline = try reader.bytes(limit: Vault.inlineByteLimit)
            chunkKey = try reader.bytes(limit: Cryptography.keyByteCount)
        }
    }
}
