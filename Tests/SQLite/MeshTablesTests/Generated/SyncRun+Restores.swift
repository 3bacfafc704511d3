import MeshTables

/// Backing up and restoring the replicas of a run.
///
/// A backup may contain changes that the original sends later. The library recognizes them by the times of their notes,
/// within the limits that the guide lists. Outside them, several writers may repeat changes, and a single writer keeps
/// within them.
extension SyncRun {
    struct Backup {
        let path: String
        let isCollected: Bool
        let replica: Int
        /// The replica whose sidecar file knows the time of the backup's last note, if any.
        var source: Int?
        /// Whether the original has collected the backup's changes as they are, and all of them have notes.
        var isRecognizable: Bool = false
        /// Whether the backup may have changes that bypassed capture, which count again after a restore.
        var hasMissedChanges: Bool = false
        /// Whether it may have changes of a table without triggers.
        var hasUnnotedChanges: Bool = false
        /// The replicas that have restored it.
        var restorers: Set<Int> = []
    }

    func backUp(_ replica: Replica, by method: SyncScenario.BackupMethod, isCollected: Bool) throws {
        let hasNotes = !hasBypassedCapture && replica.unshared.isEmpty && !replica.hasUnseenMigration
        let isCollected = isCollected || scenario.hasSingleWriter && !hasNotes
        log(replica, "-- back up by \(method)\(isCollected ? ", after collecting changes" : "")")
        if isCollected { try collect(at: replica) }
        backup = Backup(
            path: "\(folder)/backup-\(transcript.count).db", isCollected: isCollected, replica: replica.index,
            source: replica.index, hasMissedChanges: hasBypassedCapture, hasUnnotedChanges: !isCollected && !hasNotes)
        try replica.backUp(to: backup?.path ?? "", by: method)
        guard !isCollected, hasNotes, scenario.hasSingleWriter || transcript.count % 3 != 0 else { return }
        log(replica, "-- collect changes")
        _ = try replica.database().progress
        try recordConflicts(at: replica)
        backup?.isRecognizable = true
    }

    func moveFile(of replica: Replica) throws {
        log(replica, "-- collect changes, and move the file")
        try collect(at: replica)
        try replica.move()
        if backup?.source == replica.index { backup?.source = nil }
    }

    /// Notes a local change, which takes the place of the lost ones if the replica has not noticed its restore.
    func noteChange(at replica: Replica) {
        guard replica.isRolledBack else { return }
        hasForked = true
        tracker.recordFork(of: replica.index)
    }

    func restore(_ replica: Replica, by requested: SyncScenario.RestoreMethod) throws {
        let isWriter = reference != nil && replica.index == writer
        if isWriter { try converge() }
        let hasChanges = backup?.isCollected == false
        // Only the creation time of a new file, or the replica's own sidecar file, tells which notes are the backup's.
        let knowsTime =
            [.move, .moveWhileAttached].contains(requested)
            || backup?.source == replica.index && requested != .copyWithSidecar
        let method = hasChanges && !knowsTime && scenario.hasSingleWriter ? .move : requested
        log(replica, "-- restore \(backup == nil ? "the file from before the sharing" : "the backup") by \(method)")
        try replica.restore(backup?.path ?? "\(folder)/original.db", by: method)
        marks.insert(.restored)
        if backup == nil { _ = try replica.database() }
        if method == .copyWithSidecar, backup?.source == replica.index { backup?.source = nil }
        replica.isRolledBack = method == .copyWithSidecar && backup?.replica == replica.index
        if hasChanges { noteChange(at: replica) }
        tracker.recordRestore(of: replica.index, leaving: try replicas.map { try $0.contents() })
        replica.hasInheritedChanges = hasChanges && replica.attached == nil
        if hasChanges, !knowsTime || backup?.hasMissedChanges == true {
            tracker.recordRepeatedChanges()
        } else if hasChanges, backup?.isRecognizable == false {
            tracker.recordUncertainChanges()
        }
        if backup != nil, !knowsTime { tracker.recordUnknownBackup() }
        backup?.restorers.insert(replica.index)
        if let backup, backup.hasUnnotedChanges, backup.restorers.count > 1 { tracker.recordSecondRestore() }
        // The journal still continues a backup that has the last of its notes.
        if hasChanges, scenario.defersBookkeeping, backup?.replica == replica.index {
            tracker.recordUndoneBypasses(at: replica.index)
        }
        // A row whose deletion the peers have freed holds its id until they hear of it, and would displace a new one.
        if backup == nil, reference != nil, !isWriter, marks.contains(.compacted) { try sync() }
        guard isWriter, reference != nil else { return }
        // A migration is a write, before which a replica that was set back with its sidecar must hear from a peer.
        if replica.isRolledBack { try sync() }
        try converge()
        // The rowids and sequences of the restored file differ from the reference's, and affect later statements.
        if reference != nil { try resetReference() }
    }
}
