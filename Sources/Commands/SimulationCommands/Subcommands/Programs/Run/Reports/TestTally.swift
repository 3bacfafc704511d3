/// How often each test has failed in a search that goes on after failures.
struct TestTally {
    struct Entry {
        var runCount: Int = 0
        var failureCount: Int = 0
        /// The runs that have failed as a whole, before it had a result; it may be their cause.
        var missedCount: Int = 0
        /// The simplest run in which it has failed.
        var example: FailingSeed?

        var kind: String {
            failureCount == 0
                ? (missedCount == 0 ? "stable" : "unknown") : failureCount == runCount ? "broken" : "flaky"
        }

        var rate: String {
            "\(failureCount) of \(runCount) failed"
                + (missedCount == 0 ? "" : ", and \(missedCount) more had no result")
        }
    }

    /// Stands for a run that has failed although none of its tests has, as after a crash.
    static let wholeCommand: String = "(the whole command)"

    private var entries: [String: Entry] = [:]
    private var runCount: Int = 0
    /// For each run that has failed as a whole, the tests with a result.
    private var partialRuns: [Set<String>] = []

    mutating func add(_ run: FailingSeed) {
        runCount += 1
        var passes: [String: Bool] = run.result.tests.passes
        if run.result.status != 0, run.result.tests.failed.isEmpty {
            passes[Self.wholeCommand] = false
            partialRuns.append(Set(passes.keys))
        }
        for (name, isPass) in passes {
            var entry: Entry = entries[name] ?? Entry()
            entry.runCount += 1
            if !isPass {
                entry.failureCount += 1
                if entry.example.map(run.isSimpler) ?? true { entry.example = run }
            }
            entries[name] = entry
        }
    }

    var hasTests: Bool { entries.keys.contains { $0 != Self.wholeCommand } }

    /// The stable tests come first, so that the others stay on the screen.
    var tests: [(name: String, entry: Entry)] {
        var all: [String: Entry] = entries
        if !hasTests || all[Self.wholeCommand] != nil { all[Self.wholeCommand, default: Entry()].runCount = runCount }
        for name in all.keys { all[name]?.missedCount = partialRuns.count { !$0.contains(name) } }
        func order(_ entry: Entry) -> Int { ["stable", "unknown", "broken", "flaky"].firstIndex(of: entry.kind) ?? 0 }
        return all.sorted { (order($0.value), $0.key) < (order($1.value), $1.key) }.map { ($0.key, $0.value) }
    }
}
