import MeshTables

/// Reads the actual contents of the shared tables, to find changes that capture missed and to compute digests.
final class LocalContents {
    typealias Digests = (progress: SyncProgress, tables: [TableDigest])

    /// The seconds between scans of tables whose commits all seemed to be captured.
    private static let scanInterval: Double = 60

    /// The limits for periodic work, which are separate so that frequent scans leave room for digests.
    private let scanBudget: WorkBudget = WorkBudget()
    private let digestBudget: WorkBudget = WorkBudget()
    /// The number of rows whose changes only a scan has found, and those of them that have not been reported.
    private(set) var missedChanges: Int = 0
    var unreportedChanges: Int = 0
    /// The time of the next scan; `nil` if nothing has changed since the last one.
    private var scanTime: Double? = Clocks.now + scanInterval
    private var lastScanTime: Double = Clocks.now
    private var cached: Digests?

    /// Records that the tables may have changed.
    ///
    /// - Parameter isUnexplained: Whether a commit yielded no change, as one with incremental blob I/O does.
    func invalidate(isUnexplained: Bool) {
        cached = nil
        let time = isUnexplained ? max(Clocks.now + 1, lastScanTime + 3) : Clocks.now + Self.scanInterval
        scanTime = min(scanTime ?? time, time)
    }

    func scanIfDue(_ database: SharedDatabase) throws {
        guard let scanTime, Clocks.now >= scanTime, scanBudget.isAvailable else { return }
        try scanBudget.spend { try scan(database) }
    }

    /// Returns the current digests, or `nil` if periodic work would exceed the budget.
    func digests(_ database: SharedDatabase, isPeriodic: Bool) throws -> Digests? {
        if let cached, try cached.progress == database.progress { return cached }
        guard !isPeriodic || digestBudget.isAvailable else { return nil }
        cached = try digestBudget.spend {
            try scan(database)
            return try database.digests()
        }
        return cached
    }

    private func scan(_ database: SharedDatabase) throws {
        let count = try database.captureMissedChanges()
        missedChanges += count
        unreportedChanges += count
        (scanTime, lastScanTime) = (nil, Clocks.now)
    }
}
