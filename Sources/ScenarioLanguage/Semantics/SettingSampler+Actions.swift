import MeshCore

extension SettingSampler {
    mutating func sample(_ target: Scenario.Target) -> Scenario.Target {
        switch target {
        case .random(let count, of: let set): return .random(sample(count), of: sample(set))
        case .share(let share, of: let set): return .share(sample(share), of: sample(set))
        case .allBut(let excluded): return .allBut(sample(excluded))
        case .list(let parts):
            var sampled: [Scenario.Target] = []
            for part in parts { sampled.append(sample(part)) }
            return .list(sampled)
        case .node, .nodes, .group, .region, .leader, .previousLeader, .followers, .minority, .majority: return target
        case .all, .rest, .crashed, .paused, .any, .healthy: return target
        }
    }

    mutating func sample(_ action: Scenario.Action) -> Scenario.Action { action.coded(by: &self) }
}

extension SettingSampler: StatementCoder {
    typealias Failure = Never

    /// Starts a disk setting; a fault probability is keyed by its keyword alone.
    mutating func hasSetting(_ word: Bytes, _ isPresent: Bool) -> Bool {
        guard isPresent else { return false }
        let isShare = Scenario.DiskFault.allCases.contains { $0.settingWord == word }
        begin(isShare ? word : Bytes("disk \(word)"))
        return true
    }

    mutating func target(_ target: Scenario.Target, as use: Parser.TargetUse) -> Scenario.Target { sample(target) }
    mutating func rule(_ rule: Scenario.LinkRule) -> Scenario.LinkRule { sample(rule) }
    /// Targets inside a comparison are not sampled.
    mutating func comparison(_ comparison: Scenario.Comparison) -> Scenario.Comparison { comparison }

    /// An absent setting still consumes a sample.
    mutating func skipSetting() { _ = sample(nil as Scenario.Setting<Interval>?) }

    mutating func setting<Value>(
        _ setting: Scenario.Setting<Value>, _ dimension: Dimension
    ) -> Scenario.Setting<Value> { sample(setting) }
}
