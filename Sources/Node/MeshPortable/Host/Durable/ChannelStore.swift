import MeshCore

/// What a node stores of one channel: it orders the writes to the ``ChannelFiles``, and notices what they have lost.
///
/// Nothing is created before the node joins the channel. Records stay in memory until they are durable, so that a
/// commit can be repeated after ``reopen()``.
struct ChannelStore<Files: ChannelFiles> {
    typealias Failure = Files.Failure

    /// `nil` if the node stores nothing.
    var files: Files?
    private let isClosed: Bool
    private let node: NodeID
    /// `nil` until the node joins the channel.
    private(set) var membership: ChannelMembership?
    /// `nil` if the channel is open, or the file has not been read.
    private(set) var roster: KeptRoster?
    private var hasRosterFile: Bool = false
    private(set) var withdrawn: WithdrawnEdits = WithdrawnEdits()
    /// Whether the node is removed with all its edits sealed; no member would send it the seal again.
    private(set) var isSealed: Bool = false
    /// What a node without files would have stored of a closed channel, to find the batches that are withdrawn.
    private var unstored: Channel.Stable = Channel.Stable()
    var pending: [Channel.Stable.Record] = []
    private var hasCommitted: Bool = false

    init(_ files: Files?, isClosed: Bool, on node: NodeID) {
        (self.files, self.isClosed, self.node) = (files, isClosed, node)
        roster = isClosed && files == nil ? KeptRoster() : nil
    }

    /// `nil` if the node stores nothing.
    var stable: Channel.Stable? { files.map { $0.stable ?? Channel.Stable() } }

    var hasRecords: Bool { files?.hasRecords == true }

    // MARK: - Starting

    /// Reads the files, and replaces a damaged log by its intact records.
    ///
    /// - Parameter leave: What replaces a damaged membership without a log, if the node is known to have left.
    mutating func load(leave: ChannelMembership?) throws(Failure) -> ChannelDamage? {
        guard let path = files?.logPath else { return nil }
        let found = try read(.membership, ChannelMembership.decoded)
        membership = found.value
        if isClosed {
            let kept = try read(.roster, KeptRoster.decoded).value
            (roster, hasRosterFile) = (kept ?? KeptRoster(), kept != nil)
            if kept == nil { roster?.isUnconfirmed = true }
            let edits = try read(.withdrawn, WithdrawnEdits.decoded)
            // The file may have held the only copy of edits, so the operator has to remove it.
            if edits.isDamaged, let path = files?.path(of: .withdrawn) {
                throw .explained("\(path) is damaged; remove it to continue without the withdrawn edits")
            }
            withdrawn = edits.value ?? withdrawn
            isSealed = try files?.read(.sealed) != nil
        }
        let expectsRecords = membership?.phase == .stored
        let finding = try files?.openLog()
        if case .missing? = finding, found.isDamaged, let leave {
            try save(leave)
            return nil
        }
        switch finding {
        case .missing? where expectsRecords || found.isDamaged: return try salvage(because: "\(path) is missing")
        case .damaged(let reason)?: return try salvage(because: reason)
        case .blank? where membership == nil || expectsRecords, .readable? where expectsRecords && !hasRecords:
            return try salvage(because: "the log in \(path) has lost its records")
        case _: return nil
        }
    }

    private func read<Value>(_ file: ChannelSideFile, _ decode: ([UInt8]) throws(ChecksummedContent.Failure) -> Value)
        throws(Failure) -> (value: Value?, isDamaged: Bool)
    {
        guard let files, let content = try files.read(file) else { return (nil, false) }
        do { return (try decode(content), false) } catch {
            guard error == .damaged else { throw .newer(files.path(of: file)) }
            return (nil, true)
        }
    }

    /// Sets the log aside, continues with its intact records, and records that the rest must be fetched.
    mutating func salvage(because reason: String) throws(Failure) -> ChannelDamage {
        let intact = try files?.salvage() ?? Channel.Stable()
        try save(ChannelMembership(phase: .recovering, latestOwn: membership?.latestOwn))
        return ChannelDamage(reason: reason, files: try files?.replaceLog(by: intact))
    }

    // MARK: - Storing

    /// Makes the pending records durable, each after the side files that must outlast it.
    mutating func commit() throws(Failure) {
        guard !pending.isEmpty else { return }
        if membership == nil { try save(ChannelMembership(phase: .empty)) }
        if isClosed, case let changes = pendingChanges, !changes.isEmpty { try updateRoster { $0.merge(changes) } }
        if isClosed { try keepWithdrawn() }
        try files?.commit(pending)
        if files == nil, isClosed { for record in pending { unstored.apply(record) } }
        (pending, hasCommitted) = ([], true)
    }

    /// Replaces the membership durably.
    mutating func save(_ new: ChannelMembership) throws(Failure) {
        if files == nil { roster = new.roster ?? roster }
        // The files that were lost or set back together with the latest batch may include the roster.
        if new.latestOwn == nil { try updateRoster { $0.isUnconfirmed = true } }
        try files?.replace(.membership, with: new.encoded)
        membership = new
    }

    /// Records that the log has data up to this node's latest batch, without a sync.
    mutating func noteStored(latestOwn: Channel.BatchReference) throws(Failure) {
        let new = ChannelMembership(phase: .stored, latestOwn: latestOwn)
        guard let old = membership, old != new,
            old.phase == .stored || (old.phase == .empty && (hasCommitted || hasRecords))
        else { return }
        try files?.overwriteMembership(with: new.encoded)
        membership = new
    }

    /// Closes all descriptors if nothing was committed since the last call.
    mutating func releaseIfIdle() { if !exchange(&hasCommitted, with: false) { files?.release() } }

    /// Whether the files are as this process has left them.
    var isUntouched: Bool { membership == nil || files?.isUntouched != false }

    /// Reads the files again, and rewrites them from memory if they have lost anything.
    mutating func reopen() throws(Failure) -> ChannelDamage? {
        guard files != nil else { return nil }
        files?.release()
        if let membership, (try? files?.read(.membership)) != membership.encoded { try save(membership) }
        let count = pending.count
        return try files?.reopenLog(pendingCount: count)
    }

    /// Records that the node has left, and removes the log.
    mutating func remove(recording left: ChannelMembership) throws(Failure) {
        files?.release()
        // The roster is written again, in case its file is gone.
        hasRosterFile = false
        let changes = (stable?.membershipChanges ?? []) + pendingChanges
        // A full disk may have no room for the record until the log is gone.
        let isRecorded = (try? record(left, changes)) != nil
        try files?.discard()
        if !isRecorded { try record(left, changes) }
    }

    private mutating func record(_ left: ChannelMembership, _ changes: [Channel.MembershipChange]) throws(Failure) {
        try updateRoster { $0.merge(changes) }
        var left = left
        left.roster = files == nil ? roster : nil
        try save(left)
    }

    // MARK: - The roster

    private var pendingChanges: [Channel.MembershipChange] {
        pending.compactMap { if case .membership(let change) = $0 { change } else { nil } }
    }

    /// Changes the kept roster durably; does nothing if there is none.
    mutating func updateRoster(_ change: (inout KeptRoster) -> Void) throws(Failure) {
        guard var new = roster else { return }
        change(&new)
        if new != roster || !hasRosterFile { try files?.replace(.roster, with: new.encoded) }
        (roster, hasRosterFile) = (new, true)
    }

    /// Returns a state with all changes of the kept roster.
    func addingRoster(to stable: Channel.Stable?) -> Channel.Stable? {
        guard let records = roster?.records(missingFrom: stable), !records.isEmpty else { return stable }
        var result = stable ?? Channel.Stable()
        for record in records { result.apply(record) }
        return result
    }

    /// Completes the kept roster and the log from each other, once the log has been checked for losses.
    mutating func mergeRosters() throws(Failure) {
        guard files != nil, roster != nil else { return }
        let (phase, changes) = (membership?.phase, stable?.membershipChanges ?? [])
        if !hasRosterFile, phase != .recovering, phase != .rejoining { roster?.isUnconfirmed = false }
        if phase != nil { try updateRoster { $0.merge(changes) } }
        // An empty log gets them with its first record, so that the channel still counts as new.
        pending = roster?.records(missingFrom: stable) ?? []
        if hasRecords { try commit() }
    }

    // MARK: - Withdrawn edits

    /// The batches of a closed channel that are not compacted, including those of pending records.
    var batches: [Channel.Batch] { ((stable ?? unstored).records + pending).compactMap { $0.batch } }

    /// Records the batches of former writers that the pending records drop, before the log forgets them.
    private mutating func keepWithdrawn() throws(Failure) {
        let hashes = pending.compactMap { if case .drop(let batch) = $0 { batch.droppedHash } else { nil } }
        guard !hashes.isEmpty, let roster else { return }
        var known = SortedMap<Channel.BatchHash, Channel.Batch>()
        for batch in batches.sorted(by: { $0.hash < $1.hash }) { known[batch.hash] = batch }
        // A writer's batch is dropped only if too many wait for their dependencies, and is fetched again.
        let dropped = hashes.compactMap { known[$0] }.filter { roster.isFormerWriter($0.author) }
        try updateWithdrawn { [node] in $0.add(dropped, on: node) }
    }

    /// Changes the withdrawn edits durably.
    mutating func updateWithdrawn(_ change: (inout WithdrawnEdits) -> Void) throws(Failure) {
        var new = withdrawn
        change(&new)
        guard new != withdrawn else { return }
        try files?.replace(.withdrawn, with: new.isEmpty ? nil : new.encoded)
        withdrawn = new
    }

    /// Changes ``isSealed`` durably.
    mutating func save(isSealed new: Bool) throws(Failure) {
        guard new != isSealed else { return }
        #if MUTANTS
        if RuntimeMutant.sealForgotten.isEnabled { return }
        #endif
        try files?.replace(.sealed, with: new ? [] : nil)
        isSealed = new
    }
}

extension ChannelStore: Sendable where Files: Sendable {}
