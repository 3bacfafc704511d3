import MeshCore

/// The comparison messages between this database and its peers: one request and one reply each way, under a key each.
struct Mailbox {
    /// The middle part of a key.
    enum Kind: String {
        case request, reply
    }

    /// The place of a message, named after the other database.
    struct Slot: Hashable {
        let kind: Kind
        let peer: NodeID
    }

    /// The messages from the peers.
    var incoming: [Slot: ComparisonMessage] = [:]
    private(set) var outgoing: [Slot: ComparisonMessage] = [:]
    /// The slots whose keys must be written or deleted.
    private var changed: Set<Slot> = []

    /// Sends a message, or with `nil` withdraws the previous one.
    mutating func send(_ message: ComparisonMessage?, as kind: Kind, to peer: NodeID) {
        let slot = Slot(kind: kind, peer: peer)
        if message != nil || outgoing[slot] != nil { changed.insert(slot) }
        outgoing[slot] = message
    }

    /// Records whether the node has an outgoing message, and schedules a write if it should be otherwise.
    mutating func record(_ slot: Slot, exists: Bool) {
        if exists != (outgoing[slot] != nil) { changed.insert(slot) }
    }

    func writes(of author: NodeID) -> [SyncChannel.Write] {
        changed.map { slot in
            let value = outgoing[slot].map { Base64Codec.encode($0, version: ComparisonMessage.version) }
            return ("\(author.rawValue)/\(slot.kind.rawValue)/\(slot.peer.rawValue)", value)
        }
    }

    mutating func markWritten() { changed = [] }

    /// Prepares for a reconnect, after which the node may have lost what was written to it.
    mutating func reset() {
        incoming = [:]
        changed.formUnion(outgoing.keys)
    }
}
