package import MeshCore
package import MeshCryptography

extension DHT {
    /// One version of a key, signed by its origin: a value, or the tombstone of a deletion.
    ///
    /// An expired record loses its value and acts as a tombstone, so that the versions before it do not come back.
    /// A record with few replicas is also kept without its value by the other nodes near its key, so that readers and
    /// writers know its sequence number while the replicas are down.
    package struct Record: Equatable, FieldListable, WireCodable, CustomStringConvertible {
        package var key: Key
        /// The writer.
        package var origin: PeerKey
        /// The version, from 1; it is always 1 for an immutable value.
        package var sequence: UInt64
        /// The writer's clock, which orders records with the same sequence number.
        package var written: Instant
        /// When the value expires; `distantFuture` if it does not.
        package var expires: Instant
        /// When the record may be forgotten, which is no earlier than for any version that it replaces.
        package var retainedUntil: Instant
        package var replicas: Int
        /// The SHA-256 of the value; `nil` for a deletion.
        package var valueHash: Hash256?
        package var signature: Bytes
        /// The value; `nil` in a tombstone and on a node that is no replica.
        ///
        /// The signature covers only its hash.
        package var value: Bytes?

        /// The context of the signatures of records.
        package static var context: Bytes { "dht record 1" }

        /// Creates an unsigned record that never expires.
        package init(key: Key, value: Bytes?, origin: PeerKey, sequence: UInt64, written: Instant, replicas: Int) {
            self.key = key
            self.origin = origin
            self.sequence = sequence
            self.written = written
            self.expires = .distantFuture
            self.retainedUntil = .distantFuture
            self.replicas = replicas
            self.valueHash = value.map { Hash256(hashing: $0.storage) }
            self.signature = Bytes()
            self.value = value
        }

        /// What the origin signs: every field but the signature and the value.
        package var signedBytes: Bytes {
            var writer = WireWriter()
            listSignedFields(into: &writer)
            return Bytes(writer.take())
        }

        package var isDeletion: Bool { valueHash == nil }

        /// The bytes that count against the origin's quota.
        package var byteCount: Int { 200 + key.name.count + (value?.count ?? 0) }

        /// Returns the value unless it was deleted or has expired.
        package func value(at now: Instant) -> Bytes? {
            #if MUTANTS
            if Mutant.dhtExpiryIgnored.isEnabled { return value }
            #endif
            return now < expires ? value : nil
        }

        /// The record without its value.
        package var header: Record {
            var header = self
            header.value = nil
            return header
        }

        /// Returns whether this version has a value, even if this copy lacks it.
        package func isLive(at now: Instant) -> Bool { !isDeletion && now < expires }

        /// Identifies a complete copy, so that a node need not send it to one that has it; otherwise 0.
        var fingerprint: UInt64 { value != nil || isDeletion ? KeyedHash.hash(signature, .open) : 0 }

        /// Returns whether this record replaces another of the same key.
        ///
        /// All nodes agree on this total order.
        package func supersedes(_ other: Record) -> Bool {
            if sequence != other.sequence { return sequence > other.sequence }
            if key.kind == .immutable, expires != other.expires { return expires > other.expires }
            if key.kind == .immutable, replicas != other.replicas { return replicas > other.replicas }
            if written != other.written { return written > other.written }
            return other.signature < signature
        }

        /// Returns whether two records are the same version, with or without its value.
        package func isSameVersion(as other: Record) -> Bool { signature == other.signature }

        /// Whether the fields are consistent and the origin may write the key; the signature is checked separately.
        ///
        /// - Complexity: O(size of the value).
        package var isWellFormed: Bool {
            guard sequence > 0, replicas > 0, replicas <= DHT.replicaLimit, expires <= retainedUntil,
                signature.count == Cryptography.signatureByteCount
            else { return false }
            if let value, Hash256(hashing: value.storage) != valueHash { return false }
            switch key.kind {
            case .named: return true
            case .owned:
                #if MUTANTS
                if Mutant.dhtOwnerUnchecked.isEnabled { return true }
                #endif
                return key.owner == origin
            case .immutable: return sequence == 1 && valueHash?.bytes == key.name.storage
            }
        }

        private func listSignedFields<Sink: FieldSink>(into sink: inout Sink) {
            sink.fields(key, origin, sequence, written)
            sink.fields(expires, retainedUntil, replicas, valueHash)
        }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            listSignedFields(into: &sink)
            sink.fields(signature, value)
        }

        package init(from reader: inout WireReader) throws(WireError) {
            key = try Key(from: &reader)
            origin = try PeerKey(from: &reader)
            sequence = try reader.number()
            written = try Instant(from: &reader)
            expires = try Instant(from: &reader)
            retainedUntil = try Instant(from: &reader)
            replicas = try Int(from: &reader)
            valueHash = try reader.flag() ? try Hash256(from: &reader) : nil
            signature = try reader.bytes(limit: Cryptography.signatureByteCount)
            value = try reader.flag() ? try reader.bytes(limit: DHT.valueByteLimit) : nil
        }

        package var description: String {
            let content = value.map { $0.count > 40 ? "\($0.count) bytes" : $0.description }
            return "\(key.description)@\(sequence) \(content ?? (isDeletion ? "deleted" : "without its value"))"
        }
    }
}
