import Foundation
import MeshCore
import MeshRuntime
import Scenarios
import SimulationCommands
import Synchronization

/// Measures the sync latency of this machine's disk while several nodes write at once.
enum SyncProbe {
    /// The number of syncs per writer; 20 take about 100 ms on a typical disk.
    private static let roundCount = 20
    /// The size of a synced write, and of the space that is preallocated as in a log.
    private static let (recordBytes, preallocatedBytes) = (4_096, 1 << 17)

    /// Returns the 10th and 90th percentiles of the sync latency.
    static func measure(in folder: String, writerCount: Int) throws -> Scenario.IntervalRange {
        let samples = Mutex<[Interval]>([])
        let group = DispatchGroup()
        for number in 0..<writerCount {
            group.enter()
            Thread.detachNewThread {
                let found = syncs("\(folder)/probe-\(number)")
                samples.withLock { $0 += found }
                group.leave()
            }
        }
        group.wait()
        let sorted = samples.withLock { $0.sorted() }
        guard !sorted.isEmpty else {
            throw UsageError("cannot write to \(folder)", hint: "set TMPDIR to a writable folder")
        }
        return Scenario.IntervalRange(sorted[sorted.count / 10], sorted[sorted.count * 9 / 10])
    }

    private static func syncs(_ path: String) -> [Interval] {
        let file = unsafe open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        guard file >= 0 else { return [] }
        defer {
            _ = close(file)
            _ = unsafe unlink(path)
        }
        let zeros = [UInt8](repeating: 0, count: preallocatedBytes)
        guard unsafe pwrite(file, zeros, preallocatedBytes, 0) == preallocatedBytes, fdatasync(file) == 0 else {
            return []
        }
        var samples: [Interval] = []
        for round in 0..<roundCount {
            let start = SystemClock.now.elapsed
            guard unsafe pwrite(file, zeros, recordBytes, off_t(round * recordBytes)) == recordBytes,
                fdatasync(file) == 0
            else { return [] }
            samples.append(SystemClock.now.elapsed - start)
        }
        return samples
    }
}
