import MeshCore
import Scenarios

extension Units {
    /// The median of a metric over runs, and the number of runs without a value; unfinished ones rank last.
    static func median(_ values: [Int64], unfinished: Int, of metric: Scenario.Metric, runs: Int) -> String {
        guard !values.isEmpty else { return "-" }
        let middle = (values.count + unfinished) / 2
        let text = middle < values.count ? text(values.sorted()[middle], of: metric) : "-"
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
}
