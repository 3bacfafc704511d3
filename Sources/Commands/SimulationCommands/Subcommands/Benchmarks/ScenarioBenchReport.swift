import MeshCore
import Scenarios

/// The results of `mesh bench FILE`: each cell of a scenario's parameter sweep, over all seeds.
struct ScenarioBenchReport: BenchReport {
    struct Row {
        /// The cell's parameter values, as written in the file.
        var values: [String]
        var sweep: Sweep
        /// The values of each measure in seed order, omitting runs that produced none.
        var samples: [[Int64]]
        /// For each measure, the number of runs that ended before it did.
        var unfinished: [Int]
        /// For each measure, why the first run that had nothing to measure had not.
        var missingReasons: [String?]
        var plannedRuns: UInt64

        init(_ cell: BenchmarkCell, of file: ScenarioFile, seeds: Scenario.Seeds?, maxUnknown: Ratio?) {
            values = zip(file.scenario.variations, cell.values).map { $0.text(of: $1) }
            sweep = Sweep(cell.scenario, maxUnknown: maxUnknown)
            unfinished = cell.scenario.measures.map { _ in 0 }
            missingReasons = cell.scenario.measures.map { _ in nil }
            samples = cell.scenario.measures.map { _ in [] }
            plannedRuns = (seeds ?? cell.scenario.seeds).count
        }
    }

    private let file: ScenarioFile
    private(set) var rows: [Row]
    /// The runs of all rows.
    private var sweep: Sweep
    /// Whether the runs use the file's own seeds.
    private let hasOwnSeeds: Bool

    private var verdict: Verdict {
        sweep.verdict(isComplete: hasOwnSeeds, cells: rows.map(\.sweep), isInterrupted: !isComplete || !isMeasured)
    }

    /// Whether enough runs of each row have finished each measurement.
    private var isMeasured: Bool {
        var basis = VerdictBasis(hasFailure: false, hasPass: true, lacksResult: false, maxUnknown: sweep.maxUnknown)
        for row in rows { basis.add(measures.indices.map { count(of: row, $0) }) }
        return basis.verdict == .held
    }

    private func count(of row: Row, _ measure: Int) -> RunCount {
        RunCount(
            source: "", line: measures[measure].description, runs: row.sweep.runCount,
            unknown: UInt64(row.unfinished[measure]), reason: nil)
    }

    /// The status of the verdict, except that a file without expectations only has to finish its measurements.
    var status: ExitStatus {
        let isOnlyMeasured = file.scenario.expectations.isEmpty && isComplete && sweep.brokenCount == 0
        return isOnlyMeasured && isMeasured && unknownRuns.isEmpty ? .success : ExitStatus(verdict)
    }

    /// The runs that a checker could not decide or that did not reach their end, by reason.
    private var unknownRuns: [UnknownRuns] = []

    private func verdict(of row: Row, _ measure: Int) -> Verdict {
        let isFinished = row.sweep.runCount == row.plannedRuns
        var basis = row.sweep.basis(isComplete: hasOwnSeeds && isFinished)
        if !isFinished { basis.lacksResult = true }
        basis.add([count(of: row, measure)])
        return basis.verdict
    }

    private init(_ file: ScenarioFile, _ cells: [BenchmarkCell], seeds: Scenario.Seeds?, maxUnknown: Ratio?) {
        self.file = file
        rows = cells.map { Row($0, of: file, seeds: seeds, maxUnknown: maxUnknown) }
        sweep = Sweep(file.scenario, maxUnknown: maxUnknown)
        hasOwnSeeds = seeds == nil
    }

    private var isComplete: Bool { rows.allSatisfy { $0.sweep.runCount == $0.plannedRuns } }

    static func run(_ path: String, _ arguments: Arguments, _ stop: StopFlag) throws -> ScenarioBenchReport {
        for option in ["--protocol", "--nodes", "--loss", "--fanout", "--topology", "--quick"]
        where arguments.has(option) {
            throw UsageError(
                "\(option) belongs to \"mesh bench convergence\"; a scenario defines this itself",
                hint: "add a line such as \"vary nodes 10, 100\" to \(path)")
        }
        let replayOptions = try ReplaySubcommand.Options(arguments)
        let seeds = try arguments.value("--seeds").map { try OptionValueParser.seeds($0) }
        let file = try Files.read(path)
        guard !file.scenario.measures.isEmpty else {
            throw UsageError(
                "\(path) measures nothing", hint: "add lines such as \"measure\" and \"  messages per node\" to it")
        }
        let cells = file.scenario.cells
        var report = ScenarioBenchReport(file, cells, seeds: seeds, maxUnknown: replayOptions.maxUnknown)
        let jobs = cells.enumerated().flatMap { row, cell in
            let seeds = seeds ?? cell.scenario.seeds
            return (0..<seeds.count).map { (row: row, scenario: cell.scenario, seed: seeds[$0]) }
        }
        let costs = [UInt64](repeating: 1, count: jobs.count)
        try BenchOutput.runTasks(jobs: replayOptions.jobs, label: path, costs: costs, stop) { index in
            runSeed(jobs[index].scenario, jobs[index].seed, stop)
        } take: { index, result in
            report.rows[jobs[index].row].add(result)
            report.sweep.add(result)
            guard result.verdictOfTestedLines == .unknown,
                let group = UnknownRuns(result, index: UInt64(index), file: nil)
            else {
                return
            }
            report.unknownRuns = UnknownRuns.merged(report.unknownRuns, [group])
        }
        return report
    }

    private static func runSeed(_ scenario: Scenario, _ seed: UInt64, _ stop: StopFlag) -> Report? {
        var run = scenario.run(seed: seed)
        while !run.advance(events: 50_000, shouldStop: { stop.isRaised }) {
            if stop.isRaised { return nil }
        }
        return run.report
    }
}

extension ScenarioBenchReport.Row {
    mutating func add(_ report: Report) {
        sweep.add(report)
        for index in samples.indices {
            switch report.measurements[index] {
            case .value(let value): samples[index].append(value)
            case .unfinished: unfinished[index] += 1
            case .missing(let reason): missingReasons[index] = missingReasons[index] ?? reason
            }
        }
    }

    /// Returns a percentile in which unfinished runs rank last; `nil` if it is one of them.
    func percentile(_ percent: Int, _ measure: Int) -> Int64? {
        var times = Convergence.Times()
        times.samples = samples[measure] + repeatElement(.max, count: unfinished[measure])
        return times.percentile(percent).flatMap { $0 == .max ? nil : $0 }
    }

    /// What the row's figures of a measure do not show.
    func notes(_ measure: Int) -> [String] {
        var notes = sweep.excesses + sweep.notes.map { "\($0.expectation): \($0.note ?? "")" }
        if unfinished[measure] > 0 {
            notes.append("\(unfinished[measure]) of \(sweep.runCount) runs did not finish it")
        }
        if let reason = missingReasons[measure] {
            let count = sweep.runCount - UInt64(samples[measure].count + unfinished[measure])
            notes.append("\(count) of \(sweep.runCount) runs have no value: \(reason)")
        }
        if sweep.runCount < plannedRuns { notes.append("stopped after \(sweep.runCount) of \(plannedRuns) runs") }
        return notes
    }
}

// MARK: - Text and files

extension ScenarioBenchReport {
    private var measures: [Scenario.Metric] { file.scenario.measures.map { $0.metric } }
    private var variations: [Scenario.Variation] { file.scenario.variations }

    var text: String {
        var text = "\(Terminal.bold(file.path)): \(file.scenario.title)\n"
        let headers =
            ["measured"] + variations.map { $0.name } + ["runs", "without", "p50", "p99", "max", "verdict"]
        var lines: [[String]] = []
        for (index, metric) in measures.enumerated() {
            for row in rows {
                let figures = [50, 99, 100].map { percent in
                    row.percentile(percent, index).map { Units.text($0, of: metric) } ?? "-"
                }
                let missing = row.sweep.runCount - UInt64(row.samples[index].count)
                lines.append(
                    [metric.description] + row.values + ["\(row.sweep.runCount)", "\(missing)"] + figures
                        + [verdict(of: row, index).text])
            }
        }
        text += TableFormat.table(headers, lines, left: 1)
        for note in notes { text += Terminal.faint("  \(note)") + "\n" }
        if !isComplete {
            let done = rows.reduce(0) { $0 + $1.sweep.runCount }
            text += "\nstopped after \(done) of \(rows.reduce(0) { $0 + $1.plannedRuns }) runs\n"
        }
        return text
    }

    private var gaps: [String] { isComplete ? sweep.gapReasons(isComplete: hasOwnSeeds) : [] }

    private func name(of row: Row) -> String {
        variations.isEmpty ? file.path : zip(variations, row.values).map { "\($0.name) \($1)" }.joined(separator: ", ")
    }

    /// Footnotes for the table.
    private var notes: [String] {
        var notes: [String] = []
        let runs = rows.map { $0.sweep.runCount }
        for (index, metric) in measures.enumerated() {
            let samples = rows.map { UInt64($0.samples[index].count) }
            let reason = rows.compactMap { $0.missingReasons[index] }.first
            if samples.allSatisfy({ $0 == 0 }), runs.contains(where: { $0 > 0 }) {
                notes.append("\(metric.description): no run reached it: \(reason ?? "check its condition")")
            } else if samples != runs {
                notes.append(
                    "\(metric.description): \"without\" counts the runs that did not reach it"
                        + (reason.map { ": \($0)" } ?? ""))
            }
        }
        if let note = TextPrinter.unfinishedMeasures(in: rows.map(\.sweep)) { notes.append(note) }
        notes += unknownRuns.map { "unknown: \($0.text)" }
        notes += gaps + sweep.notes.map { "\($0.expectation): \($0.note ?? "")" }
        for row in rows where rows.count > 1 { notes += row.sweep.excesses.map { "\(name(of: row)): \($0)" } }
        if file.scenario.expectations.isEmpty, sweep.heldCount == 0 {
            notes.append("nothing was checked: the scenario has no expectation")
        }
        if rows.allSatisfy({ $0.plannedRuns == 1 }) {
            notes.append("each row is one run: --seeds 1..20 shows the variation")
        }
        return notes
    }

    /// Converts a value to the unit used in files: milliseconds, bytes, a fraction or a count.
    private func plain(_ value: Int64?, _ metric: Scenario.Metric) -> Double? {
        value.map { metric.unit == .time || metric.unit == .share ? Double($0) / 1e6 : Double($0) }
    }

    private func unit(_ metric: Scenario.Metric) -> String {
        switch metric.unit {
        case .time: "ms"
        case .share: "share"
        case .size: "B"
        case .count: "count"
        }
    }

    private var fileLines: [(values: [String], rest: [(head: String, text: String, isText: Bool)])] {
        measures.enumerated().flatMap { index, metric in
            rows.map { row in
                let figures = [(50, "p50"), (99, "p99"), (100, "max")].map { percent, head in
                    (head: head, text: TableFormat.plain(plain(row.percentile(percent, index), metric)), isText: false)
                }
                let front = [
                    (head: "measured", text: metric.description, isText: true),
                    (head: "unit", text: unit(metric), isText: true),
                    (head: "runs", text: "\(row.sweep.runCount)", isText: false),
                    (head: "samples", text: "\(row.samples[index].count)", isText: false),
                ]
                let own = row.notes(index)
                let notes = own + gaps.filter { !own.contains($0) }
                let back = [
                    (head: "verdict", text: verdict(of: row, index).text, isText: true),
                    (head: "unfinished", text: "\(row.unfinished[index])", isText: false),
                    (head: "unknown", text: "\(row.sweep.unknownCount)", isText: false),
                    (head: "notes", text: notes.joined(separator: "; "), isText: true),
                ]
                return (row.values, front + figures + back)
            }
        }
    }

    var csv: String {
        let lines = fileLines
        let headers = variations.map { $0.name } + (lines.first?.rest.map { $0.head } ?? [])
        let all = [headers] + lines.map { $0.values + $0.rest.map { $0.text } }
        return all.map { $0.map(TableFormat.quoted).joined(separator: ",") + "\r\n" }.joined()
    }

    var json: String {
        let rows = fileLines.map { line in
            let values = JSON.object(zip(variations, line.values).map { ($0.name, JSON.text($1)) })
            let rest = line.rest.map { ($0.head, $0.isText ? JSON.text($0.text) : .digits($0.text)) }
            return JSON.object([("values", values)] + rest)
        }
        let json: JSON = [
            "bench": .text(file.path), "title": .text(file.scenario.title.description), "complete": .flag(isComplete),
            "rows": .list(rows), "verdict": .text(verdict.text), "unknown_reasons": .list(unknownRuns.map(\.json)),
            "notes": .texts(notes),
        ]
        return "\(json)"
    }
}

// MARK: - Plot

extension ScenarioBenchReport {
    var plot: Plot? {
        let panels = measures.indices.map { panel($0) }.filter { !$0.drawable.isEmpty }
        guard !panels.isEmpty else { return nil }
        return Plot(
            title: file.scenario.title.description,
            summary: "Markers: the median over the seeds. Whiskers: up to the 99th percentile.", panels: panels,
            notes: plotNotes)
    }

    private var plotNotes: [String] {
        var notes: [String] = []
        for row in rows {
            for (index, metric) in measures.enumerated() {
                let verdict = verdict(of: row, index)
                let isChecked = !file.scenario.expectations.isEmpty || verdict == .broken
                let texts = (isChecked && verdict != .held ? [verdict.text] : []) + row.notes(index)
                if !texts.isEmpty { notes.append("\(name(of: row)), \(metric): \(texts.joined(separator: "; "))") }
            }
        }
        return notes + gaps
    }

    /// Plots one measure, with the first varied parameter on the horizontal axis and a curve per combination of the
    /// others.
    private func panel(_ measure: Int) -> Plot.Panel {
        let xAxis = variations.indices.first { variations[$0].values.count > 1 } ?? 0
        var names: [String] = []
        var points: [[Plot.Point]] = []
        for (rowIndex, row) in rows.enumerated() {
            guard let y = plain(row.percentile(50, measure), measures[measure]) else { continue }
            let others = variations.indices.filter { $0 != xAxis && variations[$0].values.count > 1 }
            let name = others.map { "\(variations[$0].name) \(row.values[$0])" }.joined(separator: ", ")
            let x = variations.isEmpty ? Double(rowIndex) : number(file.scenario.cells[rowIndex].values[xAxis])
            let top = plain(row.percentile(99, measure), measures[measure])
            if !names.contains(name) {
                names.append(name)
                points.append([])
            }
            guard let index = names.firstIndex(of: name) else { continue }
            points[index].append(Plot.Point(x: x, y: y, top: top))
        }
        let curves = names.indices.map { index in
            let name = names[index].isEmpty ? "measured" : names[index]
            return Plot.Curve(name: name, style: index, kind: .measured, points: points[index])
        }
        let metric = measures[measure]
        return Plot.Panel(
            title: metric.description, x: Plot.Axis(label: axisLabel(xAxis), isLogarithmic: isWide(xAxis)),
            y: Plot.Axis(label: unit(metric)), curves: curves)
    }

    /// Whether the values of a parameter are too far apart for a linear axis.
    private func isWide(_ xAxis: Int) -> Bool {
        guard variations.indices.contains(xAxis) else { return false }
        let values = variations[xAxis].values.map { number($0) }
        guard let least = values.min(), let most = values.max(), least > 0 else { return false }
        return most / least >= 10
    }

    private func axisLabel(_ xAxis: Int) -> String {
        guard let variation = variations.indices.contains(xAxis) ? variations[xAxis] : nil else { return "cell" }
        guard let value = variation.values.first else { return variation.name }
        let unit: String? =
            switch value {
            case .count, .flag: nil
            case .share: "%"
            case .size: "B"
            case .rate: "per second"
            case .time, .times: "ms"
            }
        return unit.map { "\(variation.name) (\($0))" } ?? variation.name
    }

    /// Converts a parameter value to milliseconds, percent, bytes or a count; a range is represented by its lower
    /// bound.
    private func number(_ value: Scenario.Quantity) -> Double {
        switch value {
        case .count(let count): Double(count)
        case .share(let share): Double(share.millionths) / 1e4
        case .time(let time): Double(time.nanoseconds) / 1e6
        case .times(let range): Double(range.low.nanoseconds) / 1e6
        case .size(let size): Double(size.bytes)
        case .rate(let rate): Double(rate.millihertz) / 1_000
        case .flag(let isOn): isOn ? 1 : 0
        }
    }
}
