package import MeshCore

extension Scenario.Cluster {
    /// The configuration of every node: the protocol defaults, overridden by the scenario's settings.
    ///
    /// A range that has not been sampled yet contributes its lower bound.
    package var configuration: MeshNode.Configuration { configured.configuration }

    /// The protocols' validation errors for the settings; empty if the settings are valid.
    package var validationErrors: [NamedSetting.ValidationError] { configured.objections }

    /// A copy of the cluster with every range fixed at one bound such that a protocol rejects the settings, or `nil` if
    /// none is found.
    package var invalidExtreme: Scenario.Cluster? {
        var cluster = self
        for extreme in settings.extremes {
            cluster.settings = extreme
            if !cluster.validationErrors.isEmpty { return cluster }
        }
        return nil
    }

    private var configured: (configuration: MeshNode.Configuration, objections: [NamedSetting.ValidationError]) {
        var configuration = MeshNode.Configuration.blank
        let running = Keywords.protocols.filter { part in part.value.enablingProtocols.contains { protocols[$0] } }
        configuration.enable(running.map { $0.word })
        let changes = settings.entries.filter { $0.custom == nil }.map { entry in
            let isRange = entry.descriptor.unit == .times
            let value = NamedSetting.Value(entry.value.value, to: isRange ? entry.value.highest : nil)
            return NamedSetting.Change(entry.settingIndex, to: value)
        }
        let validationErrors = configuration.change(changes)
        return (configuration, validationErrors)
    }
}

extension Scenario.ExplicitSettings {
    /// Copies of the settings with every range fixed at one bound, covering all four combinations for every pair of
    /// ranges.
    fileprivate var extremes: [Scenario.ExplicitSettings] {
        let ranges = entries.indices.filter { index in
            guard case .drawn = entries[index].value else { return false }
            return entries[index].custom == nil && entries[index].descriptor.unit != .times
        }
        guard !ranges.isEmpty else { return [self] }
        var extremes: [Scenario.ExplicitSettings] = []
        for isHigh in [false, true] {
            let end = sampled(ranges, isHigh: isHigh)
            extremes.append(end)
            for range in ranges where ranges.count > 1 {
                var other = end
                let value = entries[range].value
                other[entries[range].settingIndex] = .fixed(isHigh ? value.value : value.highest)
                extremes.append(other)
            }
        }
        return extremes
    }

    private func sampled(_ ranges: [Int], isHigh: Bool) -> Scenario.ExplicitSettings {
        var sampled = self
        for range in ranges {
            let value = entries[range].value
            sampled[entries[range].settingIndex] = .fixed(isHigh ? value.highest : value.value)
        }
        return sampled
    }
}
