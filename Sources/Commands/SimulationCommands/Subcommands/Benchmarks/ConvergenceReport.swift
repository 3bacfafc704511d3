import MeshCore
import Scenarios

/// The results of `mesh bench convergence`.
struct ConvergenceReport: BenchReport {
    /// The results of one setting over all its seeds.
    struct Row {
        var subject: ConvergenceProtocol
        var setting: Convergence.Experiment
        var outcome: Convergence.Outcome
        var theory: Theory
        var seeds = 0
    }

    private(set) var rows: [Row]
    let seedCount: Int
    /// Whether the default sizes were used, and with them the default numbers of trials.
    let hasDefaultSizes: Bool

    /// Whether every seed of every setting was run.
    var isComplete: Bool { rows.allSatisfy { $0.seeds == seedCount } }

    init(_ options: ConvergenceOptions) {
        rows = options.cells.map { subject, setting in
            Row(
                subject: subject, setting: setting, outcome: Convergence.Outcome(setting.family),
                theory: Theory(subject, setting))
        }
        seedCount = Int(options.seeds.count)
        hasDefaultSizes = options.hasDefaultSizes
    }

    static func run(_ options: ConvergenceOptions, _ stop: StopFlag) throws -> ConvergenceReport {
        var report = ConvergenceReport(options)
        let seeds = options.seeds.count
        let costs = options.cells.flatMap { Array(repeating: ConvergenceOptions.cost($0.setting), count: Int(seeds)) }
        try BenchOutput.runTasks(jobs: options.jobs, label: "convergence", costs: costs, stop) { index in
            let cell = options.cells[index / Int(seeds)]
            var setting = cell.setting
            setting.seed = options.seeds[UInt64(index) % seeds]
            return cell.subject.measure(setting) { !stop.isRaised }
        } take: { index, outcome in
            report.rows[index / Int(seeds)].outcome.add(outcome)
            report.rows[index / Int(seeds)].seeds += 1
        }
        return report
    }
}

// MARK: - Statistics of a row

extension ConvergenceReport.Row {
    /// Converts a measured time to milliseconds or rounds.
    func value(_ nanoseconds: Int64?, _ measure: Int) -> Double? {
        guard let nanoseconds else { return nil }
        switch setting.family.measures[measure].unit {
        case .time: return Double(nanoseconds) / 1e6
        case .rounds(let length): return Double(nanoseconds) / Double(length.nanoseconds)
        }
    }

    func unit(_ measure: Int) -> String {
        switch setting.family.measures[measure].unit {
        case .time: "ms"
        case .rounds: "rounds"
        }
    }

    func percentile(_ percent: Int, _ measure: Int) -> Double? {
        value(outcome.times[measure].percentile(percent), measure)
    }

    func mean(_ measure: Int) -> Double? { value(outcome.times[measure].mean, measure) }

    /// The ratio of the measured value to the formula's.
    func ratio(_ measure: Int) -> Double? {
        guard let time = theory.times[measure] else { return nil }
        let measured = time.statistic == .mean ? mean(measure) : percentile(50, measure)
        return measured.map { $0 / time.value }
    }

    /// The ratio of the measured mean to the mean-field prediction.
    var expectedRatio: Double? {
        guard let expected = theory.expected else { return nil }
        return mean(0).map { $0 / expected }
    }

    /// The average per node and trial.
    func load(_ total: Int64?) -> Double? {
        guard let total, outcome.load.divisor > 0 else { return nil }
        return Double(total) / Double(outcome.load.divisor)
    }
}

// MARK: - Text

extension ConvergenceReport {
    var text: String {
        var text = ""
        var start = 0
        while start < rows.count {
            var end = start
            while end < rows.count, rows[end].subject.name == rows[start].subject.name { end += 1 }
            text += (text.isEmpty ? "" : "\n") + section(Array(rows[start..<end]))
            start = end
        }
        if hasDefaultSizes {
            text += "\nruns: expensive settings have fewer; --seeds 1..20 sets the number for all\n"
        }
        if !isComplete {
            let done = rows.reduce(0) { $0 + $1.seeds }
            text += "\nstopped after \(done) of \(rows.count * seedCount) runs; each row shows its number of seeds\n"
        }
        return text
    }

    /// The table of one protocol family, followed by its formulas.
    private func section(_ rows: [Row]) -> String {
        let subject = rows[0].subject
        let columns = OptionalColumns(
            fanout: rows.contains { $0.setting.fanout != rows[0].setting.fanout },
            topology: rows.contains { $0.setting.topology != rows[0].setting.topology },
            expected: rows.contains { $0.theory.expected != nil })
        var headers = ["until", "nodes", "loss"]
        if columns.fanout { headers.append("fanout") }
        if columns.topology { headers.append("topology") }
        if !isComplete { headers.append("seeds") }
        headers += ["runs", "missed", "p50", "p99", "max", "mean", "formula", "ratio"]
        if columns.expected { headers += ["expected", "ratio"] }
        headers += ["messages", "formula", "bytes", "duplicates", "formula"]
        var lines: [[String]] = []
        for measure in subject.family.measures.indices {
            for row in rows { lines.append(line(row, measure, columns)) }
        }
        var text = "\(Terminal.bold(subject.name)): \(subject.summary)\n  "
        if !columns.fanout, rows[0].setting.fanout > 0 { text += "F = \(rows[0].setting.fanout), " }
        if !columns.topology, rows[0].setting.topology != .full { text += "\(rows[0].setting.topology.name), " }
        text += "times in \(unitText(rows[0])), messages, bytes and duplicates per \(subject.loadUnit)\n"
        text += TableFormat.table(headers, lines, left: 1)
        for formula in formulas(rows) { text += Terminal.faint("  formula: \(formula)") + "\n" }
        return text
    }

    private func unitText(_ row: Row) -> String {
        switch row.setting.family.measures[0].unit {
        case .time: "ms"
        case .rounds(let length): row.setting.family.isModel ? "rounds" : "rounds of \(length)"
        }
    }

    /// The optional columns of a table, which are shown only where they add information.
    private struct OptionalColumns {
        var fanout: Bool
        var topology: Bool
        var expected: Bool
    }

    private func line(_ row: Row, _ measure: Int, _ columns: OptionalColumns) -> [String] {
        let setting = row.setting
        var line = [setting.family.measures[measure].name, "\(setting.nodes)", "\(setting.loss)"]
        if columns.fanout { line.append("\(setting.fanout)") }
        if columns.topology { line.append(setting.topology.name) }
        if !isComplete { line.append("\(row.seeds) of \(seedCount)") }
        line += ["\(row.outcome.trials)", "\(row.outcome.missed)"]
        line += [50, 99, 100].map { TableFormat.short(row.percentile($0, measure)) }
        line += [row.mean(measure), row.theory.times[measure]?.value, row.ratio(measure)].map(TableFormat.short)
        if columns.expected { line += [row.theory.expected, row.expectedRatio].map(TableFormat.short) }
        // The load is the same for all measures of a row, so only the first line shows it.
        guard measure == 0 else { return line + Array(repeating: "", count: 5) }
        let load = row.outcome.load
        line += [row.load(load.messages), row.theory.messages, row.load(load.bytes)].map(TableFormat.short)
        return line + [row.load(load.duplicates), row.theory.duplicates].map(TableFormat.short)
    }

    private func formulas(_ rows: [Row]) -> [String] {
        var texts: [String] = []
        for row in rows {
            for time in row.theory.times {
                guard let time else { continue }
                let text = "\(time.formula) (\(time.statistic.rawValue))"
                if !texts.contains(text) { texts.append(text) }
            }
            if let text = row.theory.loadFormula, !texts.contains(text) { texts.append(text) }
        }
        return texts
    }
}

// MARK: - Files

extension ConvergenceReport {
    private static let headers = [
        "protocol", "until", "unit", "nodes", "loss", "fanout", "topology", "seeds", "runs", "missed", "p50", "p99",
        "max", "mean", "formula", "formula_of", "ratio", "expected", "expected_ratio", "messages", "messages_formula",
        "bytes", "duplicates", "duplicates_formula",
    ]

    /// The fields of one line; a field whose `isText` is false is a number or empty.
    private func cells(_ row: Row, _ measure: Int) -> [(text: String, isText: Bool)] {
        let setting = row.setting
        let theory = row.theory.times[measure]
        let load = row.outcome.load
        func word(_ text: String) -> (text: String, isText: Bool) { (text, true) }
        func number(_ value: Double?) -> (text: String, isText: Bool) { (TableFormat.plain(value), false) }
        return [
            word(row.subject.name), word(setting.family.measures[measure].name), word(row.unit(measure)),
            number(Double(setting.nodes)), number(Double(setting.loss.millionths) / 1e6),
            number(setting.fanout > 0 ? Double(setting.fanout) : nil), word(setting.topology.name),
            number(Double(row.seeds)), number(Double(row.outcome.trials)), number(Double(row.outcome.missed)),
            number(row.percentile(50, measure)), number(row.percentile(99, measure)),
            number(row.percentile(100, measure)), number(row.mean(measure)), number(theory?.value),
            word(theory?.statistic.rawValue ?? ""), number(row.ratio(measure)),
            number(measure == 0 ? row.theory.expected : nil), number(measure == 0 ? row.expectedRatio : nil),
            number(row.load(load.messages)), number(row.theory.messages), number(row.load(load.bytes)),
            number(row.load(load.duplicates)), number(row.theory.duplicates),
        ]
    }

    /// The lines of the table, one per setting and measure.
    private var lines: [[(text: String, isText: Bool)]] {
        rows.flatMap { row in row.setting.family.measures.indices.map { cells(row, $0) } }
    }

    var csv: String {
        let lines = [Self.headers] + lines.map { line in line.map { TableFormat.quoted($0.text) } }
        return lines.map { $0.joined(separator: ",") + "\r\n" }.joined()
    }

    var json: String {
        let rows = lines.map { line in
            JSON.object(zip(Self.headers, line).map { ($0, $1.isText ? JSON.text($1.text) : .digits($1.text)) })
        }
        return "\(["bench": "convergence", "complete": .flag(isComplete), "rows": .list(rows)] as JSON)"
    }
}
