/// One measurement of a node's disk, in bytes, and the reserve that new data must leave free.
///
/// A log frees space only by writing a snapshot beside its old files, so the reserve grows with the data.
package struct DiskSpace: Equatable, Sendable {
    /// A byte of new data takes its own place, and adds up to three to the reserve.
    private static var costOfData: Int64 { 4 }

    package let free: Int64
    /// Room for deletions and for writes in flight: a quarter of the disk, up to 256 MiB, or 32 of the largest values.
    let margin: Int64
    let segment: Int64
    package let reserve: Int64

    /// - Parameter snapshots: What the next snapshots of all logs may write.
    package init(size: Int64, free: Int64, segment: Int64, snapshots: Int64) {
        self.free = free
        self.segment = segment
        margin = min(size / 4, 256 << 20)
        // A restart and a compaction each begin a segment.
        reserve = margin + 2 * segment + snapshots
    }

    /// What the next snapshot of a log with the store may write: the store as a record, and then all records.
    ///
    /// - Parameter replaced: The size of the store's last snapshot, which is part of the log.
    package static func snapshotBytes(ofStoreLog log: Int64, replaced: Int64) -> Int64 {
        // A snapshot of the store has at most 1 GiB.
        max(0, log - replaced) + 2 * min(log, 1 << 30)
    }

    /// Whether the logs should drop their garbage, which they do before it can cause an alarm.
    package var isTight: Bool { free < reserve + margin }

    /// The least gain that is worth a compaction or the end of an alarm; a guess that keeps both from flapping.
    var step: Int64 { margin / 16 }

    /// The bytes of new data that the node can take; 0 during an alarm.
    ///
    /// The write that raises the alarm may use the margin.
    package func room(hasAlarm: Bool) -> Int64 {
        free < reserve + (hasAlarm ? step : 0) ? 0 : (free - reserve + margin) / Self.costOfData
    }

    /// Whether the node can still restart and delete after it has stored this much that peers have accepted already.
    ///
    /// Own writes use at most a quarter of the margin, so they always pass. So does a page, which may hold deletions.
    package func hasRoom(forCopy byteCount: Int64) -> Bool {
        byteCount <= 4_096 || free - byteCount >= margin / 2 + segment
    }

    /// Whether a compaction that writes this much leaves room for its segment and for the other files.
    package func fits(_ byteCount: Int64) -> Bool { byteCount + segment + step <= free }

    /// Whether to compact a log, given what that gains in free space and in reserve.
    package func justifiesCompaction(gaining gain: Int64, writing byteCount: Int64) -> Bool {
        isTight && gain > step && fits(byteCount)
    }
}
