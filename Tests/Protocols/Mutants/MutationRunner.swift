#if MUTANTS
import MeshCore

/// The results of all mutation runs for one mutant.
struct MutantResult {
    /// The number of seeds that each successful run needed.
    var seeds: [UInt64] = []
    /// The duration of each successful run.
    var times: [Duration] = []
    /// The properties that were violated.
    var properties: [String] = []
    /// Descriptions of unexpected violations and of failures to shrink.
    var unexpected: [String] = []
    /// The number of timeline lines in each shrunk scenario.
    var lines: [Int] = []
    var shrinkTimes: [Duration] = []
    /// The number of runs that did not catch the mutant.
    var misses = 0
    /// The number of those runs that reached the time limit before the seed limit.
    var timeouts = 0
}

/// Enables each mutant in turn and measures how quickly its campaign catches it.
struct MutationRunner {
    let options: Options
    /// The highest number of seeds that each mutation run of each campaign has used, for the control run.
    private var seedsUsed: [(campaign: Campaign, seeds: [UInt64])] = []

    init(_ options: Options) { self.options = options }

    /// Runs the campaign of every mutant, followed by the control run.
    ///
    /// - Returns: Whether every mutant was caught and the unmutated code violated no property.
    mutating func run() throws -> Bool {
        var passed = true
        ResultTable.printHeader(isMarkdown: options.isMarkdown)
        for spec in options.specs {
            let result = try runMutant(spec)
            let isCaught = result.misses < options.campaigns && result.unexpected.isEmpty
            ResultTable.printRow(
                spec, isCaught: isCaught, result, campaigns: options.campaigns, isMarkdown: options.isMarkdown)
            for text in result.unexpected { printLine("  unexpected result: \(text)") }
            if !isCaught { passed = false }
        }
        if options.hasControl, try !control() { passed = false }
        return passed
    }

    /// The first seed of a mutation run, spaced so that runs do not share seeds.
    private func firstSeed(_ attempt: Int) -> UInt64 { UInt64(attempt) * 100_000 + 1 }

    private mutating func runMutant(_ spec: MutantSpec) throws -> MutantResult {
        let harness = try spec.campaign.harness()
        var result = MutantResult()
        unsafe Mutant.enabled = spec.mutant
        defer { unsafe Mutant.enabled = nil }
        let clock = ContinuousClock()
        for attempt in 0..<options.campaigns {
            let start = clock.now
            var count: UInt64 = 0
            var isFound = false
            while !isFound && count < spec.campaign.seedLimit && clock.now - start < options.timeLimit {
                let seed = firstSeed(attempt) + count
                count += 1
                guard let failure = harness.run(seed: seed) else { continue }
                isFound = true
                if spec.properties.contains(failure.property) {
                    result.properties.append(failure.property)
                } else {
                    result.unexpected.append("seed \(seed) broke \(failure.property): \(failure.evidence)")
                }
            }
            recordSeedsUsed(spec.campaign, attempt, count)
            guard isFound else {
                result.misses += 1
                if count < spec.campaign.seedLimit { result.timeouts += 1 }
                continue
            }
            result.seeds.append(count)
            result.times.append(clock.now - start)
            if options.shrinks, case .scenario(let scenario) = harness {
                result.shrink(
                    scenario, seed: firstSeed(attempt) + count - 1, limit: options.shrinkLimit,
                    shows: options.showsShrunk)
            }
        }
        return result
    }

    private mutating func recordSeedsUsed(_ campaign: Campaign, _ attempt: Int, _ count: UInt64) {
        let index = seedsUsed.firstIndex { $0.campaign == campaign } ?? seedsUsed.count
        if index == seedsUsed.count {
            seedsUsed.append((campaign, [UInt64](repeating: 0, count: options.campaigns)))
        }
        seedsUsed[index].seeds[attempt] = max(seedsUsed[index].seeds[attempt], count)
    }

    /// Runs the unmutated code on every seed that was used for a mutant.
    private func control() throws -> Bool {
        var isClean = true
        var total: UInt64 = 0
        let clock = ContinuousClock()
        let start = clock.now
        for entry in seedsUsed {
            let harness = try entry.campaign.harness()
            for attempt in 0..<options.campaigns {
                for offset in 0..<entry.seeds[attempt] {
                    let seed = firstSeed(attempt) + offset
                    total += 1
                    guard let failure = harness.run(seed: seed) else { continue }
                    isClean = false
                    printLine(
                        "unmutated code, \(entry.campaign), seed \(seed): \(failure.property): \(failure.evidence)")
                }
            }
        }
        let verdict = isClean ? "violated no property" : "violated properties"
        printLine("\nThe unmutated code \(verdict) in the same \(total) runs (\(ResultTable.text(clock.now - start))).")
        return isClean
    }
}
#endif
