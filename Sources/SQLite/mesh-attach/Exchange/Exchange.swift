import FoundationEssentials
import MeshCore
import MeshTables

/// Exchanges the changes of a database with those of other nodes through a channel of a running node.
///
/// The channel signs, stores and delivers the changes. They are deleted from the ``SyncChannel`` once every database
/// has applied them. An instance serves one author ID of the database.
final class Exchange {
    let database: SharedDatabase
    let id: NodeID
    let path: String
    let channel: SyncChannel
    private let feed: ChangeFeed
    private let rewindCount: Int

    private(set) var admission: Admission = Admission()
    var peers: Peers = Peers()
    var mailbox: Mailbox = Mailbox()
    var status: PeerProgress
    var sent: SendState = SendState()
    /// The ID of the node, once it is known.
    var node: String?
    /// The earliest time of the next send, which limits their rate.
    var sendTime: Double = -.infinity
    /// The last local batch that the next send may include.
    var sendLimit: HybridLogicalClock.Stamp?
    var compactionTime: Double = Clocks.now
    /// The time since which the node has been connected.
    private(set) var connectionTime: Double?

    private var reassembler: Reassembler = Reassembler()
    /// The batches and the snapshot that have not been passed to the database yet.
    private var received: [Batch] = []
    private var snapshot: Bytes?
    /// The messages about peers and their changes that have been printed.
    private var printed: Set<String> = []

    init(_ database: SharedDatabase, path: String, channel: SyncChannel) {
        self.database = database
        self.id = database.author
        self.rewindCount = database.rewindCount
        self.path = path
        self.channel = channel
        self.feed = ChangeFeed(channel)
        self.status = PeerProgress(location: Bytes("\(ProcessInfo.processInfo.hostName):\(path)"))
    }

    deinit { feed.cancel() }

    /// Whether the database still has the author ID of this exchange, and all batches that it was given.
    ///
    /// A restore keeps the author ID if it undoes only remote changes.
    var isCurrent: Bool { database.author == id && database.rewindCount == rewindCount }

    var maySend: Bool { connectionTime != nil && Clocks.now >= sendTime }

    /// Prints a message about a lasting condition, unless it has been printed before.
    func printOnce(_ text: String) {
        if printed.insert(text).inserted { Console.print(text) }
    }

    /// Reads the changed keys of the channel, and returns whether there were any.
    func read() throws -> Bool {
        let updates = feed.take()
        if updates.hasReconnected {
            // After a reconnect, the node may have lost what was written to it.
            (sent, connectionTime) = (SendState(), Clocks.now)
            admission.reset()
            peers.reset()
            mailbox.reset()
        }
        for (key, value) in updates.values { read(key, value) }
        if let failure = updates.failure {
            connectionTime = nil
            throw SyncChannel.NodeUnavailable(folder: channel.folder, reason: failure)
        }
        return !updates.isEmpty
    }

    private func read(_ key: String, _ value: String) {
        let parts = key.split(separator: "/")
        // A channel may hold copies of statuses under numbers this high, which belong to no author.
        guard let number = parts.first.flatMap({ UInt64($0) }), number < 1 << 62 else { return }
        let author = NodeID(number)
        if author != id, admission.hold(key, value, of: author) { return }
        if author == id {
            readOwn(key, parts, value)
        } else {
            read(key, parts, value, of: author)
        }
    }

    /// Reads the keys of the databases that have turned out to be related, and reports the others.
    func admitPeers() throws {
        guard admission.isHolding || !admission.strangers.isEmpty else { return }
        var own = try identified(status)
        own.progress = try database.progress
        for (key, value) in admission.review(own: own, id: id, at: Clocks.unixTime) { read(key, value) }
        for location in admission.strangers { printOnce(Admission.notice(of: location)) }
    }

    /// Returns a status with the current facts by which other databases recognize this one.
    func identified(_ status: PeerProgress) throws -> PeerProgress {
        var new = status
        let node = try node ?? channel.node
        self.node = node
        new.origin = PeerProgress.origin(node: node, path: path)
        return new
    }

    private func readOwn(_ key: String, _ parts: [Substring], _ value: String) {
        if parts.count == 1, value.isEmpty { sent.hasStatus = false }
        if parts.count == 2, let number = Int(parts[1]) {
            // An envelope of an earlier process may have batches that a restored file lacks.
            if sent.outbox.envelope(number) == nil, let envelope: Envelope = Base64Codec.decode(value) {
                receive(envelope, from: id)
            }
            sent.outbox.record(number, exists: !value.isEmpty)
        }
        if let slot = Self.slot(parts) {
            mailbox.record(slot, exists: !value.isEmpty)
        } else if parts.count == 3, !value.isEmpty {
            sent.snapshotKeys.insert(key)
        }
    }

    private func read(_ key: String, _ parts: [Substring], _ value: String, of author: NodeID) {
        var batchIDs: [Envelope.BatchID] = []
        if parts.count == 1 {
            peers.record(status: value, of: author, at: Clocks.unixTime)
        } else if let slot = Self.slot(parts) {
            if slot.peer == id {
                mailbox.incoming[Mailbox.Slot(kind: slot.kind, peer: author)] =
                    Base64Codec.decode(value, version: ComparisonMessage.version)
            }
        } else if parts.count == 2, let envelope: Envelope = Base64Codec.decode(value) {
            batchIDs = envelope.completedBatchIDs
            receive(envelope, from: author)
        } else if status.snapshotSource == author, let envelope: Envelope = Base64Codec.decode(value) {
            receive(envelope, from: author, isSnapshot: true)
        }
        peers.record(key, of: author, batchIDs: value.isEmpty ? nil : batchIDs)
    }

    private static func slot(_ parts: [Substring]) -> Mailbox.Slot? {
        guard parts.count == 3, let kind = Mailbox.Kind(rawValue: String(parts[1])), let peer = UInt64(parts[2]) else {
            return nil
        }
        return Mailbox.Slot(kind: kind, peer: NodeID(peer))
    }

    private func receive(_ envelope: Envelope, from sender: NodeID, isSnapshot: Bool = false) {
        for part in envelope.parts {
            do {
                guard let bytes = reassembler.add(part) else { continue }
                if isSnapshot { snapshot = bytes } else { received.append(try Batch(bytes.storage)) }
            } catch {
                printOnce("changes from \(sender) stay in the channel: \(error)")
            }
        }
    }

    /// Passes the received changes to the database, which also retries those that wait for a table or column.
    func applyReceived() throws {
        // In this order, few batches have to wait for another one.
        received.sort { $0.stamp < $1.stamp }
        if try decodingError(of: { try database.apply(received) }) != nil {
            for batch in received {
                guard let error = try decodingError(of: { try database.apply([batch]) }) else { continue }
                printOnce("changes from \(batch.author) stay in the channel: \(error)")
            }
        }
        received = []
        if let snapshot, let error = try decodingError(of: { try database.resync(with: snapshot) }) {
            printOnce("a peer's snapshot cannot be used: \(error)")
        }
        snapshot = nil
    }

    /// Gives the database a new author ID if a peer has changes of the current one that it lacks.
    func detectRestore() throws {
        for peer in peers.statuses.values { try database.noteProgress(ofPeer: peer.progress) }
    }

    /// Returns an error that another attempt with the same bytes would repeat, and throws any other.
    private func decodingError(of body: () throws -> Void) throws -> TablesError? {
        do {
            try body()
            return nil
        } catch let error as TablesError {
            if case .malformed = error { return error }
            if case .newerFormat = error { return error }
            throw error
        }
    }
}
