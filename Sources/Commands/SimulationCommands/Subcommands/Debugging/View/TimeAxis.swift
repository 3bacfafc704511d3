import Foundation
import MeshCore

/// Maps virtual time to a line of a given width, and compresses idle periods as `mesh view` does.
struct TimeAxis {
    private let plainWidth = 46.0
    private let foldWidth = 24.0
    private var times: [Instant]
    private(set) var positions: [Double] = []
    /// The compressed periods, with their positions and true lengths.
    private(set) var folds: [(left: Double, right: Double, length: Interval)] = []

    /// - Parameter moments: The times of all events; the first and the last are at the ends of the line.
    init(_ moments: [Instant], width: Double) {
        times = Array(Set(moments)).sorted()
        if times.count < 2 { times = [times.first ?? .zero, (times.first ?? .zero) + .milliseconds(1)] }
        var (low, high) = (1e-12, 1e3)
        for _ in 0..<60 {
            let middle = (low * high).squareRoot()
            if length(at: middle) < width { low = middle } else { high = middle }
        }
        layOut(at: low)
        // Compression can leave the line shorter than its width, so scale all positions up.
        let factor = width / max(positions[positions.count - 1], 1)
        positions = positions.map { $0 * factor }
        folds = folds.map { ($0.left * factor, $0.right * factor, $0.length) }
    }

    private func stretch(_ length: Interval, _ scale: Double) -> Double {
        let full = Double(length.nanoseconds) * scale
        return full <= plainWidth ? full : plainWidth + foldWidth * (1 - plainWidth / full)
    }

    private func length(at scale: Double) -> Double {
        var sum = 0.0
        for index in 1..<times.count { sum += stretch(times[index] - times[index - 1], scale) }
        return sum
    }

    private mutating func layOut(at scale: Double) {
        positions = [0]
        for index in 1..<times.count {
            let length = times[index] - times[index - 1]
            let width = stretch(length, scale)
            let left = positions[index - 1]
            positions.append(left + width)
            if Double(length.nanoseconds) * scale > 1.5 * width { folds.append((left, left + width, length)) }
        }
    }

    func position(_ time: Instant) -> Double {
        guard time > times[0] else { return 0 }
        guard let next = times.firstIndex(where: { $0 >= time }) else { return positions[positions.count - 1] }
        let length = Double((times[next] - times[next - 1]).nanoseconds)
        let share = Double((time - times[next - 1]).nanoseconds) / length
        return positions[next - 1] + share * (positions[next] - positions[next - 1])
    }
}
