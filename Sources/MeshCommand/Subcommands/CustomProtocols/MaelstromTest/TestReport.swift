import Foundation
import MeshCore
import Scenarios

/// The result of a test, printed as text or as JSON.
struct TestReport {
    private let test: MaelstromTest
    private let findings: [TestFinding]
    private let latencies: [Interval]
    private let stable: [Interval]
    private let counts: (succeeded: Int, failed: Int, unknown: Int)
    /// Why the history proves nothing, if so.
    private let missingEvidence: String?

    init(_ test: MaelstromTest) {
        self.test = test
        let asked = test.history.filter { $0.client >= 0 }
        let outcomes = asked.map(\.outcome)
        counts = (
            outcomes.count { $0 == .succeeded }, outcomes.count { $0 == .failed }, outcomes.count { $0 == .unknown }
        )
        latencies = asked.filter { $0.answer != nil }.compactMap { operation in
            operation.returned.map { $0 - operation.called }
        }
        missingEvidence = test.workload.missingEvidence(in: test.history)
        stable = test.workload.stableLatencies(test.history)
        var findings = test.fault == nil ? test.workload.check(test.history) : []
        if let availability = test.options.availability, !asked.isEmpty,
            Double(counts.succeeded) < availability * Double(asked.count), test.fault == nil
        {
            let missed = asked.first { $0.outcome != .succeeded }
            findings.append(
                TestFinding(
                    "availability", "\(counts.succeeded) of \(asked.count) requests succeeded",
                    missed.map { [$0] } ?? []))
        }
        self.findings = findings
    }

    private var status: ExitStatus {
        if test.stop.isRaised { return .interrupted }
        if test.fault != nil { return .contractViolation }
        if findings.contains(where: { $0.property != "undecided" }) { return .failure }
        return findings.isEmpty && missingEvidence == nil ? .success : .unknown
    }

    func write() throws -> ExitStatus {
        if test.options.showsErrors || test.options.out != nil { try writeErrors() }
        if let out = test.options.out {
            try TestTrace.draw("\(out)/trace.jsonl", to: "\(out)/run.html", title: "mesh test \(test.options.workload)")
        }
        if test.options.isJSON { printJSON() } else { printText() }
        return status
    }

    private func writeErrors() throws {
        for (name, text) in test.errors.sorted(by: { $0.key < $1.key }) where !text.isEmpty {
            if let out = test.options.out { try? Data(text.utf8).write(to: URL(fileURLWithPath: "\(out)/\(name).log")) }
            guard test.options.showsErrors else { continue }
            for line in text.split(separator: "\n") { Terminal.error("\(name): \(line)") }
        }
    }

    // MARK: - Text

    private func printText() {
        let options = test.options
        let nodes = options.nodeCount == 1 ? "1 node" : "\(options.nodeCount) nodes"
        switch status {
        case .success: Terminal.print("\(Terminal.green("held"))    \(options.workload), \(nodes)")
        case .contractViolation:
            Terminal.print("\(Terminal.red("program")) \(options.workload), \(nodes): nothing was checked")
        case .unknown: Terminal.print("\(Terminal.yellow("unknown")) \(options.workload), \(nodes)")
        case .interrupted: Terminal.print("\(Terminal.yellow("stopped")) \(options.workload), \(nodes)")
        case _: Terminal.print("\(Terminal.red("broken"))  \(options.workload), \(nodes)")
        }
        if let (node, fault) = test.fault {
            Terminal.print("  the program\(node.isEmpty ? "" : " of \(node)") \(fault.text)")
            for line in fault.errors.split(separator: "\n").suffix(12) {
                Terminal.print("    its standard error: \(line)")
            }
        }
        if status == .unknown, let missingEvidence {
            Terminal.print("  \(missingEvidence), so the test proves nothing")
        }
        for finding in findings {
            Terminal.print("  \(finding.property): \(finding.text)")
            for line in finding.lines { Terminal.print("    \(line)") }
        }
        let asked = counts.succeeded + counts.failed + counts.unknown
        Terminal.print(
            "  \(asked) requests: \(counts.succeeded) succeeded, \(counts.failed) failed, "
                + "\(counts.unknown) without a known outcome")
        let traffic = test.traffic
        let between = traffic.betweenNodes + traffic.withServices
        Terminal.print(
            "  messages per operation: \(Self.ratio(between, asked)) between nodes, "
                + "\(Self.ratio(between + traffic.withClients, asked)) with clients"
                + (traffic.lost > 0 ? "; \(traffic.lost) lost" : ""))
        Terminal.print("  latency: \(Self.quantiles(latencies))")
        if !stable.isEmpty { Terminal.print("  stable latency: \(Self.quantiles(stable))") }
        for event in test.faults.log { Terminal.print("  \(event.time)  \(event.text)") }
        if let out = test.options.out { Terminal.print("  diagram in \(out)/run.html") }
    }

    private static func ratio(_ count: Int, _ whole: Int) -> String {
        whole == 0 ? "-" : String(format: "%.2f", Double(count) / Double(whole))
    }

    private static let shares: [(name: String, share: Double)] = [
        ("p50", 0.5), ("p95", 0.95), ("p99", 0.99), ("max", 1),
    ]

    /// The nearest-rank quantile of sorted durations.
    private static func quantile(_ share: Double, of sorted: [Interval]) -> Interval {
        sorted.isEmpty ? .zero : sorted[max(Int((Double(sorted.count) * share).rounded(.up)) - 1, 0)]
    }

    private static func quantiles(_ lengths: [Interval]) -> String {
        guard !lengths.isEmpty else { return "no answer" }
        let sorted = lengths.sorted()
        return shares.map { name, share in
            "\(name) \(String(format: "%.1f", Double(quantile(share, of: sorted).nanoseconds) / 1e6))ms"
        }.joined(separator: "  ")
    }

    // MARK: - JSON

    private func printJSON() {
        var object = JSONObject()
        object.add("workload", test.options.workload)
        let verdicts: [ExitStatus: String] = [.success: "held", .failure: "broken", .contractViolation: "program"]
        object.add("verdict", verdicts[status] ?? "unknown")
        object.add("nodes", UInt64(test.options.nodeCount))
        object.add("succeeded", UInt64(counts.succeeded))
        object.add("failed", UInt64(counts.failed))
        object.add("unknown", UInt64(counts.unknown))
        object.add("messages_between_nodes", UInt64(test.traffic.betweenNodes + test.traffic.withServices))
        object.add("messages_with_clients", UInt64(test.traffic.withClients))
        object.add("messages_lost", UInt64(test.traffic.lost))
        for (name, lengths) in [("latency", latencies), ("stable_latency", stable)] where !lengths.isEmpty {
            let sorted = lengths.sorted()
            for (share, part) in Self.shares {
                object.add("\(name)_\(share)_ns", UInt64(max(Self.quantile(part, of: sorted).nanoseconds, 0)))
            }
        }
        if let (node, fault) = test.fault {
            object.add("program_fault", "the program of \(node) \(fault.text)")
            object.add("standard_error", fault.errors)
        }
        object.add(
            "findings",
            objects: findings.map { finding in
                var entry = JSONObject()
                entry.add("promise", finding.property)
                entry.add("text", finding.text)
                entry.add("evidence", texts: finding.lines)
                return entry
            })
        Terminal.print(object.text)
    }
}
