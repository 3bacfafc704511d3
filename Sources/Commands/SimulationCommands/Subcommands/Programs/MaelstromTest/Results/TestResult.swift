import Foundation
import HistoryCheckers
import MeshCore
import ExternalPrograms

/// The exit status and the statistics of a finished test.
struct TestResult {
    /// The number of requests by outcome.
    struct Counts {
        var succeeded: Int = 0
        var failed: Int = 0
        var unknown: Int = 0

        var total: Int { succeeded + failed + unknown }

        mutating func add(_ outcome: TestOperation.Outcome) {
            switch outcome {
            case .succeeded: succeeded += 1
            case .failed: failed += 1
            case .unknown: unknown += 1
            }
        }
    }

    /// The quantiles that are reported, with their names in the checker's report.
    static let quantiles: [(name: String, share: Double, word: String)] = [
        ("p50", 0.5, "median"), ("p95", 0.95, "p95"), ("p99", 0.99, "p99"), ("max", 1, "maximum"),
    ]

    let test: MaelstromTest
    let outcome: TestOutcome
    /// The requests of the workload, without the final reads.
    private(set) var counts: Counts = Counts()
    /// All requests by their type, in alphabetical order.
    private(set) var kinds: [(name: String, counts: Counts)] = []
    /// The ``quantiles`` of the time to a reply; empty if there was none.
    private(set) var latencies: [Interval] = []
    /// What the user should know although it is no failure.
    private(set) var notes: [String] = []
    private let isInterrupted: Bool

    init(_ test: MaelstromTest, _ outcome: TestOutcome, isInterrupted: Bool) {
        (self.test, self.outcome, self.isInterrupted) = (test, outcome, isInterrupted)
        count()
        addNotes()
    }

    var status: ExitStatus {
        if isInterrupted { return .interrupted }
        if outcome.violation != nil { return .contractViolation }
        if !outcome.findings.isEmpty { return .failure }
        return outcome.unknownReason == nil ? .success : .unknown
    }

    /// The ``quantiles`` of the time from a value's acknowledgement until all reads return it; empty for other models.
    var stableLatencies: [Interval] {
        let values = Self.quantiles.compactMap { quantile in
            outcome.report?.counts.first { $0.name == "stable latency \(quantile.word) (ms)" }?.value
        }
        return values.count == Self.quantiles.count ? values.map { .milliseconds(Int64($0)) } : []
    }

    /// The nearest-rank ``quantiles`` of durations in nanoseconds; empty if there are none.
    static func quantiles(of durations: [Int64]) -> [Interval] {
        var sorted = durations
        // The C library sorts several times faster than unspecialised generic code.
        unsafe qsort(&sorted, sorted.count, MemoryLayout<Int64>.stride) { left, right in
            let difference = unsafe (left?.load(as: Int64.self) ?? 0) - (right?.load(as: Int64.self) ?? 0)
            return difference < 0 ? -1 : difference > 0 ? 1 : 0
        }
        guard !sorted.isEmpty else { return [] }
        return quantiles.map { Interval(nanoseconds: sorted[Int((Double(sorted.count) * $0.share).rounded(.up)) - 1]) }
    }

    private mutating func count() {
        var byKind: [String: Counts] = [:]
        var durations: [Int64] = []
        var undefined: (count: Int, first: TestOperation?) = (0, nil)
        for operation in outcome.history.operations {
            byKind[operation.kind, default: Counts()].add(operation.outcome)
            if operation.undefinedMember != nil { undefined = (undefined.count + 1, undefined.first ?? operation) }
            guard !operation.isFinal else { continue }
            counts.add(operation.outcome)
            guard operation.reply != nil, let returned = operation.returned else { continue }
            durations.append((returned - operation.called).nanoseconds)
        }
        kinds = byKind.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
        latencies = Self.quantiles(of: durations)
        guard let first = undefined.first, let member = first.undefinedMember else { return }
        notes.append(
            "\(Units.counted(undefined.count, "reply was", "replies were")) discarded, as in Maelstrom, for a member "
                + "that the workload does not define, such as \"\(member)\" in \(first.text)")
    }

    private static func listsOffset(_ operation: TestOperation) -> Bool {
        guard operation.kind == "list_committed_offsets", case .object(let offsets)? = operation.reply?["offsets"]
        else {
            return false
        }
        return !offsets.isEmpty
    }

    private mutating func addNotes() {
        guard outcome.violation == nil, !isInterrupted else { return }
        let (options, timedCounts) = (test.options, outcome.timedCounts)
        notes += (outcome.report?.notes ?? []) + outcome.notes
        let seconds = Double(options.timeLimit.nanoseconds) / 1e9
        let expected = options.rate * seconds
        // The delays between requests are random, so a short test can fall short by chance.
        if Double(timedCounts.total) < min(0.9 * expected, expected - 3 * expected.squareRoot()) {
            notes.append(
                "the rate was \(TableFormat.short(Double(timedCounts.total) / seconds)) requests per second "
                    + "instead of \(TableFormat.plain(options.rate)); each client waits for its reply, so try a "
                    + "higher --concurrency")
        }
        let asked = Set(outcome.history.operations.lazy.filter { !$0.isFinal }.map(\.node))
        let idle = options.nodes.filter { !asked.contains($0) }
        if counts.total > 0, !idle.isEmpty {
            notes.append(
                "\(idle.joined(separator: ", ")) got no request of the workload; each client keeps to one node, so "
                    + "use at least --concurrency 1n")
        }
        if outcome.strayReplies.count > 0 {
            notes.append(
                "clients ignored \(Units.counted(outcome.strayReplies.count, "message", "messages")); "
                    + outcome.strayReplies.first)
        }
        if outcome.model == .kafka, !outcome.history.operations.contains(where: Self.listsOffset) {
            notes.append("no list_committed_offsets returned an offset, so nothing shows that commits are kept")
        }
        if options.nodes.count == 1, options.faults.contains(where: \.affectsNetwork) {
            notes.append("a single node cannot be partitioned")
        }
    }
}
