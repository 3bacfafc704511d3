import Glibc
package import MeshCore

/// Divides long work into *slices*: short transactions, between which applications can write.
package struct Pace {
    /// How long a slice should take; up to that, SQLite's busy handler tries again at least every 25 ms.
    private static let target: Interval = .milliseconds(80)

    /// Whether a first exchange, and many batches at once, are divided too.
    package var worksInSlices: Bool = false
    /// Whether local changes are captured into the journal, without the write lock.
    package var defersBookkeeping: Bool = false
    /// The most stored rows that one transaction has read and written while it held the write lock.
    package var longestSlice: Int = 0
    /// The rows of the first slice, which take about ``target``; work of no more rows is not divided.
    package var rowCount: Int = 4_000
    /// How often a transaction may read or write a stored row before it is rehearsed; about the work of a slice.
    package var rowLimit: Int = 5_000
    /// The duration from which a lock is reported; a fifth of the usual busy timeout.
    package var longLock: Interval = .seconds(1)
    /// The bytes of a ``LongValue`` that one slice writes or deletes, which takes less than ``target`` at 100 MB/s.
    package var partSize: Int = 4 << 20
    /// Runs after a slice that took some time, and returns the rows of the next one.
    package var pause: (_ rowCount: Int, _ duration: Interval) throws(TablesError) -> Int = Pace.sleep

    /// Returns as how many rows one with values of this size counts; 512 bytes per row is an estimate.
    static func weight(ofRowWith byteCount: Int) -> Int { 1 + byteCount / 512 }

    /// Leaves the lock free for longer than a busy handler sleeps.
    private static func sleep(rowCount: Int, duration: Interval) -> Int {
        usleep(UInt32(target.nanoseconds / 2 / 1_000))
        let fitting = Int64(rowCount) * target.nanoseconds / max(duration.nanoseconds, 1)
        // A slice may have waited for an application, or have had little to do.
        let next = max(rowCount / 2 + 1, min(Int(fitting), rowCount + rowCount / 4))
        // Rows that take little work may be followed by others.
        return min(next, 2 * Pace().rowCount)
    }

    /// Runs slices, each of which is told its number of rows, for as long as they return true.
    func repeating(_ slice: (_ rowCount: Int) throws(TablesError) -> Bool) throws(TablesError) {
        var pace = self
        while case let limit = pace.rowCount, try pace.run({ () throws(TablesError) in try slice(limit) }) {}
    }

    /// Runs a slice, and pauses if it returns true.
    mutating func run(_ slice: () throws(TablesError) -> Bool) throws(TablesError) -> Bool {
        let start = SharedDatabase.systemTime()
        guard try slice() else { return false }
        rowCount = try pause(rowCount, SharedDatabase.systemTime() - start)
        return true
    }
}
