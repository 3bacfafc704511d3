import Foundation

/// Benchmark results that can be printed, exported and plotted.
protocol BenchReport {
    /// The human-readable table.
    var text: String { get }
    /// The table as CSV: a header line, then one line per row.
    var csv: String { get }
    /// The table as one JSON object.
    var json: String { get }
    /// The plot; `nil` if there is no data to plot.
    var plot: Plot? { get }
}

/// The output files of `mesh bench`.
struct BenchOutput {
    private let csv: String?
    private let json: String?
    private let plot: String?

    /// Checks up front that the files are writable, so that a long measurement is not wasted.
    init(_ arguments: Arguments) throws {
        csv = arguments.value("--csv")
        json = arguments.value("--json")
        plot = arguments.value("--plot")
        let options = [("--csv", csv), ("--json", json), ("--plot", plot)]
        for (option, path) in options {
            guard let path, path != "-" else { continue }
            try Self.check(path, option)
        }
        guard options.filter({ $0.1 == "-" }).count <= 1 else {
            throw UsageError("only one of --csv, --json and --plot can write to standard output")
        }
    }

    private static func check(_ path: String, _ option: String) throws {
        guard Files.isFolder(path) != true else {
            throw UsageError("\(option): \(path) is a folder", hint: "name a file in it")
        }
        let folder = PathName(path).openFolder
        guard FileManager.default.isWritableFile(atPath: folder) else {
            throw UsageError("\(option): \(path): cannot write to the folder \(folder)")
        }
    }

    /// Writes the files, and prints the table unless a file goes to standard output.
    func write(_ report: some BenchReport) throws {
        if ![csv, json, plot].contains("-") { Terminal.write(report.text, to: .standardOutput) }
        if let csv { try Files.write(Array(report.csv.utf8), to: csv) }
        if let json { try Files.write(Array((report.json + "\n").utf8), to: json) }
        guard let path = plot else { return }
        guard let plot = report.plot else {
            guard !Interruption.hasOccurred else { return }
            throw UsageError("--plot: there is nothing to plot", hint: "no row has a value")
        }
        try Files.write(Array(plot.svg.utf8), to: path)
    }
}

extension BenchOutput {
    /// Runs measurement tasks in parallel with a progress bar, and delivers their results in order.
    ///
    /// - Parameters:
    ///   - costs: The relative cost of each task.
    ///   - work: Runs the task with this index; returns `nil` if it was stopped.
    static func runTasks<Result: Sendable>(
        jobs: Int, label: String, costs: [UInt64], _ stop: StopFlag,
        work: @escaping @Sendable (Int) -> Result?, take: (Int, Result) -> Void
    ) throws {
        let progress = Progress(
            label: label, total: UInt64(costs.count), unit: "runs", hasBar: true, cost: costs.reduce(0, +))
        try WorkerPool.run(jobs: jobs) {
            stop.isRaised
        } while: { index in
            index < costs.count && !stop.isRaised
        } work: { index in
            let result = work(Int(index))
            if result != nil { progress.finishOne(cost: costs[Int(index)]) }
            return result
        } take: { index, result in
            take(Int(index), result)
        }
        progress.clear()
    }
}
