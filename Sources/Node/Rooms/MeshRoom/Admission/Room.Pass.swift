package import MeshCore
package import MeshCryptography
package import MeshSignalling

extension Room {
    /// What a pass allows.
    package enum Role: UInt8, Tagged, Comparable {
        /// Reads everything, and changes nothing.
        case reader
        /// Also writes and sends messages.
        case writer
        /// A native node, which also speaks for the members of its cluster.
        case member

        package static func < (left: Role, right: Role) -> Bool { left.rawValue < right.rawValue }
    }

    /// The proof that a key may be in a room: a chain of grants from the room's issuer to that key.
    ///
    /// Each grant is signed by the subject of the one before, and can only narrow its role and its expiry. A link holds
    /// the private key at the end of a chain, so whoever opens it extends the chain to a key of their own, offline.
    ///
    /// Source: Ellison et al., "SPKI Certificate Theory", RFC 2693, section 6.3 (reduction of a chain).
    package struct Pass: Hashable, FieldListable, WireCodable {
        /// One signed step of a chain.
        struct Grant: Hashable, FieldListable, WireCodable {
            let subject: PeerKey
            let role: Role
            let expiry: UInt64
            var signature: Bytes = Bytes()

            func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(subject, role, expiry, signature) }
        }

        /// The most grants in a pass.
        package static var lengthLimit: Int { 6 }
        private static var context: Bytes { "room grant" }

        /// The key that names the room.
        package let issuer: PeerKey
        private var grants: [Grant] = []

        /// Creates the pass of the issuer itself.
        package init(issuer: PeerKey) { self.issuer = issuer }

        /// Returns the pass that the secret of a link holds, without verifying its signatures.
        ///
        /// - Parameter secretKey: The public key of the link's secret.
        package init(link: RoomLink, secretKey: PeerKey) throws(Failure) {
            self = try Self.invitation(in: link) ?? Pass(issuer: secretKey)
            guard holder == secretKey else { throw Failure(.badLink, "its token belongs to another secret") }
        }

        /// Returns the pass in a link's token; `nil` for the owner's link, which has none.
        package static func invitation(in link: RoomLink) throws(Failure) -> Pass? {
            guard let token = link.token else { return nil }
            guard let bytes = Bytes(hexadecimal: token), let pass = decode(Pass.self, from: bytes),
                pass.length < lengthLimit
            else { throw Failure(.badLink, "its token is damaged") }
            return pass
        }

        package var holder: PeerKey { grants.last?.subject ?? issuer }
        package var role: Role { grants.reduce(.member) { min($0, $1.role) } }
        /// The end of the pass in seconds since 1970; `UInt64.max` if it has none.
        package var expiry: UInt64 { grants.reduce(.max) { min($0, $1.expiry) } }
        /// The number of grants.
        package var length: Int { grants.count }
        /// The pass as the `token` of a link whose secret is that of the ``holder``.
        package var token: Bytes { Room.encode(self).hexadecimalText }

        package func isExpired(at now: Instant) -> Bool { expiry <= UInt64(clamping: now.nanoseconds / 1_000_000_000) }

        /// Returns what the ``holder`` must sign for ``granting(_:role:expiry:signature:)``.
        package func request(for key: PeerKey, role: Role, expiry: UInt64) -> Cryptography.Operation {
            .sign(text(of: Grant(subject: key, role: role, expiry: expiry)), context: Self.context)
        }

        /// Returns the pass of another key.
        package func granting(_ key: PeerKey, role: Role, expiry: UInt64, signature: Bytes) -> Pass {
            var pass = self
            pass.grants.append(Grant(subject: key, role: role, expiry: expiry, signature: signature))
            return pass
        }

        /// The verifications that must all succeed for the pass to be authentic.
        package var verifications: [Cryptography.Operation] {
            var signer = issuer
            return grants.map { grant in
                defer { signer = grant.subject }
                return .verify(text(of: grant), context: Self.context, signature: grant.signature, signer: signer)
            }
        }

        private func text(of grant: Grant) -> Bytes {
            var writer = WireWriter()
            writer.fields(issuer, grant.subject, grant.role, grant.expiry)
            return Bytes(writer.take())
        }

        package func list<Sink: FieldSink>(into sink: inout Sink) { sink.fields(issuer, grants) }

        package init(from reader: inout WireReader) throws(WireError) {
            issuer = try PeerKey(from: &reader)
            grants = try reader.list(limit: Self.lengthLimit)
            guard holder.id.word0 != 0 else { throw .invalid("a key with the reserved id") }
        }
    }
}

extension Room.Pass.Grant {
    init(from reader: inout WireReader) throws(WireError) {
        self.init(
            subject: try PeerKey(from: &reader), role: try Room.Role(from: &reader), expiry: try reader.number(),
            signature: try reader.bytes(limit: Cryptography.signatureByteCount))
    }
}
