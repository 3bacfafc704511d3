import MeshCore
package import Scenarios
import Simulator

/// The text that all reports of a broken property share.
package enum FailureText {
    /// The number of facts about the cluster's state that are shown.
    private static let shownFacts = 5

    /// Describes what prevented an expectation from holding, one fact per line.
    package static func lines(of context: [FailureContext]) -> [String] {
        // A line that announces one omitted fact would take as much room as the fact itself.
        guard context.count > shownFacts + 1 else { return context.map { $0.text } }
        return context.prefix(shownFacts).map { $0.text }
            + ["--json shows \(context.count - shownFacts) more"]
    }

    /// Describes the property, how it was broken, the cluster's state at that moment, and the evidence.
    package static func explanation(of report: Report, programs: FailureExplanation? = nil) -> String {
        guard let violation = report.violation else { return "" }
        var text = ""
        if violation.property != ScenarioProperties.expectation { text += "Property: \(violation.property.sentence)\n" }
        text += "Broken:   \(violation.text)\n"
        for line in lines(of: report.failureContext) { text += "  - \(line)\n" }
        text += "\nEvidence:\n"
        if let programs { return text + programs.lines.map { "\($0)\n" }.joined() }
        for evidence in violation.evidence {
            let nodePrefix = evidence.node.rawValue == 0 ? "" : "\(evidence.node) "
            text += "  event \(evidence.event) at \(evidence.time): \(nodePrefix)\(evidence.text)\n"
        }
        return text
    }

    /// The number of final events shown, and of earlier events read to resolve their messages.
    private static let (shownEvents, knownEvents): (Int, UInt64) = (60, 2_000)

    /// A text diagram of the last events before the property broke.
    ///
    /// - Parameter run: A run that has not started and that traces as JSON Lines.
    package static func lastEvents(of run: any ErasedRun, _ report: Report) -> String {
        var run = run
        let last = report.violation?.evidence.last.map { $0.event }.flatMap { $0 == 0 ? nil : $0 } ?? report.events
        while run.eventCount + knownEvents < last,
            !run.advance(events: min(20_000, last - knownEvents - run.eventCount))
        {
            _ = run.takeTrace()
        }
        _ = run.advance(events: last - min(last, run.eventCount))
        // This executable wrote the trace, so parsing cannot fail.
        let trace = run.shortNames.short(run.takeTrace())
        guard let records = try? Exports.records(of: trace), let end = records.last?.time else { return "" }
        let start = records[max(0, records.count - shownEvents)].time
        return "The last events: * is a step of a node, o---> a delivered message, o---x a lost one:\n"
            + String(decoding: Exports.TraceGraph(records).window(from: start, to: end).text(), as: UTF8.self)
    }
}
