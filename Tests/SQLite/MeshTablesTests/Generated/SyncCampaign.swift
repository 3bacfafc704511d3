import Foundation

/// Runs the scenarios of a range of seeds, and groups their failures by the violated property.
struct SyncCampaign {
    let seeds: Range<UInt64>
    let folder: String
    /// Whether the runs end with a loss of batches.
    let losesBatches: Bool
    private(set) var marks: Set<SyncRun.Mark> = []
    private(set) var failures: [SyncFailure.Property: [(seed: UInt64, outcome: SyncRun.Outcome)]] = [:]
    /// The seeds of the scenarios that plain SQLite rejects, which say nothing about the library.
    private(set) var invalidSeeds: [UInt64] = []

    init(seeds: Range<UInt64>, folder: String, losesBatches: Bool = false) {
        self.seeds = seeds
        self.folder = folder
        self.losesBatches = losesBatches
    }

    private func run(_ scenario: SyncScenario, tamper: (SyncRun) throws -> Void = { _ in }) -> SyncRun.Outcome {
        SyncRun.run(losesBatches ? scenario.losingBatches : scenario, in: folder, tamper: tamper)
    }

    /// Runs all seeds, and logs each failure at once and the totals every 250 runs.
    mutating func run(
        log: (String) -> Void, scenario: (UInt64) -> SyncScenario = { SyncGenerator(seed: $0).scenario },
        tamper: (SyncRun) throws -> Void = { _ in }
    ) {
        for (done, seed) in zip(1..., seeds) {
            let outcome = run(scenario(seed), tamper: tamper)
            marks.formUnion(outcome.marks)
            if let failure = outcome.failure {
                log("seed \(seed) \(failure.description.prefix(300))")
                if failure.property == .invalidScenario {
                    invalidSeeds.append(seed)
                } else {
                    failures[failure.property, default: []].append((seed, outcome))
                }
            }
            if done % 250 == 0 || done == seeds.count {
                let (failed, invalid) = (failures.values.joined().count, invalidSeeds.count)
                log(
                    "\(done) of \(seeds.count) runs, up to seed \(seed): \(failed) failed, \(invalid) invalid"
                )
            }
        }
    }

    /// For each violated property, its seeds and the transcript of the shortest run.
    ///
    /// - Parameter attemptLimit: The most scenarios to try when shrinking each of these runs.
    func reports(attemptLimit: Int) -> [String] {
        failures.sorted { $0.key.rawValue < $1.key.rawValue }.map { property, runs in
            var (seed, smallest) = runs.min { $0.outcome.transcript.count < $1.outcome.transcript.count } ?? runs[0]
            _ = SyncShrinker(seed: seed, attemptLimit: attemptLimit).shrink { scenario in
                let outcome = run(scenario)
                guard outcome.failure?.property == property else { return false }
                smallest = outcome
                return true
            }
            return """
                \(runs.count) of \(seeds.count) runs violate "\(property.rawValue)": \(runs.map { $0.seed })
                To replay one: MESH_TABLE_SEED=\(seed) MESH_TABLE_RUNS=1 scripts/test --suite GeneratedSyncTests
                \(smallest.transcript.joined(separator: "\n"))
                \(smallest.failure?.description ?? "")
                """
        }
    }
}
