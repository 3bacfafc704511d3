import FoundationEssentials
import MeshCore
import MeshTables

/// Publishing batches, snapshots and the status, and deleting what all peers have applied.
extension Exchange {
    /// What has been written to the channel since the node was connected.
    struct SendState {
        var outbox: RetainedEnvelopes = RetainedEnvelopes()
        var hasStatus: Bool = false
        /// The last batch that the copy of the sidecar covers.
        var sidecarStamp: HybridLogicalClock.Stamp = .zero
        /// The batches that need not be sent, because they are in an envelope or all peers have them.
        var published: SyncProgress = SyncProgress()
        /// The batches that all peers had applied when envelopes were last written.
        var shared: SyncProgress = SyncProgress()
        /// The peers at that time, with their formats.
        var formats: [NodeID: UInt64] = [:]
        /// The keys that hold parts of this database's snapshot, and the incarnations of the peers that requested it.
        var snapshotKeys: Set<String> = []
        var served: Set<UInt64> = []
        var statusTime: Double = 0
        var cleanupTime: Double = Clocks.now
        /// The time at which to send the batches that their authors have not offered to a new peer.
        var relayTime: Double?
    }

    /// The seconds between progress reports and between cleanups, which are rare because each channel batch uses
    /// memory permanently.
    private static let statusInterval: Double = 5
    private static let cleanupInterval: Double = 30
    /// The seconds that the authors of batches get to offer them to a new peer, before their other holders do.
    private static let relayDelay: Double = 10
    /// The number of sends allowed in a burst, after which the rate is limited to one per second.
    private static let burst: Double = 20

    /// Writes what the peers need, and returns whether that was everything.
    func send() throws -> Bool {
        let now = Clocks.now
        try updatePeers()
        let progress = try database.progress
        let isCleanupDue = now - sent.cleanupTime > Self.cleanupInterval
        let isDone = try fillOutbox(progress)
        // The batches of a new author ID belong under that ID's keys.
        guard isCurrent else { return false }
        if isCleanupDue, !peers.statuses.isEmpty { sent.outbox.remove(heldBy: sent.shared) }
        let new = try statusToPublish(progress)
        let requesters = Set(peers.statuses.values.filter { $0.snapshotSource == id }.map { $0.incarnation })
        let snapshotWrites = try snapshotWrites(for: requesters)
        var writes: [SyncChannel.Write] = new.map { [("\(id.rawValue)", Base64Codec.encode($0))] } ?? []
        let sendsRows: Bool = !sent.outbox.changed.isEmpty || !snapshotWrites.isEmpty
        let sidecar: SidecarCopy? = database.sidecarCopy.flatMap {
            sendsRows && $0.stamp != sent.sidecarStamp ? $0 : nil
        }
        if let sidecar {
            writes.append((SidecarCopy.key(of: id), Base64Codec.encode(sidecar, version: SidecarCopy.version)))
        }
        writes += sent.outbox.changed.sorted().map {
            ("\(id.rawValue)/\($0)", sent.outbox.envelope($0).map { Base64Codec.encode($0) })
        }
        writes += snapshotWrites + mailbox.writes(of: id)
        writes += isDone ? peers.staleKeys(onlyFormer: !isCleanupDue).map { ($0, nil) } : []
        try channel.write(writes)

        sent.outbox.markWritten()
        mailbox.markWritten()
        for (key, value) in snapshotWrites {
            if value == nil { sent.snapshotKeys.remove(key) } else { sent.snapshotKeys.insert(key) }
        }
        sent.served = requesters
        if let new { (status, sent.hasStatus, sent.statusTime) = (new, true, now) }
        if let sidecar { sent.sidecarStamp = sidecar.stamp }
        if isCleanupDue { sent.cleanupTime = now }
        if isDone, !writes.isEmpty { sendTime = max(sendTime, now - Self.burst) + 1 }
        if sendLimit != nil { (sendLimit, sendTime) = (nil, max(sendTime, Clocks.now + 0.25)) }
        return isDone
    }

    /// Tells the peers that this database neither sends nor applies changes; the next ``send()`` ends that.
    func announcePause() throws {
        guard !status.isPaused else { return }
        var new: PeerProgress = try identified(status)
        (new.isPaused, new.progress, new.time) = (true, try database.progress, Clocks.unixTime)
        new.compacted = try database.compacted
        try channel.write([("\(id.rawValue)", Base64Codec.encode(new))])
        status = new
    }

    /// Deletes the logged batches that all peers have applied, unless that was done recently.
    func compactIfDue() throws {
        guard Clocks.now - compactionTime > Self.cleanupInterval, peers.unreadable.isEmpty else { return }
        let progress = try database.progress
        try database.compact(heldBy: peers.statuses.map { $0.value.progress(of: $0.key, knownTo: progress) })
        try database.freeValues(unusedBy: peers.statuses.values.map { Set($0.unusedNames) })
        compactionTime = Clocks.now
    }

    // MARK: - Peers

    /// Removes the inactive peers, and announces new ones.
    private func updatePeers() throws {
        let node = try node ?? channel.node
        self.node = node
        let prefix = Bytes("\(node) ")
        status.origin = PeerProgress.origin(node: node, path: path)
        peers.removeInactive(at: Clocks.unixTime) { [own = status.origin, channel] origin in
            guard origin != own, origin.hasPrefix(prefix) else { return origin == own }
            // A file of this node was moved or deleted, unless its attachment runs in another container.
            let path = String(decoding: origin.slice.dropFirst(prefix.count), as: UTF8.self)
            return !FileManager.default.fileExists(atPath: path)
                && !ControlSocket.isListening(node: channel.folder, database: path)
        }
        for (author, peer) in peers.statuses where sent.formats[author] != peer.format {
            Console.print("\(peer.location) is attached as well\(peer.incompatibility.map { ", but \($0)" } ?? "")")
        }
        for author in peers.unreadable {
            printOnce("the status of \(author) was written by a newer mesh; upgrade this machine")
        }
    }

    /// Returns this database's progress if it should be published now.
    private func statusToPublish(_ progress: SyncProgress) throws -> PeerProgress? {
        var new = try identified(status)
        (new.progress, new.isPaused) = (progress, false)
        new.compacted = try database.compacted
        new.snapshotSource =
            peers.statuses.sorted { $0.key < $1.key }.first { !progress.covers($0.value.compacted) }?.key
        // The status must fit in one channel batch. Without these, values are only kept longer.
        new.unusedNames = Array(database.unusedNames.sorted().prefix(1_000))
        new.time = Clocks.unixTime
        // Local changes alone need no report, because peers see them in the envelopes.
        let hasChanged =
            new.compacted != status.compacted || new.progress.without(id) != status.progress.without(id)
            || new.unusedNames != status.unusedNames
            || new.time > status.time + 86_400
        let isDue = hasChanged && Clocks.now - sent.statusTime > Self.statusInterval
        return !sent.hasStatus || status.isPaused || new.snapshotSource != status.snapshotSource || isDue ? new : nil
    }

    // MARK: - Batches

    /// Adds envelopes with the batches that peers lack to the outbox.
    ///
    /// - Returns: Whether all such batches were added.
    private func fillOutbox(_ progress: SyncProgress) throws -> Bool {
        let (known, present) = (Set(sent.formats.keys), Set(peers.statuses.keys))
        sent.formats = peers.statuses.mapValues { $0.format }
        let peerProgress = peers.statuses.map { $0.value.progress(of: $0.key, knownTo: progress) }
        guard let first = peerProgress.first else { return true }
        let shared = peerProgress.reduce(first) { $0.intersection(with: $1) }
        if known != present { sent.relayTime = Clocks.now + Self.relayDelay }
        // Resend if a new peer lacks more, or if a departed peer's envelopes will be deleted.
        if !shared.covers(sent.shared) || !known.isSubset(of: present) {
            sent.published = sent.published.intersection(with: shared)
        }
        sent.shared = shared
        let compacted = try database.compacted
        if let time = sent.relayTime, Clocks.now > time {
            try relay(after: shared.union(with: compacted))
            sent.relayTime = nil
        }
        sent.published = sent.published.union(with: shared).union(with: compacted)
        while sent.outbox.changed.count < 256 {
            let batches = try database.batches(after: sent.published)
            if batches.isEmpty { return true }
            for batch in batches {
                if batch.author == id, let sendLimit, batch.stamp > sendLimit { return true }
                sent.published[batch.author] = batch.stamp
                // Peers send their own batches. Batches of an absent author, such as this file's former ID, have no
                // other sender.
                if batch.author == id || !present.contains(batch.author) { sent.outbox.add(batch) }
            }
        }
        return false
    }

    /// Adds the batches of peers that are in no envelope, because their author is offline or gone.
    private func relay(after start: SyncProgress) throws {
        let offered = Set(peers.offeredBatchIDs + sent.outbox.batchIDs)
        var position = start.union(with: try database.progress.only(id))
        while case let batches = try database.batches(after: position), !batches.isEmpty {
            for batch in batches {
                position[batch.author] = batch.stamp
                let isOffered = offered.contains(Envelope.BatchID(author: batch.author, stamp: batch.stamp.rawValue))
                if !isOffered, peers.statuses[batch.author] != nil { sent.outbox.add(batch) }
            }
        }
    }

    /// Returns the writes that publish a snapshot for a new requester, or delete it when no peer needs it.
    private func snapshotWrites(for requesters: Set<UInt64>) throws -> [SyncChannel.Write] {
        guard requesters.isEmpty || !requesters.isSubset(of: sent.served) else { return [] }
        let parts = requesters.isEmpty ? [] : Envelope.parts(of: try database.snapshot(), id, .random(in: 1 ... .max))
        let writes: [SyncChannel.Write] = parts.map {
            ("\(id.rawValue)/state/\($0.index)", Base64Codec.encode(Envelope([$0])))
        }
        return writes + sent.snapshotKeys.subtracting(writes.map { $0.key }).sorted().map { ($0, nil) }
    }
}
