import MeshCore
package import Scenarios

extension Scenario {
    /// Returns a generated scenario that has only these kinds of fault; the seeds take turns in which is certain.
    ///
    /// A profile's own faults suit its expectations, so further scenarios are drawn until one has that kind. If none
    /// does, the kind is added to one, which then checks only properties.
    package static func having<Failure: Error>(
        only kinds: [FaultKind], seed: UInt64, from generate: (_ seed: UInt64) throws(Failure) -> Scenario
    ) throws(Failure) -> Scenario {
        let due: FaultKind = kinds[Int(seed % UInt64(kinds.count))]
        let others: [FaultKind] = FaultKind.all(except: kinds)
        var base: Scenario?
        for attempt in 0..<UInt64(64) {
            let scenario: Scenario = try generate(attempt == 0 ? seed : Random.further(seed, attempt) >> 1)
                .without(others).sampled(seed: seed)
            guard scenario.canHave(due) else { continue }
            if scenario.without([due]) != scenario { return scenario }
            if base == nil, scenario.healingTime != nil { base = scenario }
        }
        guard let base, let end = base.healingTime else { return try generate(seed).without(others) }
        var modelled: Scenario = base.withPropertiesOnly
        modelled.selectFaults([due], without: [])
        var generator: FaultGenerator = FaultGenerator(modelled, calm: nil, seed: seed)
        return generator.generateFaults(before: end)
    }
}

extension FaultKind {
    /// The kinds that generated scenarios can have, and that are not among these.
    package static func all(except kinds: [FaultKind]) -> [FaultKind] {
        let members: [FaultKind] = kinds.flatMap { $0.members }
        return allCases.filter { !members.contains($0) && $0 != .crashes && !$0.needsProcesses }
    }
}
