extension CampaignRecord {
    /// Plots the rate of new states, and when each coverage mark and failure first occurred.
    ///
    /// The dotted line is the threshold below which `--until-stable` ends a campaign.
    var plot: Plot {
        let what = plan.profile.map { "profile \($0)" } ?? Units.counted(plan.files.count, "file", "files")
        var panels: [Plot.Panel] = []
        if let novelRunCounts = stability?.bringers, novelRunCounts.count > 2 {
            let points = zip(novelRunCounts.dropFirst(), novelRunCounts).enumerated().map { index, pair in
                Plot.Point(x: Double((index + 1) * 100), y: Double(pair.0 - pair.1))
            }
            let limit = [points[0], points[points.count - 1]].map { Plot.Point(x: $0.x, y: 1) }
            panels.append(
                Plot.Panel(
                    title: "New state classes", x: .init(label: "runs"),
                    y: .init(label: "runs with a new state, per 100", isLogarithmic: false),
                    curves: [
                        .init(name: "measured", style: 0, kind: .measured, points: points),
                        .init(name: "stable below", style: 0, kind: .expectation, points: limit),
                    ]))
        }
        panels.append(
            Plot.Panel(
                title: "First occurrences", x: .init(label: "runs"),
                y: .init(label: "count", isLogarithmic: false),
                curves: [
                    Self.steps("marks reached", 2, campaign.marks.compactMap { $0.first }, campaign.runs),
                    Self.steps("distinct failures", 1, campaign.failures.map { $0.index }, campaign.runs),
                ]))
        return Plot(
            title: "A campaign of \(Units.grouped(campaign.runs)) runs, \(what)",
            summary: "\(Units.grouped(states.count)) state classes, \(campaign.failures.count) distinct failures",
            panels: panels, notes: plotNotes)
    }

    private var plotNotes: [String] {
        let outcome = CampaignOutcome(stored: self)
        var notes = missing + outcome.excesses + outcome.neverDecided.map { "never decided: \($0)" }
        if !nondeterministicRuns.isEmpty { notes.append("some runs are not deterministic") }
        if campaign.unknownRuns > 0 { notes.append("\(campaign.unknownRuns) of \(campaign.runs) runs are unknown") }
        notes += outcome.untested.flatMap { file in
            file.lines.map { "\($0.place(in: file.file)) \($0.what): \($0.text)" }
        }
        return notes + outcome.timedOutRuns.map(\.text) + unfinished + outcome.notes
    }

    /// A step curve of the cumulative number of first occurrences, extended to the last run.
    private static func steps(_ name: String, _ style: Int, _ indices: [UInt64], _ runs: UInt64) -> Plot.Curve {
        var points: [Plot.Point] = []
        for (before, index) in indices.sorted().enumerated() {
            if points.last?.x == Double(index + 1) { points.removeLast() }
            points.append(Plot.Point(x: Double(index + 1), y: Double(before + 1)))
        }
        if let last = points.last, last.x < Double(runs) { points.append(Plot.Point(x: Double(runs), y: last.y)) }
        return Plot.Curve(name: name, style: style, kind: .measured, points: points)
    }
}
