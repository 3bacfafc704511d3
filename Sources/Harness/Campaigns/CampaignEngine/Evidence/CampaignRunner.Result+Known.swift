import MeshCore
import Scenarios
import Simulator

extension CampaignRunner.Result {
    /// Sets aside the run and those of its branches that have a known failure.
    ///
    /// - Parameter options: The values of `--known`.
    /// - Returns: `false` if it was stopped before each failure was decided.
    mutating func setAside(_ options: [Scenario.KnownFailure], shouldStop: () -> Bool, didFinish: () -> Void) -> Bool {
        let entries: [Scenario.KnownFailure] = options + (job.scenario.faults?.known ?? [])
        guard !entries.isEmpty else { return true }
        for (number, branch) in allBranches.enumerated() {
            let matching: [Scenario.KnownFailure] = entries.filter { $0.matches(branch.report) }
            known[number] = matching.first { $0.needs == nil }
            guard known[number] == nil else { continue }
            let present: [Scenario.KnownFailure] = matching.filter {
                branch.scenario.without([$0].kinds) != branch.scenario
            }
            guard !present.isEmpty else { continue }
            // All kinds go at once, because each of them may be enough for the failure.
            let scenario: Scenario = branch.scenario.sampled(seed: job.seed).keepingLength(without: present.kinds)
            var run: any ErasedRun = scenario.run(seed: job.seed)
            guard run.advance(events: .max, shouldStop: shouldStop) else { return false }
            didFinish()
            let report: Report = run.report
            known[number] = present.first { !$0.matches(report) }
        }
        return true
    }

    func knownRuns(at index: UInt64) -> [KnownRuns] {
        known.sorted { $0.key < $1.key }.map { number, entry in
            KnownRuns(
                entry: entry.label, runs: number == 0 ? 1 : 0, branches: number == 0 ? 0 : 1, index: index,
                seed: job.seed, file: job.path, message: allBranches[number].report.violation?.text ?? "")
        }
    }
}

extension [Scenario.KnownFailure] {
    /// The kinds of fault that follow `with`.
    var kinds: [FaultKind] { compactMap(\.needs) }
}

extension Scenario {
    /// Removes faults without shortening a run whose length follows from its timeline.
    func keepingLength(without kinds: [FaultKind]) -> Scenario {
        var rest: Scenario = without(kinds)
        if rest.end < end { rest.duration = .fixed(end) }
        return rest
    }
}
