import Foundation

/// Limits for the benchmarks, read from a text file and restricted to measures that are stable on a busy machine.
///
/// The file has one limit per line, and `#` starts a comment:
///
///     allocations 0.5  raft/5 nodes, idle       the maximum number of allocations per operation
///     speed 0.25  loop/timers, empty machine    the minimum speed relative to the group's baseline
///
/// Speed is compared using the fastest samples, because a busy machine slows down some samples but not all. To keep the
/// file in sync, a benchmark without an `allocations` line is an error, and so is a line without a benchmark.
struct Thresholds {
    private var allocations: [String: Double] = [:]
    private var speeds: [String: Double] = [:]

    struct ParseError: Error, CustomStringConvertible {
        let description: String
    }

    init(path: String) throws {
        guard let text = try? String(contentsOfFile: path, encoding: .utf8) else {
            throw ParseError(description: "cannot read the thresholds in \(path)")
        }
        for (number, line) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
            let words = line.prefix { $0 != "#" }.split(separator: " ")
            if words.isEmpty { continue }
            guard words.count > 2, let limit = Double(words[1]), words[0] == "allocations" || words[0] == "speed"
            else {
                throw ParseError(
                    description: "\(path):\(number + 1): expected `allocations` or `speed`, a number, a name")
            }
            let name = words[2...].joined(separator: " ")
            if words[0] == "speed" { speeds[name] = limit } else { allocations[name] = limit }
        }
    }

    /// Reports benchmarks that exceed a threshold or have none, and thresholds for benchmarks that do not exist.
    func findings(in measurements: [Measurement], all benchmarks: [Benchmark]) -> [String] {
        var findings: [String] = []
        for measurement in measurements {
            let name = measurement.benchmark.name
            let found = measurement.allocationsPerOperation
            if let limit = allocations[name] {
                if found > limit { findings.append("\(name) allocates \(found) times per operation, limit \(limit)") }
            } else {
                findings.append("\(name) has no `allocations` line in the thresholds")
            }
            let group = measurements.filter { $0.benchmark.group == measurement.benchmark.group }
            if let limit = speeds[name], let baseline = group.first(where: { $0.benchmark.isBaseline }) {
                let speed = baseline.minimum / measurement.minimum
                if speed < limit { findings.append("\(name) has \(speed) of its baseline's speed, floor \(limit)") }
            }
            if !measurement.isRepeatable { findings.append("\(name) computed different digests in one process") }
        }
        let names = benchmarks.map(\.name)
        for name in (Array(allocations.keys) + Array(speeds.keys)).sorted() where !names.contains(name) {
            findings.append("the thresholds name \(name), which does not exist")
        }
        return findings
    }
}
