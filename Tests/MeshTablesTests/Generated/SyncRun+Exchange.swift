import MeshCore
import MeshTables

/// Exchanging changes between the replicas of a run.
extension SyncRun {
    /// Sends what one replica lacks from another, and returns whether there was anything.
    @discardableResult
    func send(from source: Replica, to target: Replica, faultSeed: UInt64? = nil) throws -> Bool {
        let (sender, receiver) = (try source.database(), try target.database())
        do {
            let batches = try sender.batches(after: receiver.progress)
            if batches.isEmpty { return false }
            for delivery in Self.deliveries(of: batches, faultSeed: faultSeed) {
                try receiver.apply(delivery.map { try Batch($0.bytes.storage) })
                try recordConflicts(at: target)
            }
        } catch TablesError.forgotten {
            log(target, "-- resync from a snapshot of \(source.name)")
            try receiver.resync(with: sender.snapshot())
            try recordConflicts(at: target)
            marks.insert(.resynced)
        }
        return true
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
        if !scenario.hasSingleWriter { try tracker.record(replica.database().conflicts) }
    }

    /// Exchanges changes until no replica lacks any.
    ///
    /// Applying a batch may create another, as renumbering a row does.
    func sync() throws {
        log(nil, "-- sync")
        for _ in 0..<20 {
            var hasSent = false
            for source in replicas {
                for target in replicas where target !== source {
                    if try send(from: source, to: target) { hasSent = true }
                }
            }
            if !hasSent { return }
        }
        throw SyncFailure(.termination, "the replicas still exchange changes after 20 rounds")
    }

    /// Brings all replicas to one version of the schema, by default the latest in use, syncs them and checks them.
    func converge(version: Int? = nil, beforeChecks: (SyncRun) throws -> Void = { _ in }) throws {
        let target = try version ?? replicas.map { try $0.application().version }.max() ?? 0
        for replica in [replicas[writer]] + replicas {
            try migrate(replica, to: target)
            try shareAgain(at: replica)
        }
        try sync()
        // A replica may need the writer's changes before each of its remaining migrations.
        while let replica = try replicas.first(where: { try $0.application().version < target }) {
            if hasBypassedCapture { try repair() }
            try migrate(replica, to: replica.application().version + 1, isDue: true)
            try sync()
        }
        if hasBypassedCapture { try repair() }
        try beforeChecks(self)
        try checkReplicas()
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
