import Foundation
import MeshCore
import ExternalPrograms

/// The latencies and the rate of a test over time, with its faults shaded.
struct TestPlots {
    /// The requests of one type with one outcome.
    private final class Series {
        /// The latencies in nanoseconds, by the interval in which the request was sent.
        var intervals: [[Int64]] = [[Int64]](repeating: [], count: TestPlots.intervalCount)
        /// One point for each occupied cell of a grid, which bounds the size of the plot.
        var points: [Plot.Point] = []
        var cells: Set<Int> = []
    }

    private static let intervalCount: Int = 20
    private static let outcomes: [(name: String, colour: Int)] = [("ok", 0), ("fail", 3), ("info", 1)]

    private let test: MaelstromTest
    private let outcome: TestOutcome
    /// The series of each type of request, in the order of ``outcomes``.
    private var series: [(kind: String, outcomes: [Series])] = []
    /// When the first request was sent, and the length of an interval, in seconds.
    private let start: Double
    private let width: Double

    init(_ test: MaelstromTest, _ outcome: TestOutcome) {
        (self.test, self.outcome) = (test, outcome)
        start = Self.seconds(outcome.history.operations.first?.called ?? .zero)
        width = max(Double(test.options.timeLimit.nanoseconds) / 1e9, 0.001) / Double(Self.intervalCount)
        var byKind: [String: [Series]] = [:]
        for operation in outcome.history.operations where !operation.isFinal {
            guard let returned = operation.returned else { continue }
            let outcomes = byKind[operation.kind] ?? Self.outcomes.map { _ in Series() }
            byKind[operation.kind] = outcomes
            let series = outcomes[operation.outcome == .succeeded ? 0 : operation.outcome == .failed ? 1 : 2]
            let (time, latency) = (Self.seconds(operation.called), (returned - operation.called).nanoseconds + 1)
            let position = (time - start) / width
            series.intervals[min(Int(position), Self.intervalCount - 1)].append(latency)
            guard series.cells.insert(Int(position * 4) * 1_000 + Int(log10(Double(latency)) * 8)).inserted else {
                continue
            }
            series.points.append(Plot.Point(x: time, y: Double(latency) / 1e6))
        }
        series = byKind.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }

    var plots: [(name: String, plot: Plot)] {
        let latency = Plot.Axis(label: "latency (ms)", isLogarithmic: true)
        let raw = curves(.scattered) { $0.points }
        let rates = curves(.measured) { series in
            series.intervals.enumerated().map { Plot.Point(x: middle($0), y: Double($1.count) / width) }
        }
        return [
            ("latency-raw.svg", plot("Latency of each request", "overlapping points are drawn once", latency, raw)),
            ("latency-quantiles.svg", plot("Latency quantiles", "of all outcomes", latency, quantiles)),
            (
                "rate.svg",
                plot("Rate", "by outcome", Plot.Axis(label: "requests per second", isLogarithmic: false), rates)
            ),
        ]
    }

    /// A curve for each type of request and outcome: the type selects the marker, and the outcome the colour.
    private func curves(_ kind: Plot.Kind, _ points: (Series) -> [Plot.Point]) -> [Plot.Curve] {
        series.enumerated().flatMap { style, entry in
            zip(Self.outcomes, entry.outcomes).filter { !$1.points.isEmpty }.map { outcome, series in
                Plot.Curve(
                    name: "\(entry.kind) \(outcome.name)", style: style, kind: kind, points: points(series),
                    colour: outcome.colour)
            }
        }
    }

    private var quantiles: [Plot.Curve] {
        series.enumerated().flatMap { style, entry in
            let values = (0..<Self.intervalCount).map { interval in
                TestResult.quantiles(of: entry.outcomes.flatMap { $0.intervals[interval] })
            }
            return TestResult.quantiles.enumerated().map { rank, quantile in
                let points = values.enumerated().filter { !$1.isEmpty }.map {
                    Plot.Point(x: middle($0), y: Double($1[rank].nanoseconds) / 1e6)
                }
                return Plot.Curve(
                    name: "\(entry.kind) \(quantile.name)", style: style, kind: .measured, points: points,
                    colour: [0, 2, 3, 1][rank])
            }
        }
    }

    private func plot(_ title: String, _ remark: String, _ axis: Plot.Axis, _ curves: [Plot.Curve]) -> Plot {
        let end = start + width * Double(Self.intervalCount)
        let periods = outcome.faults.map { fault in
            Plot.Period(name: fault.text, start: Self.seconds(fault.start), end: fault.end.map(Self.seconds) ?? end)
        }
        let time = Plot.Axis(label: "time of the request (s)", isLogarithmic: false)
        let nodes = Units.counted(test.options.nodes.count, "node", "nodes")
        return Plot(
            title: "\(test.options.workload), \(nodes)", summary: periods.isEmpty ? "No faults" : "Faults are shaded",
            panels: [Plot.Panel(title: "\(title), \(remark)", x: time, y: axis, curves: curves, periods: periods)],
            panelWidth: 880)
    }

    private func middle(_ interval: Int) -> Double { start + (Double(interval) + 0.5) * width }

    private static func seconds(_ time: Instant) -> Double { Double(time.nanoseconds) / 1e9 }
}
