import MeshCore
import Scenarios

/// Runs every cell of a scenario's parameter sweep, and prints the table.
enum VariationTable {
    static func run(
        _ file: ScenarioFile, _ options: ReplaySubcommand.Options, _ totals: inout ReplayTotals
    ) throws -> ExitStatus {
        let start = ContinuousClock.now
        var cells: [Sweep] = []
        var rows: [[String]] = []
        var excesses: [String] = []
        var all = Sweep(file.scenario, maxUnknown: options.maxUnknown)
        var failures = FailedRuns()
        let isComplete = options.isComplete
        for cell in file.scenario.cells {
            let seeds = options.seeds ?? cell.scenario.seeds
            var row = ScenarioBenchReport.Row(cell, of: file, seeds: seeds, maxUnknown: options.maxUnknown)
            let stopped = try WorkerPool.run(cell.scenario, seeds, options, label: file.path) { report in
                row.add(report)
                all.add(report)
                if options.isJSON { JSONPrinter.run(file, report, cell: row.values) }
                failures.add(report)
            }
            guard row.sweep.runCount == row.plannedRuns else {
                if options.isJSON {
                    let verdict = all.verdict(isComplete: false, cells: cells, isInterrupted: true)
                    JSONPrinter.file(file, all, verdict, isComplete: false, isStopped: true)
                } else {
                    let count = UInt64(UInt(bitPattern: file.scenario.cells.count)) * row.plannedRuns
                    TextPrinter.stopped(file, all, stopped, failures.shown, of: count)
                }
                return .interrupted
            }
            let verdict = row.sweep.verdict(ofCell: isComplete)
            cells.append(row.sweep)
            excesses += row.sweep.excesses.map { "the cell \(row.values.joined(separator: ", ")): \($0)" }
            let measured = cell.scenario.measures.enumerated().map { index, measure in
                Units.median(
                    row.samples[index], unfinished: row.unfinished[index], of: measure.metric,
                    runs: Int(row.plannedRuns))
            }
            rows.append(row.values + measured + [verdict.text])
        }
        let verdict = all.verdict(isComplete: isComplete, cells: cells)
        totals.add(all, verdict)
        if options.isJSON {
            JSONPrinter.file(file, all, verdict, isComplete: isComplete, cellExcesses: excesses)
            return ExitStatus(verdict)
        }
        TextPrinter.file(file, all, verdict, .now - start, single: nil)
        let measures = file.scenario.measures.map { $0.metric.description }
        TextPrinter.table(file.scenario.variations.map { $0.name } + measures + ["verdict"], rows)
        TextPrinter.idle(all.ineffectiveLines)
        TextPrinter.untested(all.untested(isComplete: isComplete))
        TextPrinter.notes(all.notes)
        if let note = TextPrinter.unfinishedMeasures(in: cells) {
            Terminal.print("        \(Terminal.yellow("!")) \(note)")
        }
        TextPrinter.paces(all.throughputs)
        TextPrinter.missed(all, isComplete: isComplete)
        failures.print(file, all, options, cellExcesses: excesses)
        return ExitStatus(verdict)
    }
}
