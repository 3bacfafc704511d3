import CommandSupport
package import MeshCore
package import Scenarios
package import Simulator
import Synchronization

/// The first screen of a failure of external programs: the evidence, the faults and leaders, and the logs.
package struct FailureExplanation: Sendable {
    /// A line of a section; one without a time continues the line before it.
    private typealias Row = (time: Instant?, text: String)

    /// The lines that the sections share, which leaves room for their headings on a screen of 45.
    private static let rowLimit: Int = 34
    private static let faultLimit: Int = 8
    /// How many damaged files are shown, over all faults.
    private static let fileLimit: Int = 6
    private static let fileIndent: String = "  "
    private static let logLimits: ClosedRange<Int> = 8...16
    /// A replay shows only its first few failures, but parallel runs end in any order.
    private static let keptLimit: Int = 16
    private static let kept: Mutex<[Digest: FailureExplanation]> = Mutex([:])

    package let record: ExternalRunRecord
    private let violation: Violation
    /// Whether the record is of the run that had the violation; a run in real time cannot be repeated.
    private let isOfSameRun: Bool

    /// Explains a finished run; `nil` unless it has external programs and a violation.
    init?(of run: any ErasedRun, original: Report? = nil) {
        guard let inspector = run.scenario.kind as? any ExternalInspector, case let report = run.report,
            let violation = (original ?? report).violation
        else { return nil }
        self.violation = violation
        record = inspector.record(of: run)
        isOfSameRun = (original ?? report).digest == report.digest
    }

    /// Keeps the explanation of a finished run for ``init(_:of:until:)``, because reports do not keep logs.
    package static func keep(_ run: any ErasedRun) {
        guard kept.withLock({ $0.count < keptLimit }), let explanation = FailureExplanation(of: run) else { return }
        kept.withLock { $0[run.report.digest] = explanation }
    }

    /// Repeats the run of a report, unless its explanation was kept.
    package init?(_ report: Report, of scenario: Scenario, until limit: Instant? = nil) {
        guard scenario.kind is any ExternalInspector, report.violation != nil else { return nil }
        if let explanation = Self.kept.withLock({ $0[report.digest] }) {
            self = explanation
            return
        }
        var run = scenario.run(seed: report.seed, until: limit)
        self.init(finishing: &run, original: report)
    }

    init?(finishing run: inout any ErasedRun, original report: Report) {
        var status = StatusLine()
        while !run.advance(events: run.scenario.policy.cost.eventsPerUpdate) {
            status.show { _ in "collecting the logs of seed \(report.seed): \(run.now.seconds()) of \(report.end)" }
        }
        status.clear()
        self.init(of: run, original: report)
    }

    /// Drops what was kept for the runs that have been shown.
    package static func forgetAll() { kept.withLock { $0 = [:] } }

    /// The first screen: the evidence, the faults, the leaders and the logs.
    package var lines: [String] { Self.lines(of: violation) + summary }

    /// What follows the evidence in a whole report.
    package var context: [String] { summary + damage }

    /// What each fault did to each file; empty if the first screen says it all.
    var damage: [String] {
        let faults = record.faults.filter { !$0.files.isEmpty }
        let shown = faultRows.count { $0.text.hasPrefix(Self.fileIndent) }
        guard shown < faults.reduce(0, { $0 + $1.files.count }) else { return [] }
        return ["All files that faults changed:"] + faults.flatMap { Self.rows(of: $0, fileLimit: .max) }.map(Self.line)
    }

    private var summary: [String] {
        (isOfSameRun ? [] : ["The run cannot be repeated exactly. What follows is from another run of its seed."])
            + sections.flatMap { ["\($0.title):"] + $0.rows.map(Self.line) }
    }

    /// The same as lines of a diagram.
    var diagramText: [UInt8] { sections.flatMap { Diagram.text(section: $0.title, $0.rows) } }

    /// Every fault with every damaged file.
    var allFaults: [String] { record.faults.flatMap { Self.rows(of: $0, fileLimit: .max) }.map(Self.line) }

    /// The evidence of a violation, with the times in a column.
    package static func lines(of violation: Violation) -> [String] {
        violation.evidence.map { evidence in
            guard evidence.node == NodeID(0) else { return line((evidence.time, "\(evidence.node) \(evidence.text)")) }
            return line((evidence.event == 0 ? nil : evidence.time, evidence.text))
        }
    }

    private static func line(_ row: Row) -> String {
        let time = row.time?.seconds() ?? ""
        return String(repeating: " ", count: max(9 - time.count, 2)) + time + "  " + row.text
    }

    private var sections: [(title: String, rows: [Row])] {
        let faults = faultRows
        let room = Self.rowLimit - violation.evidence.count - faults.count
        let logs = logRows(limit: min(max(room, Self.logLimits.lowerBound), Self.logLimits.upperBound))
        let title = record.faults.contains { $0.entry.kind == .leader } ? "Faults and leaders" : "Faults"
        return [(title, faults)] + (logs.isEmpty ? [] : [("Logs, \(logs.count) of \(record.lines.count) lines", logs)])
    }

    private var times: [Instant] { violation.evidence.map(\.time) }
    private var end: Instant {
        times.max() ?? max(record.lines.last?.time ?? .zero, record.faults.last?.entry.time ?? .zero)
    }

    // MARK: Faults

    /// The faults up to the last evidence, with each crash loop as one.
    private var faults: [ExternalRunRecord.Fault] {
        let end = end
        var groups: [(fault: ExternalRunRecord.Fault, count: Int)] = []
        for fault in record.faults where fault.entry.time <= end {
            guard fault.entry.kind == .exit,
                let index = groups.lastIndex(where: { $0.fault.entry.node == fault.entry.node }),
                groups[index].fault.entry.kind == .exit
            else {
                groups.append((fault, 1))
                continue
            }
            groups[index].count += 1
            groups[index].fault.entry.end = fault.entry.end
            groups[index].fault.entry.text = "\(fault.entry.text) \(groups[index].count) times"
        }
        return groups.map(\.fault)
    }

    /// The faults that were active at the evidence or nearest to it.
    private var faultRows: [Row] {
        let (times, end) = (times, end)
        let faults = faults
        guard !faults.isEmpty else { return [(nil, "none in the timeline before the failure")] }
        // Damage outlasts its fault, so the latest is shown however old it is.
        let damage = faults.last { !$0.files.isEmpty }?.entry.time
        let distances = faults.map { entry, _ -> Interval in
            if entry.time == damage { return .zero }
            // A node leads until the next one does.
            let until =
                entry.kind != .leader
                ? entry.end : faults.first { $0.entry.kind == .leader && $0.entry.time > entry.time }?.entry.time
            return times.map { max(entry.time - $0, $0 - (until ?? end), .zero) }.min() ?? end - entry.time
        }
        var room = Self.fileLimit
        let order: [Int] = faults.indices.sorted { distances[$0] < distances[$1] }
        // Every piece of evidence has its leader, and more than two of those would crowd out the faults.
        let spare: [Int] = Array(order.filter { faults[$0].entry.kind == .leader }.dropFirst(2))
        let nearest = (order.filter { !spare.contains($0) } + spare).prefix(Self.faultLimit).map { index in
            let limit = min(room, Self.fileLimit - 2)
            room -= min(faults[index].files.count, limit)
            return (index: index, rows: Self.rows(of: faults[index], fileLimit: limit))
        }
        let rest = faults.count - nearest.count
        return nearest.sorted { $0.index < $1.index }.flatMap(\.rows) + (rest > 0 ? [(nil, "and \(rest) more")] : [])
    }

    private static func rows(of fault: ExternalRunRecord.Fault, fileLimit: Int) -> [Row] {
        let (entry, files) = fault
        var text = (entry.node.map { "\($0) " } ?? "") + entry.text
        if entry.end != entry.time {
            let word = [.powerFailure, .wipe, .stop].contains(entry.kind) ? "; down" : ","
            text += "\(word) until \(entry.end?.seconds() ?? "the end")"
        }
        if files.count > fileLimit {
            text += "; \(Units.counted(files.count, "file", "files")) changed" + (fileLimit > 0 ? ", such as:" : "")
        }
        return [(entry.time, text)] + files.prefix(fileLimit).map { (nil, fileIndent + $0) }
    }

    // MARK: Logs

    private func logRows(limit: Int) -> [Row] {
        let first = times.min() ?? end
        let faults = faults.map(\.entry).filter { $0.kind != .leader && $0.kind != .action }
        let start = faults.last { $0.time <= first }?.time ?? (faults.isEmpty ? .zero : first)
        let selection = LogSelection(lines: record.lines, period: start...end, firstFault: faults.first?.time)
        // Where the evidence quotes the last words of a program, what lies between them is its dump.
        let quotes = violation.evidence.filter { $0.text.contains(OutputLine.quotePrefix) }
        let chosen = selection.best(limit) { line in
            quotes.contains {
                $0.time <= line.time && ("\($0.node)" == line.host || $0.text.hasPrefix(line.host + " "))
            }
        }
        return chosen.map { line, count in
            (line.time, "\(line.host) | \(LogText.shortened(line.text))" + (count > 1 ? " (\(count) like it)" : ""))
        }
    }
}
