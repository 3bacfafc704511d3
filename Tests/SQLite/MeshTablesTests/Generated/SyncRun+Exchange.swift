import MeshCore
import MeshTables

/// Exchanging changes between the replicas of a run.
extension SyncRun {
    /// Sends what one replica lacks from another.
    func send(from source: Replica, to target: Replica, faultSeed: UInt64? = nil) throws {
        let (sender, receiver) = (try source.database(), try target.database())
        do {
            let batches = try sender.batches(after: receiver.progress)
            // Collecting local changes may have listed conflicts.
            try recordConflicts(at: source)
            if batches.isEmpty { return try recordConflicts(at: target) }
            for delivery in Self.deliveries(of: batches, faultSeed: faultSeed) {
                try receiver.apply(delivery.map { try Batch($0.bytes.storage) })
                try recordConflicts(at: target)
            }
        } catch TablesError.forgotten {
            log(target, "-- resync from a snapshot of \(source.name)")
            do { try receiver.resync(with: sender.snapshot()) } catch TablesError.heldBack {
                return _ = marks.insert(.held)
            }
            try recordConflicts(at: target)
            marks.insert(.resynced)
        }
    }

    /// Loses, duplicates and reorders batches, and delivers them together or one by one.
    private static func deliveries(of batches: [Batch], faultSeed: UInt64?) -> [[Batch]] {
        guard let random = faultSeed.map(Random.init) else { return [batches] }
        var copies: [(order: UInt64, batch: Batch)] = []
        for (index, batch) in zip(UInt64(0)..., batches) {
            let count = [0, 1, 1, 2][Int(random.bits(1, index) % 4)]
            copies += (0..<UInt64(count)).map { (random.bits(2, index, $0), batch) }
        }
        let arrivals = copies.sorted { $0.order < $1.order }.map { $0.batch }
        return random.bits(3) % 2 == 0 ? [arrivals] : arrivals.map { [$0] }
    }

    func recordConflicts(at replica: Replica) throws {
        if !scenario.hasSingleWriter { try tracker.record(replica.database().conflicts, at: replica.index) }
    }

    /// Exchanges changes until no replica lacks any.
    ///
    /// Applying a batch may create another, as the action of a foreign key does.
    func sync() throws {
        log(nil, "-- sync")
        var earlier: [SyncProgress] = []
        for _ in 0..<20 {
            let vectors = try replicas.map { try $0.database().progress }
            if vectors.allSatisfy({ $0 == vectors[0] }) { return replicas.forEach { $0.isRolledBack = false } }
            // Changes are held only while the replicas have different schemas.
            if vectors == earlier, Set(try replicas.map { try $0.application().version }).count > 1 {
                return _ = marks.insert(.held)
            }
            earlier = vectors
            for source in replicas {
                for target in replicas where target !== source { try send(from: source, to: target) }
            }
        }
        throw SyncFailure(
            .termination,
            "the replicas differ after 20 rounds: \(try replicas.map { try $0.database().blockedReasons })")
    }

    /// Brings all replicas to one version of the schema, by default the latest in use, syncs them and checks them.
    func converge(version: Int? = nil, beforeChecks: (SyncRun) throws -> Void = { _ in }) throws {
        let target = try version ?? replicas.map { try $0.application().version }.max() ?? 0
        for replica in [replicas[writer]] + replicas {
            try migrate(replica, to: target)
            try shareAgain(at: replica)
            try dropKeptTable(at: replica)
        }
        try sync()
        // A replica may need the writer's changes before each of its remaining migrations.
        while let replica = try replicas.first(where: { try $0.application().version < target }) {
            if hasBypassedCapture { try repair() }
            try migrate(replica, to: replica.application().version + 1, isDue: true)
            try dropKeptTable(at: replica)
            try sync()
        }
        // A file that was set back no longer has the batches which peers hold, so no later one depends on them.
        for replica in replicas where marks.contains(.restored) {
            guard try replica.database().waitingChanges.contains(where: { $0.count > 0 && $0.isForSchema }) else {
                continue
            }
            log(replica, "-- release the held changes")
            try replica.database().releaseHeldChanges()
            try sync()
        }
        if hasBypassedCapture { try repair() }
        // Peers can only send the lost batches again while their logs have them.
        if hasForked, marks.contains(.compacted) { try verify() }
        try beforeChecks(self)
        try checkReplicas()
    }

    /// Makes all replicas believe that they have the batches that they lack, and checks that verification repairs it.
    func loseBatchesAndVerify() throws {
        for replica in replicas {
            try migrate(replica, to: scenario.migrations.count)
            try collect(at: replica)
        }
        log(nil, "-- lose all batches that are under way")
        let all = try replicas.reduce(SyncProgress()) { $0.union(with: try $1.database().progress) }
        let rows = all.stamps.map { "(\($0.key.rawValue), \($0.value.rawValue), \($0.value.rawValue))" }
        for replica in replicas where !rows.isEmpty {
            replica.detach()
            let sql = "DELETE FROM mesh_waiting; REPLACE INTO mesh_authors VALUES \(rows.joined(separator: ", "))"
            if let error = try replica.application().error(running: sql) { throw SyncFailure(.application, error) }
        }
        try verify()
        try checkEquality(.repairedDivergence)
    }

    /// Makes each replica send the rows that another one lacks, twice at most, as `mesh attach --verify` does.
    private func verify() throws {
        log(nil, "-- verify")
        for _ in 0..<2 {
            for table in try replicas[0].contents().values.map({ $0.name }).sorted() {
                let hashes = try replicas.map { Set(try $0.database().rowHashes(of: table)) }
                let common = hashes.reduce(hashes[0]) { $0.intersection($1) }
                for (replica, own) in zip(replicas, hashes) where own != common {
                    try replica.database().resend(own.subtracting(common), of: table)
                    marks.insert(.rowsResent)
                }
            }
            try sync()
        }
    }

    /// Sends the changes that bypassed capture.
    private func repair() throws {
        log(nil, "-- capture missed changes")
        for replica in replicas where try replica.database().captureMissedChanges() > 0 {
            marks.insert(.missedChangeFound)
        }
        try sync()
    }
}
