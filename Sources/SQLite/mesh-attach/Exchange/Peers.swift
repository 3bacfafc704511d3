import MeshCore
import MeshTables

/// The other databases in a ``SyncChannel``, and the keys that they have written to it.
struct Peers {
    /// The time after which an offline database stops delaying compaction; 7 days, in seconds.
    static let timeout: UInt64 = 7 * 86_400

    /// The progress of the active peers, which excludes former IDs and peers that have timed out.
    private(set) var statuses: [NodeID: PeerProgress] = [:]
    /// For each peer, the time it was last seen to write, and the time in the progress that it wrote.
    private var lastSeen: [NodeID: (time: UInt64, written: UInt64)] = [:]
    /// The keys of each peer, with the batches that they offer.
    private var keys: [NodeID: [String: [Envelope.BatchID]]] = [:]
    /// The peers that use a newer format, whose keys are never deleted.
    private(set) var unreadable: Set<NodeID> = []
    /// The IDs that no file on this node has any longer.
    private var formerIDs: Set<NodeID> = []

    /// Records a peer's progress; an empty string means that it was deleted.
    mutating func record(status text: String, of author: NodeID, at now: UInt64) {
        let status: PeerProgress? = Base64Codec.decode(text)
        statuses[author] = status
        if status == nil, !text.isEmpty { unreadable.insert(author) } else { unreadable.remove(author) }
        guard let status, status.time != lastSeen[author]?.written else { return }
        // Use the peer's clock only for its first report, and the local clock after that.
        lastSeen[author] = (lastSeen[author] == nil ? min(status.time, now) : now, status.time)
    }

    /// Returns by how many seconds a peer's clock was ahead of this machine's at its last report, if that is too much.
    ///
    /// A clock that is behind looks like a delay, so only that machine itself can report it.
    func clockLead(of peer: NodeID) -> UInt64? {
        let (now, tolerance) = (Clocks.unixTime, UInt64(SharedDatabase.clockTolerance.nanoseconds / 1_000_000_000))
        return statuses[peer].flatMap { $0.time > now + tolerance ? $0.time - now : nil }
    }

    /// Records the batches that a key offers; `nil` means that it was deleted.
    mutating func record(_ key: String, of author: NodeID, batchIDs: [Envelope.BatchID]?) {
        keys[author, default: [:]][key] = batchIDs
    }

    /// Removes the peers that have timed out, and those whose origin shows that they are former IDs.
    mutating func removeInactive(at now: UInt64, isFormer: (_ origin: Bytes) -> Bool) {
        formerIDs.subtract(statuses.keys)
        formerIDs.formUnion(statuses.filter { isFormer($0.value.origin) }.keys)
        statuses = statuses.filter {
            !formerIDs.contains($0.key) && lastSeen[$0.key, default: (0, 0)].time + Self.timeout > now
        }
    }

    /// The batches in the envelopes of the active peers.
    var offeredBatchIDs: [Envelope.BatchID] { statuses.keys.flatMap { keys[$0]?.values.flatMap { $0 } ?? [] } }

    /// Returns the keys of databases that are no longer active peers.
    ///
    /// - Parameter onlyFormer: Whether to leave the keys of databases whose status may not have been read yet.
    func staleKeys(onlyFormer: Bool) -> [String] {
        keys.filter { statuses[$0.key] == nil && !unreadable.contains($0.key) }
            .filter { !onlyFormer || formerIDs.contains($0.key) }.flatMap { $0.value.keys }.sorted()
    }

    /// Clears all peers and keys after a reconnect, which delivers all current keys again.
    mutating func reset() { (statuses, keys) = ([:], [:]) }
}
