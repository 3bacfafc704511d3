import MeshCore
import Scenarios

extension ConvergenceReport {
    /// The quantity on the horizontal axis: the first one that varies, beginning with the number of nodes.
    private enum XAxis {
        case nodes, fanout, loss

        func value(_ setting: Convergence.Experiment) -> Double {
            switch self {
            case .nodes: Double(setting.nodes)
            case .fanout: Double(setting.fanout)
            case .loss: Double(setting.loss.millionths) / 1e4
            }
        }

        var axis: Plot.Axis {
            switch self {
            case .nodes: Plot.Axis(label: "nodes", isLogarithmic: true)
            case .fanout: Plot.Axis(label: "fanout", isLogarithmic: false)
            case .loss: Plot.Axis(label: "lost messages (%)", isLogarithmic: false)
            }
        }
    }

    var plot: Plot? {
        var panels: [Plot.Panel] = []
        for subject in ConvergenceProtocol.all {
            let matching = rows.filter { $0.subject.name == subject.name && $0.seeds > 0 }
            guard !matching.isEmpty else { continue }
            for measure in subject.family.measures.indices {
                let panel = panel(matching, measure)
                if !panel.drawable.isEmpty { panels.append(panel) }
            }
        }
        guard !panels.isEmpty else { return nil }
        return Plot(
            title: "Time until all nodes are informed",
            summary: "Markers: mean or median, like the formula. Whiskers: up to the 99th percentile.",
            panels: panels, notes: plotNotes)
    }

    private var plotNotes: [String] {
        let missed = rows.filter { $0.outcome.missed > 0 }.map { row in
            "\(row.subject.name), \(row.setting.nodes) nodes, fanout \(row.setting.fanout), loss \(row.setting.loss): "
                + "\(row.outcome.missed) of \(row.outcome.trials) trials did not finish, and are left out"
        }
        return missed + (isComplete ? [] : ["stopped early"])
    }

    private func panel(_ rows: [Row], _ measure: Int) -> Plot.Panel {
        func isVaried(_ value: (Convergence.Experiment) -> Double) -> Bool {
            rows.contains { value($0.setting) != value(rows[0].setting) }
        }
        let candidates: [XAxis] = [.nodes, .fanout, .loss]
        let xAxis = candidates.first { isVaried($0.value) } ?? .nodes
        var curves: [Plot.Curve] = []
        var names: [String] = []
        for row in rows {
            let name = self.name(row.setting, within: rows, xAxis)
            if !names.contains(name) { names.append(name) }
        }
        // All curves of a panel show the same statistic, even for settings that have no formula.
        let statistic = rows.lazy.compactMap { $0.theory.times[measure]?.statistic }.first ?? .p50
        for (style, name) in names.enumerated() {
            let matching = rows.filter { self.name($0.setting, within: rows, xAxis) == name }
            curves.append(curve(matching, (measure, statistic), name, style, xAxis))
            let theory = matching.compactMap { row in
                row.theory.times[measure].map { Plot.Point(x: xAxis.value(row.setting), y: $0.value) }
            }
            curves.append(Plot.Curve(name: "formula", style: style, kind: .theory, points: theory))
            let expected = matching.compactMap { row in
                row.theory.expected.map { Plot.Point(x: xAxis.value(row.setting), y: $0) }
            }
            curves.append(Plot.Curve(name: "expected", style: style, kind: .expectation, points: expected))
        }
        let family = rows[0].setting.family
        return Plot.Panel(
            title: "\(rows[0].subject.name): \(family.measures[measure].name)", x: xAxis.axis,
            y: Plot.Axis(label: "time (\(rows[0].unit(measure)))"), curves: curves)
    }

    private func curve(
        _ rows: [Row], _ shown: (measure: Int, statistic: Theory.Statistic), _ name: String, _ style: Int,
        _ xAxis: XAxis
    ) -> Plot.Curve {
        let points = rows.compactMap { row -> Plot.Point? in
            let center = shown.statistic == .mean ? row.mean(shown.measure) : row.percentile(50, shown.measure)
            return center.map {
                Plot.Point(x: xAxis.value(row.setting), y: $0, top: row.percentile(99, shown.measure))
            }
        }
        return Plot.Curve(name: name, style: style, kind: .measured, points: points)
    }

    /// The name of a curve, made of the parameters that vary and are not on the horizontal axis.
    private func name(_ setting: Convergence.Experiment, within rows: [Row], _ xAxis: XAxis) -> String {
        let first = rows[0].setting
        var parts: [String] = []
        if xAxis != .loss, rows.contains(where: { $0.setting.loss != first.loss }) {
            parts.append("loss \(setting.loss)")
        }
        if xAxis != .fanout, rows.contains(where: { $0.setting.fanout != first.fanout }) {
            parts.append("fanout \(setting.fanout)")
        }
        if rows.contains(where: { $0.setting.topology != first.topology }) { parts.append(setting.topology.name) }
        return parts.isEmpty ? "measured" : parts.joined(separator: ", ")
    }
}
