import Foundation
import MeshCore
import SimulationCommands

/// The memory, descriptors and timers that a node's processes use in a real run, for leak detection.
struct ResourceUsage {
    private struct Sample {
        var bytes: Int
        var descriptors: Int
        var timers: Int
    }

    /// The peak values in the middle third and in the last third of one process's lifetime.
    struct Incarnation {
        let node: NodeID
        let seconds: Int
        let bytes: (middle: Int, last: Int)
        let descriptors: (middle: Int, last: Int)
        let timers: (middle: Int, last: Int)
    }

    private let node: NodeID
    private var samples: [Sample] = []
    /// Descriptions of the resources that grew during an incarnation.
    private(set) var leaks: [String] = []
    /// The longest incarnation among those long enough to check.
    private(set) var longestIncarnation: Incarnation?
    /// The peak values over all incarnations.
    private(set) var peakBytes = 0
    private(set) var peakDescriptors = 0
    private(set) var peakTimers = 0
    /// The number of timers that the process last reported.
    var timerCount = 0

    /// The minimum number of samples, one per second, needed to distinguish a leak from warm-up.
    private static let minimumSamples = 60
    /// Memory may grow from the middle third to the last by a quarter, plus these 8 MiB that an allocator may retain.
    private static let slack = 8 << 20

    init(of node: NodeID) { self.node = node }

    mutating func sample(at process: pid_t) {
        let text = (try? String(contentsOfFile: "/proc/\(process)/statm", encoding: .utf8)) ?? ""
        let fields = text.split(separator: " ")
        guard fields.count > 1, let pages = Int(fields[1]),
            let open = try? FileManager.default.contentsOfDirectory(atPath: "/proc/\(process)/fd")
        else { return }
        let sample = Sample(bytes: pages * Int(getpagesize()), descriptors: open.count, timers: timerCount)
        samples.append(sample)
        peakBytes = max(peakBytes, sample.bytes)
        peakDescriptors = max(peakDescriptors, sample.descriptors)
        peakTimers = max(peakTimers, sample.timers)
    }

    /// Checks the samples of a process that has exited.
    mutating func finish() {
        defer { (samples, timerCount) = ([], 0) }
        guard samples.count >= Self.minimumSamples else { return }
        let third = samples.count / 3
        let (middle, last) = (samples[third..<2 * third], samples[(2 * third)...])
        func peak(_ samples: ArraySlice<Sample>, _ value: (Sample) -> Int) -> Int { samples.map(value).max() ?? 0 }
        let incarnation = Incarnation(
            node: node, seconds: samples.count, bytes: (peak(middle) { $0.bytes }, peak(last) { $0.bytes }),
            descriptors: (peak(middle) { $0.descriptors }, peak(last) { $0.descriptors }),
            timers: (peak(middle) { $0.timers }, peak(last) { $0.timers }))
        if incarnation.seconds > longestIncarnation?.seconds ?? 0 { longestIncarnation = incarnation }
        if incarnation.bytes.last > incarnation.bytes.middle + incarnation.bytes.middle / 4 + Self.slack {
            leaks.append(
                "the memory of \(node) grew from \(incarnation.bytes.middle >> 20) "
                    + "to \(incarnation.bytes.last >> 20) MiB"
            )
        }
        if incarnation.descriptors.last > incarnation.descriptors.middle + 8 {
            leaks.append(
                "\(node) had \(incarnation.descriptors.middle) descriptors open, then \(incarnation.descriptors.last)")
        }
        if incarnation.timers.last > incarnation.timers.middle + 8 {
            leaks.append("\(node) had \(incarnation.timers.middle) timers set, then \(incarnation.timers.last)")
        }
    }
}
