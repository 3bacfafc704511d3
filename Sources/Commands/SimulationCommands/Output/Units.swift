import MeshCore
import Scenarios

/// Formats numbers with their units.
package enum Units {
    /// A number with its noun, such as `1 file` or `12 files`.
    package static func counted(_ count: Int, _ singular: String, _ plural: String) -> String {
        "\(grouped(UInt64(max(count, 0)))) \(count == 1 ? singular : plural)"
    }

    /// The median of a metric over runs, and the number of runs without a value.
    static func median(_ values: [Int64], of metric: Scenario.Metric, runs: Int) -> String {
        guard !values.isEmpty else { return "-" }
        let sorted = values.sorted()
        let text = text(sorted[sorted.count / 2], of: metric)
        return values.count == runs ? text : "\(text) (\(values.count) of \(runs))"
    }

    /// A value in the unit of its metric.
    static func text(_ value: Int64, of metric: Scenario.Metric) -> String {
        switch metric.unit {
        case .time: rounded(Interval(nanoseconds: value))
        case .size: "\(value)B"
        case .share: Ratio(millionths: value).description
        case .count: "\(value)"
        }
    }

    /// Formats a duration with about three significant digits.
    package static func rounded(_ interval: Interval) -> String {
        let magnitude = interval.nanoseconds.magnitude
        let step: Int64 = magnitude >= 1_000_000_000 ? 1_000_000 : (magnitude >= 1_000_000 ? 10_000 : 1)
        return Interval(nanoseconds: interval.nanoseconds / step * step).description
    }

    /// Formats wall time in seconds with two decimals.
    static func wall(_ duration: Duration) -> String {
        let (seconds, attoseconds) = duration.components
        let hundredths = attoseconds / 10_000_000_000_000_000
        return "\(seconds).\(hundredths < 10 ? "0" : "")\(hundredths)s"
    }

    /// Formats a count with thousands separators.
    package static func grouped(_ count: UInt64) -> String {
        var digits = Array(String(count))
        var index = digits.count - 3
        while index > 0 {
            digits.insert(",", at: index)
            index -= 3
        }
        return String(digits)
    }

    /// The ratio of virtual time to wall time.
    static func ratio(_ simulated: Interval, _ wall: Duration) -> String {
        let microseconds = Int64(wall / .microseconds(1))
        guard microseconds > 0 else { return "-" }
        return "\(grouped(UInt64(max(simulated.nanoseconds / 1_000 / microseconds, 0))))x"
    }
}
