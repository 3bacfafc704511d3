package import MeshCore

/// One copy of a database that has one writer at a time; see docs/internals/one-writer.md.
///
/// Invariants:
/// - After each step the file is writable exactly if the record says `isWriter`, unless an application has its lock.
/// - A follower's file changes only by a whole transfer whose result has the sender's checksum.
/// - Before a transfer replaces contents that its sender has never had, those are saved as a copy. It stays
///   unless the new contents have all its rows.
package struct Replica<Store: ReplicaStore> {
    /// Another copy with the same name.
    package struct Peer: Sendable {
        let member: UInt64
        package fileprivate(set) var node: NodeID
        package fileprivate(set) var heardAt: Instant
        fileprivate(set) var database: UInt64
        fileprivate(set) var term: Term
        fileprivate(set) var status: ReplicaMessage.Status
        /// Whether a new member has appeared on its node since it was last heard.
        fileprivate var hasSuccessor: Bool = false

        package var location: Location { status.location }
    }

    /// The time between two statuses to the known peers, and to all nodes; guesses.
    private static var statusIntervals: (known: Interval, all: Interval) { (.seconds(1), .seconds(5)) }
    /// After this silence a peer counts as unreachable; it has missed five statuses.
    static var silence: Interval { .seconds(5) }
    /// After this silence a peer is forgotten, as among several writers.
    private static var memory: Interval { hour * 7 * 24 }
    private static var hour: Interval { .seconds(3_600) }

    package var store: Store
    package var location: Location = Location()
    package private(set) var record: RoleRecord
    package private(set) var peers: SortedMap<UInt64, Peer> = SortedMap()
    /// The messages to send to a node, or to all, and the events to report; the driver removes them.
    package var outgoing: [(content: [UInt8], node: NodeID?)] = []
    package var notices: [ReplicaNotice] = []
    /// When a follower was last known to have had the writer's contents.
    package internal(set) var syncedAt: Instant?

    /// Whether a follower's file has changed without a commit, and is not repaired yet.
    package internal(set) var isDamaged: Bool = false

    /// Whether a writer's file has changed without a commit, and no verification has said so yet.
    var hasUntoldChange: Bool = false

    var isStopping: Bool = false
    var table: PageTable = PageTable()
    /// The ``Position/count`` of a writer.
    var changeCount: UInt64 = 0
    /// When the file will have been idle for long enough; `nil` if all its commits are in the file itself.
    var checkpointTime: Instant? = .zero
    var nextMark: Instant = .zero
    var uploads: SortedMap<UInt64, Upload> = SortedMap()
    var download: Download?
    /// The earliest time for another download after one has failed.
    var nextDownload: Instant = .zero
    /// The checksum that has caused the last download, which may have brought later commits; `nil` after a new status.
    var fetchedFor: UInt64?
    var attempt: TakeOver?
    /// See ``ReplicaMessage/Status``.
    ///
    /// The open questions are answered by the next download that begins.
    var questions: (own: UInt64, open: [UInt64], answered: [UInt64]) = (0, [], [])
    /// The last status that the peers were sent, and when the next ones are due.
    private var announced: (status: ReplicaMessage.Status, term: Term)?
    private var nextStatus: (known: Instant, all: Instant) = (.zero, .zero)

    /// - Parameters:
    ///   - record: What the store has saved.
    ///   - isSameFile: Whether the file is the one for which it was saved, as opposed to a copy or a new one.
    package init(_ store: Store, record: RoleRecord, isSameFile: Bool = true, at now: Instant) throws(Store.Failure) {
        self.store = store
        self.record = record
        for known in record.knownPeers {
            let silence: Interval = Self.silence + Self.hour * Int64(UInt16(clamping: known.silentHours))
            peers[known.member] = Peer(
                member: known.member, node: known.node, heardAt: now - silence, database: record.database, term: Term(),
                status: ReplicaMessage.Status(location: known.location))
        }
        try start(isSameFile: isSameFile, at: now)
    }

    package var checksum: UInt64 { table.checksum }
    package var byteCount: Int { table.pageCount * table.pageSize }

    var position: Position {
        guard !record.isWriter else { return Position(term: record.term.number, count: changeCount) }
        return record.marks.last { $0.id == checksum }?.position ?? .unknown
    }

    /// Whether a peer is a copy of another database; a new follower is of none yet.
    package func isForeign(_ peer: Peer) -> Bool {
        peer.database != record.database && peer.database != 0 && record.database != 0
    }

    package func isReachable(_ peer: Peer, at now: Instant) -> Bool { now - peer.heardAt < Self.silence }

    /// Whether a peer is the writer of the present term, as far as this member knows.
    package func isWriter(_ peer: Peer) -> Bool { peer.member == record.term.writer && !isForeign(peer) }

    /// Whether a peer has recently said that it writes in the present term.
    package func isWriting(_ peer: Peer, at now: Instant) -> Bool {
        peer.status.isWriter && peer.term == record.term && isReachable(peer, at: now)
    }

    /// The age of the oldest change of this file that a peer lacks; `nil` if that is unknown.
    package func lag(of peer: Peer, at now: Instant) -> Interval? { table.lag(of: peer.status.checksum, at: now) }

    // MARK: - Steps

    /// Looks for commits, and does whatever is due.
    ///
    /// Call it many times a second, and after each batch of messages.
    package mutating func advance(at now: Instant) throws(Store.Failure) {
        defer { announce(at: now) }
        try refresh(at: now)
        try enforceRole(at: now)
        try advanceDownload(at: now)
        try advanceTakeOver(at: now)
        try enforceRole(at: now)
        try keepFileCurrent(at: now)
        expireUploads(at: now)
        try rememberPeers(at: now)
        invariant(!record.isWriter || record.term.writer == record.member, "a writer writes in its own term")
        invariant(!record.isWriter || download == nil, "a writer's file is never replaced")
    }

    private mutating func rememberPeers(at now: Instant) throws(Store.Failure) {
        var known: [RoleRecord.KnownPeer] = []
        for (member, peer) in peers {
            let silence: Interval = now - peer.heardAt
            // A file that is attached anew is another member, and its predecessor never returns.
            let isGone: Bool =
                silence > Self.memory || peer.hasSuccessor && !isReachable(peer, at: now) && !isWriter(peer)
            if isGone { peers[member] = nil }
            guard !isGone, !isForeign(peer) else { continue }
            let hours: UInt64 = UInt64(clamping: silence.nanoseconds / Self.hour.nanoseconds)
            known.append(
                RoleRecord.KnownPeer(member: member, node: peer.node, silentHours: hours, location: peer.location))
        }
        try change { $0.knownPeers = known }
    }

    package mutating func receive(_ content: [UInt8], from node: NodeID, at now: Instant) throws(Store.Failure) {
        guard let message = ReplicaMessage(decoding: content) else { return notices.append(.unreadable(from: node)) }
        guard message.sender != record.member else { return try noteOwnNode(node) }
        guard [0, record.member].contains(message.receiver) else { return }
        if case .status(let status) = message.body { return try note(status, in: message, from: node, at: now) }
        guard message.database == record.database, message.term == record.term, peers.contains(message.sender) else {
            return
        }
        switch message.body {
        case .status: break
        case .request(let request): try serve(request, of: message.sender, at: now)
        case .chunk(let id, let transfer, let offset, let bytes): try take(bytes, at: offset, of: transfer, id, now)
        case .unknown(let id): restartDownload(id, at: now)
        case .takeOver: try handOver(to: message.sender, at: now)
        }
    }

    private mutating func note(
        _ status: ReplicaMessage.Status, in message: ReplicaMessage, from node: NodeID, at now: Instant
    ) throws(Store.Failure) {
        let former: Peer? = peers[message.sender]
        let peer: Peer = Peer(
            member: message.sender, node: node, heardAt: now, database: message.database, term: message.term,
            status: status)
        for (member, old) in peers where old.node == node && former == nil { peers[member]?.hasSuccessor = true }
        peers[message.sender] = peer
        if former.map({ isReachable($0, at: now) }) != true { nextStatus.known = now }
        if record.database == 0 { try change { $0.database = message.database } }
        if status.isWriter || record.isSuccessor { fetchedFor = nil }
        if isForeign(peer), former?.database != peer.database { notices.append(.foreign(on: node)) }
        guard message.database == record.database, record.database != 0 else { return }
        if message.term.supersedes(record.term) { try adopt(message.term, at: now) }
        guard isWriting(peer, at: now) else { return }
        if status.checksum == checksum, !record.hasOwnChanges, record.hasContents { noteSync(at: now) }
        if status.question != 0, !(questions.open + questions.answered).contains(status.question) {
            try rescan(at: now)
            ask(status.question)
        }
    }

    mutating func noteSync(at now: Instant) { if exchange(&syncedAt, with: now) == nil { notices.append(.synced) } }

    // MARK: - The file and the record

    mutating func refresh(at now: Instant) throws(Store.Failure) {
        // Before the next commit, whose pages would hide what was overwritten.
        if try store.wasTouched() { try compareSnapshot(at: now) }
        guard let changes = try store.readChanges(rescanning: false) else { return }
        table.apply(changes, at: now)
        (changeCount, checkpointTime) = (changeCount &+ 1, now + Self.idleTime)
    }

    /// Reads the whole file again, to find what has changed without a commit.
    package mutating func rescan(at now: Instant) throws(Store.Failure) {
        try refresh(at: now)
        try compareSnapshot(at: now)
    }

    /// A file that differs from its hashes is damaged or was overwritten.
    ///
    /// A follower then fetches the pages again. A writer begins a new branch, so that its followers keep a copy.
    private mutating func compareSnapshot(at now: Instant) throws(Store.Failure) {
        guard let changes = try store.readChanges(rescanning: true),
            table.checksum(with: changes.pages, pageCount: changes.pageCount) != checksum
        else { return }
        if record.isWriter {
            let (branch, base): (UInt64, UInt64) = (store.randomNumber(), checksum)
            try change { record in
                record.term = Term(number: record.term.number + 1, writer: record.member, branch: branch, base: base)
                record.setLineage(branch)
            }
        }
        (table, isDamaged, hasUntoldChange) = (PageTable(), !record.isWriter, record.isWriter)
        table.apply(changes, at: now)
        notices.append(.changedWithoutCommit)
    }

    /// Changes the record, unless it cannot be saved.
    mutating func change(_ body: (inout RoleRecord) -> Void) throws(Store.Failure) {
        var new: RoleRecord = record
        body(&new)
        guard new != record else { return }
        try store.save(new)
        // A writer that has lost its file is named for as long as its term lasts.
        let writer: UInt64 = exchange(&record, with: new).term.writer
        guard writer != new.term.writer, let old = peers[writer] else { return }
        let hasSuccessor: Bool =
            old.node.rawValue == new.node
            || peers.values.contains { $0.node == old.node && $0.heardAt > old.heardAt + Self.silence }
        if hasSuccessor, new.term.branch != old.term.branch { peers[writer] = nil }
    }

    mutating func enforceRole(at now: Instant) throws(Store.Failure) {
        guard store.isWritable != record.isWriter else { return }
        if !record.isWriter { try change { $0.hasOwnChanges = true } }
        if try store.setWritable(record.isWriter) { try refresh(at: now) }
    }

    // MARK: - Sending

    mutating func send(_ body: ReplicaMessage.Body, to member: UInt64) {
        if let node = peers[member]?.node { outgoing.append((encoded(body, for: member), node)) }
    }

    private func encoded(_ body: ReplicaMessage.Body, for member: UInt64) -> [UInt8] {
        ReplicaMessage(
            database: record.database, sender: record.member, receiver: member, term: record.term, body: body
        ).encoded
    }

    private mutating func announce(at now: Instant) {
        let status: ReplicaMessage.Status = ReplicaMessage.Status(
            isWriter: record.isWriter, checksum: checksum, position: position,
            pageSize: record.hasContents ? table.pageSize : 0, location: location, question: questions.own,
            answered: questions.answered)
        // Nobody waits for a follower's checksum, and all followers have a new one after each commit.
        if !record.isWriter, source(at: now)?.status.isWriter == true {
            announced?.status.checksum = status.checksum
            announced?.status.position = status.position
        }
        let isNew: Bool = announced.map { $0.status != status || $0.term != record.term } ?? true
        guard isNew || now >= min(nextStatus.known, nextStatus.all) else { return }
        announced = (status, record.term)
        nextStatus.known = now + Self.statusIntervals.known
        let content: [UInt8] = encoded(.status(status), for: 0)
        let known: SortedSet<NodeID> = SortedSet(peers.values.filter { isReachable($0, at: now) }.map { $0.node })
        guard now >= nextStatus.all else { return outgoing += known.map { (content, $0) } }
        // The first status is lost if the node is not ready for it.
        nextStatus.all = now + (known.isEmpty ? Self.statusIntervals.known : Self.statusIntervals.all)
        outgoing.append((content, nil))
    }
}

/// What a ``Replica`` tells its operator.
package enum ReplicaNotice: Equatable, Sendable {
    case becameWriter(isForced: Bool)
    case handedOver(to: NodeID)
    /// Another member has taken the role by force.
    case deposed
    /// The file has the writer's contents for the first time since the start, or since a new term.
    case synced
    /// No writer has answered yet, and the file has the contents of the newest follower.
    case caughtUpWithFollower
    case keptCopy(name: String)
    /// A node has another database of the same name.
    case foreign(on: NodeID)
    case unreadable(from: NodeID)
    case changedWithoutCommit
    /// The file is not the one that was attached, so it follows.
    case isCopy
    /// A transfer did not result in its checksum, and is repeated.
    case damagedTransfer
}
