/// Reduces a failing scenario by delta debugging (Zeller and Hildebrandt, 2002) over its generator's parts.
struct SyncShrinker {
    let seed: UInt64
    /// The most scenarios to try, which bounds the time that a failing test takes.
    var attemptLimit: Int = 400

    /// Returns a scenario for which `fails` still holds, and from which no single part can be removed.
    func shrink(while fails: (SyncScenario) -> Bool) -> SyncScenario {
        let generator = SyncGenerator(seed: seed)
        var smallest = generator.scenario
        var omitted: Set<Int> = []
        var passing: Set<SyncScenario> = []
        var attempts = 0
        var previous: SyncScenario?
        while smallest != previous {
            previous = smallest
            for kind in SyncGenerator.PartKind.allCases {
                // Later parts go first, because they may depend on earlier ones.
                let parts = generator.parts.indices.reversed().filter { generator.parts[$0] == kind }
                var groups = [parts.filter { !omitted.contains($0) }]
                while let group = groups.popLast(), attempts < attemptLimit {
                    let candidate = SyncGenerator(seed: seed, omitting: omitted.union(group)).scenario
                    if candidate != smallest, !passing.contains(candidate) {
                        attempts += 1
                        if fails(candidate) { smallest = candidate } else { passing.insert(candidate) }
                    }
                    if candidate == smallest {
                        omitted.formUnion(group)
                    } else if group.count > 1 {
                        groups += [Array(group[(group.count / 2)...]), Array(group[..<(group.count / 2)])]
                    }
                }
            }
        }
        return smallest
    }
}
