/// What the writer of a key had seen of it, which alone decides what the write means.
///
/// - A write over a value is an **edit**, and replaces only that value. Of concurrent edits, the latest shows.
/// - A write over nothing is a **creation**. It shows only if there is no edit and no older creation.
/// - Equal creations are one, so a creation does not return once it was replaced or deleted.
/// - Any other write that does not show is a **conflict**, and is stored until it is dismissed.
///
/// The registers of channels and ``Gossip/Node`` follow these rules.
package struct WriteBasis: Hashable, Sendable {
    /// What a write does.
    package enum Kind: UInt8, Sendable {
        /// Forgets a conflict, and changes no value.
        case dismissal
        case deletion
        case creation
        /// Stores a created value in another form. It ends together with that creation.
        case conversion
        case edit
    }

    package let kind: Kind
    package let seen: Bytes?
    /// Whether a creation counts only if the key has never had this value, as for the initial content of a container.
    package let isInitial: Bool
    /// Whether the value may be computed from the former one, so that an equal write is a conflict too.
    package let isRelative: Bool
    /// The same for equal creations and their conversions; for a dismissal, the conflict.
    package let identity: UInt64

    /// - Parameter nonce: A random number if the write is relative.
    package init(of value: Bytes?, seen: Bytes?, isInitial: Bool = false, nonce: UInt64? = nil) {
        kind = value == nil ? .deletion : seen == nil ? .creation : isInitial ? .conversion : .edit
        (self.seen, self.isInitial, isRelative) = (seen, isInitial, nonce != nil)
        identity = kind == .creation || kind == .conversion ? nonce ?? Self.hash(seen ?? value ?? Bytes()) : 0
    }

    package init(dismissing conflict: UInt64) {
        (kind, seen, isInitial, isRelative, identity) = (.dismissal, nil, false, false, conflict)
    }

    /// A hash that is part of the stored format.
    package static func hash(_ bytes: Bytes) -> UInt64 {
        var hash: KeyedHash = KeyedHash(KeyedHash.Key(0, 0))
        hash.mix(UInt64(UInt(bytes.count)))
        hash.mixWords(of: bytes)
        return hash.finish()
    }

    /// Returns another number for each pair.
    package static func mix(_ first: UInt64, _ second: UInt64) -> UInt64 {
        Random.finish(Random.finish(first) ^ second)
    }
}
