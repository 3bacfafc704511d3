package import MeshCore

/// Decides when a log on a tight disk looks for garbage, which takes a pass over all its data.
package struct CompactionSchedule: Sendable {
    private var next: Instant = .zero
    private var lastLogBytes: Int64 = 0

    package init() {}

    /// A log that grows is examined early, so that overwriting the same keys raises no alarm.
    package func isDue(logBytes: Int64, on disk: DiskSpace, at now: Instant) -> Bool {
        disk.isTight && (now >= next || logBytes - lastLogBytes > disk.step)
    }

    /// Records a pass; the pause after it limits an idle log to a tenth of its thread's time.
    package mutating func notePass(from start: Instant, to end: Instant, logBytes: Int64) {
        next = end + max(.seconds(1), (end - start) * 9)
        lastLogBytes = logBytes
    }
}
