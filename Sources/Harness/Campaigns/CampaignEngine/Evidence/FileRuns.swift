package import Scenarios

/// The runs of one scenario file in a campaign.
package struct FileRuns {
    package let file: String
    package private(set) var sweep: Sweep
    /// The number of the campaign's own runs.
    private(set) var seedCount: UInt64 = 0
    /// For each cell of a parameter sweep, what is reported about it until a run decides it.
    private var cells: [UntestedFile.Line?] = []

    /// - Parameter whole: The scenario whose cells the seeds use in turn, if they do.
    package init(_ file: String, _ scenario: Scenario, cellsOf whole: Scenario?) {
        self.file = file
        sweep = Sweep(scenario)
        guard let whole, let variation = whole.variations.first else { return }
        cells = whole.cells.map { cell in
            UntestedFile.Line(
                line: Int(variation.location.line),
                text: "the cell \(cell.values.map { "\($0)" }.joined(separator: ", "))",
                reason: "no seed used it", advice: "run more seeds", isExpectation: false)
        }
    }

    var undecidedCells: [UntestedFile.Line] { cells.compactMap { $0 } }

    package mutating func add(_ result: CampaignRunner.Result, isRegression: Bool) {
        sweep.add(result.report)
        // Every shard repeats the regression corpus, and the crash points of a file share their seeds.
        guard !isRegression, !result.job.isBoundary else { return }
        seedCount += 1
        guard !cells.isEmpty else { return }
        let index = Int(result.job.seed % UInt64(cells.count))
        guard let reason = result.report.unknownReasons.first else { return cells[index] = nil }
        cells[index]?.reason = "no seed decided it"
        cells[index]?.advice = reason
        cells[index]?.isExpectation = true
    }
}
