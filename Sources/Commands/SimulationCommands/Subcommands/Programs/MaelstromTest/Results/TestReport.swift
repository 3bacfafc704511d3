import HistoryCheckers
import MeshCore
import ExternalPrograms
import Scenarios

/// The result of a test as text, as JSON, and in the shape of Maelstrom's `results.edn`.
struct TestReport {
    let result: TestResult

    private var test: MaelstromTest { result.test }
    var outcome: TestOutcome { result.outcome }
    private var traffic: MessageLog.Traffic { test.log.traffic }

    private var verdict: String {
        switch result.status {
        case .success: "held"
        case .failure: "broken"
        case .contractViolation: "program"
        case _: "unknown"
        }
    }

    // MARK: - Text

    func lines(hasColours: Bool) -> [String] {
        let word = result.status == .interrupted ? "stopped" : verdict
        let colour =
            word == "held" ? Terminal.green : word == "broken" || word == "program" ? Terminal.red : Terminal.yellow
        var head = (hasColours ? colour(word) : word) + String(repeating: " ", count: 8 - word.count)
        head += "\(test.options.workload), \(Units.counted(test.options.nodes.count, "node", "nodes"))"
        if result.status == .contractViolation { head += ": nothing was checked" }
        return [head] + (explanation + statistics + faults).map { "  " + $0 }
    }

    private var explanation: [String] {
        var lines: [String] = []
        if let found = outcome.violation {
            lines.append("the program of \(found.node) \(found.violation.text)")
            lines += found.violation.evidence.map { "  " + $0 }
        }
        if result.status == .unknown, let reason = outcome.unknownReason {
            lines.append("\(reason), so the test proves nothing")
        }
        if outcome.report?.verdict == .broken, let property = outcome.report?.property {
            lines.append("the history violates \(property); line numbers refer to history.edn")
        }
        for finding in outcome.findings {
            lines.append("\(finding.property): \(finding.text)")
            lines += finding.lines.map { "  " + $0 }
        }
        if result.status == .success, let counts = outcome.report?.evidence {
            lines.append("tested: " + counts.summary)
        }
        if result.status == .success { lines += (outcome.report?.notChecked ?? []).map { "not checked: " + $0 } }
        return lines + result.notes.map { "note: " + $0 }
    }

    private var statistics: [String] {
        func text(_ counts: TestResult.Counts) -> String {
            "\(counts.succeeded) succeeded, \(counts.failed) failed, \(counts.unknown) without a known outcome"
        }
        func text(_ latencies: [Interval]) -> String {
            zip(TestResult.quantiles, latencies).map {
                "\($0.name) \(TableFormat.fixed(Double($1.nanoseconds) / 1e6, 1))ms"
            }.joined(separator: "  ")
        }
        let finalCount = outcome.history.operations.count - result.counts.total
        var lines = ["\(result.counts.total) requests: \(text(result.counts))"]
        if finalCount > 0 { lines[0] += "; \(Units.counted(finalCount, "final read", "final reads"))" }
        if result.kinds.count > 1 { lines += result.kinds.map { "  \($0.name): \(text($0.counts))" } }
        lines.append(
            "messages per operation: \(perOperation(traffic.betweenNodes) ?? "-") between nodes, "
                + "\(perOperation(traffic.betweenNodes + traffic.withClients) ?? "-") with clients"
                + (traffic.lost > 0 ? "; \(traffic.lost) lost" : ""))
        lines.append("latency: \(result.latencies.isEmpty ? "no answer" : text(result.latencies))")
        if !result.stableLatencies.isEmpty { lines.append("stable latency: \(text(result.stableLatencies))") }
        return lines
    }

    private var faults: [String] {
        var events = outcome.faults.map { (time: $0.start, text: $0.text) }
        events += outcome.faults.compactMap { fault in fault.end.map { ($0, fault.endText) } }
        let lines = events.sorted { $0.time < $1.time }.map { "\(Units.rounded($0.time - .zero))  \($0.text)" }
        return lines + ["seed \(test.seed)"]
    }

    private func perOperation(_ count: Int) -> String? {
        result.counts.total == 0 ? nil : TableFormat.fixed(Double(count) / Double(result.counts.total), 2)
    }

    // MARK: - JSON

    func json(folder: String?) -> JSON {
        func members(_ counts: TestResult.Counts) -> JSON {
            ["succeeded": .int(counts.succeeded), "failed": .int(counts.failed), "unknown": .int(counts.unknown)]
        }
        var object: JSON = [
            "workload": .text(test.options.workload), "verdict": .text(verdict),
            "nodes": .int(test.options.nodes.count), "seed": .number(test.seed),
        ]
        object += members(result.counts)
        object += [
            "by_kind": .object(result.kinds.map { ($0.name, members($0.counts)) }),
            "messages_between_nodes": .int(traffic.betweenNodes), "messages_with_clients": .int(traffic.withClients),
            "messages_lost": .int(traffic.lost),
        ]
        for (name, latencies) in [("latency", result.latencies), ("stable_latency", result.stableLatencies)] {
            for (quantile, latency) in zip(TestResult.quantiles, latencies) {
                object.add("\(name)_\(quantile.name)_ns", .int(Int(latency.nanoseconds)))
            }
        }
        if let found = outcome.violation {
            object.add("program_fault", .text("the program of \(found.node) \(found.violation.text)"))
            object.add("standard_error", .text(found.violation.errors))
        }
        if result.status == .unknown { object.add("unknown_reason", outcome.unknownReason.map { .text($0) }) }
        let findings = outcome.findings.map { finding -> JSON in
            ["promise": .text(finding.property), "text": .text(finding.text), "evidence": .texts(finding.lines)]
        }
        object += [
            "findings": .list(findings), "not_checked": .texts(outcome.report?.notChecked ?? []),
            "notes": .texts(result.notes),
        ]
        object.add("results", folder.map { .text($0) })
        return object
    }

    // MARK: - EDN

    /// The results with Maelstrom's keys, one checker on each line.
    var edn: String {
        func counts(_ counts: TestResult.Counts) -> [(String, History.Datum)] {
            [
                ("count", .init(counts.total)), ("ok-count", .init(counts.succeeded)),
                ("fail-count", .init(counts.failed)), ("info-count", .init(counts.unknown)),
            ]
        }
        func messages(_ count: Int) -> History.Datum {
            Self.map([("msg-count", .init(count)), ("msgs-per-op", perOperation(count).map { .number($0) } ?? .null)])
        }
        let byFunction = result.kinds.map { kind in
            (kind.name, Self.map([("valid?", Self.validity(kind.counts.succeeded > 0))] + counts(kind.counts)))
        }
        let stats = [("valid?", Self.validity(result.kinds.allSatisfy { $0.counts.succeeded > 0 }))]
        let timed = outcome.timedCounts
        let share = timed.total == 0 ? 1 : Double(timed.succeeded) / Double(timed.total)
        let net = [
            ("all", messages(traffic.betweenNodes + traffic.withClients)), ("clients", messages(traffic.withClients)),
            ("servers", messages(traffic.betweenNodes)), ("lost-count", .init(traffic.lost)),
        ]
        let sections: [(String, History.Datum)] = [
            ("stats", Self.map(stats + counts(result.counts) + [("by-f", Self.map(byFunction))])),
            ("availability", Self.map([("valid?", .bool(outcome.isAvailable)), ("ok-fraction", .number("\(share)"))])),
            ("net", Self.map(net)), ("workload", workload), ("seed", .init(test.seed)),
            ("valid?", result.status == .failure ? false : Self.validity(result.status == .success)),
        ]
        return "{" + sections.map { ":\($0) \($1)" }.joined(separator: ",\n ") + "}\n"
    }

    private var workload: History.Datum {
        guard let report = outcome.report else { return Self.map([("valid?", Self.validity(false))]) }
        let anomalies = report.anomalies.map { anomaly in
            Self.map([
                ("type", .keyword(anomaly.name)), ("summary", .string(anomaly.summary)),
                ("details", .list(anomaly.details.map { .string($0) })),
            ])
        }
        var entries: [(String, History.Datum)] = [
            ("valid?", report.verdict == .broken ? false : Self.validity(report.verdict == .held)),
            ("property", .string(report.property)), ("anomalies", .list(anomalies)),
            ("not-checked", .list(report.notChecked.map { .string($0) })),
            ("counts", .map(report.counts.map { .init(.string($0.name), .init($0.value)) })),
        ]
        if let reason = report.unknownReason { entries.append(("unknown-reason", .string(reason))) }
        let stable = zip(TestResult.quantiles, result.stableLatencies).map { quantile, latency in
            History.Datum.Entry(.number(TableFormat.plain(quantile.share)), .init(latency.nanoseconds / 1_000_000))
        }
        return Self.map(entries + (stable.isEmpty ? [] : [("stable-latencies", .map(stable))]))
    }

    private static func validity(_ isKnown: Bool) -> History.Datum { isKnown ? true : .keyword("unknown") }

    private static func map(_ entries: [(String, History.Datum)]) -> History.Datum {
        .map(entries.map { History.Datum.Entry(.keyword($0), $1) })
    }
}
