import MeshCore

/// Randomizes protocol settings generically, so that a setting is fuzzed as soon as its protocol declares it.
extension Scenario {
    /// Gives valid non-default values to a few settings that the scenario leaves unspecified.
    ///
    /// If the scenario must recover, settings that could prevent recovery are left alone.
    ///
    /// - Parameter isMild: Whether values stay between half and twice their defaults.
    mutating func randomizeSettings(_ chooser: SeededChooser, recovers: Bool, isMild: Bool) {
        let indices = SettingDescriptor.all.indices.filter { mayRandomize(SettingDescriptor.all[$0], at: $0, recovers) }
        guard !indices.isEmpty else { return }
        for attempt in 1...chooser.number(1, 4, "settings") {
            let index = chooser.one(of: indices, "setting \(attempt)")
            let previous = cluster.settings[index]
            guard let value = SettingDescriptor.all[index].sampled(chooser, "setting value \(attempt)", isMild: isMild)
            else {
                continue
            }
            cluster.settings[index] = value
            if !cluster.validationErrors.isEmpty || !exceededLimits.isEmpty { cluster.settings[index] = previous }
        }
    }

    /// Gives valid non-default values to a few settings of a custom protocol.
    mutating func randomizeSettings(_ chooser: SeededChooser, of custom: CustomProtocol) {
        guard !custom.settings.isEmpty else { return }
        let all = Array(custom.settings.indices)
        let few = (1...chooser.number(1, 3, "own settings")).map { chooser.one(of: all, "own setting \($0)") }
        // Small limits, such as a batch of one, reveal bugs that defaults mask, so each is also chosen by itself.
        let limits = all.filter { custom.settings[$0].unit == .count && chooser.chance(50, "own limit \($0)") }
        for (attempt, index) in zip(1..., few + limits) {
            let setting = custom.settings[index]
            guard let value = setting.sampled(chooser, "own setting value \(attempt)", isMild: false) else { continue }
            let previous = cluster.settings
            cluster.settings.setCustom(setting, at: SettingDescriptor.firstCustomIndex + index, value)
            let changes = cluster.settings.customChanges()
            let error = custom.validationErrors(changes).first ?? custom.clusterError?(changes, Int(cluster.nodeCount))
            if error != nil { cluster.settings = previous }
        }
    }

    private func mayRandomize(_ setting: SettingDescriptor, at index: Int, _ recovers: Bool) -> Bool {
        guard setting.owner.enablingProtocols.contains(where: { cluster.protocols[$0] }) else { return false }
        guard cluster.settings[index] == nil, !Self.deduplicationLimits.contains(setting.name) else { return false }
        return !recovers || !Self.recoveryCriticalSettings.contains(setting.name)
    }
}

extension SettingDescriptor {
    /// Samples a non-default value; returns `nil` if the default gives no scale for one.
    ///
    /// - Parameter isMild: Whether the value stays between half and twice the default.
    fileprivate func sampled(_ chooser: SeededChooser, _ label: String, isMild: Bool) -> Scenario.Setting<Int64>? {
        guard let defaultValue else { return nil }
        let factors: [(Int64, Int64)] =
            isMild ? [(1, 2), (2, 1)] : [(1, 1_000), (1, 100), (1, 16), (1, 4), (1, 2), (2, 1), (4, 1)]
        let (factor, divisor) = chooser.one(of: factors, label)
        func scaled(_ value: Int64) -> Int64 { value / divisor * factor + value % divisor * factor / divisor }
        switch unit {
        case .flag: return .fixed(1 - defaultValue.low)
        case .count:
            let few = chooser.number(below: 4, label + " few")
            return .fixed(few < 3 && !isMild || defaultValue.low == 0 ? Int64(few) : scaled(defaultValue.low))
        case .size: return defaultValue.low == 0 ? nil : .fixed(scaled(defaultValue.low))
        case .share: return .fixed(min(scaled(defaultValue.low), 1_000_000))
        // Much shorter intervals would fill the run with timer events.
        case .time: return .fixed(defaultValue.low / max(min(divisor, 4), 1) * factor)
        case .times:
            return .drawn(
                from: defaultValue.low / min(divisor, 4) * factor, to: defaultValue.high / min(divisor, 4) * factor)
        }
    }
}
