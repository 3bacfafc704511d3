import MeshCore
import Scenarios

extension OptionValueParser {
    /// Parses a list of seeds: `7`, `1..20` or `1,5,9..12`.
    package static func seeds(_ text: String) throws -> Scenario.Seeds {
        var ranges: [Scenario.SeedRange] = []
        for part in text.split(separator: ",", omittingEmptySubsequences: false) {
            let bounds = part.split(separator: ".", omittingEmptySubsequences: false).map(String.init)
            let numbers = bounds.filter { !$0.isEmpty }.map { UInt64($0) }
            let isRange = bounds.count == 3 && bounds[1].isEmpty && numbers.count == 2
            guard bounds.count == 1 || isRange, let first = numbers.first ?? nil, let last = numbers.last ?? nil else {
                throw UsageError("\"\(text)\" is not a seed", hint: "write --seed 7, --seed 1..20 or --seed 1,5,9..12")
            }
            guard first <= last else {
                throw UsageError("the range of seeds \(part) is reversed", hint: "write --seed \(last)..\(first)")
            }
            guard last - first < 1_000_000 else { throw UsageError("\(part) is more than a million seeds") }
            ranges.append(Scenario.SeedRange(first, last))
        }
        return Scenario.Seeds(ranges)
    }

    /// Parses a single seed.
    static func seed(_ text: String) throws -> UInt64 {
        let seeds = try seeds(text)
        guard seeds.count == 1 else {
            throw UsageError("this command takes one seed", hint: "write --seed \(seeds[0])")
        }
        return seeds[0]
    }
}
