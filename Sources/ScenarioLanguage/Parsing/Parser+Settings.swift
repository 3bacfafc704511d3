import MeshCore

extension Parser {
    /// Reports settings that a protocol rejects, at either bound of a range and in any cell of a benchmark table.
    mutating func checkSettings() {
        let isVaried = scenario.variations.contains { $0.settingIndex != nil }
        for cell in isVaried ? scenario.cells : [BenchmarkCell(values: [], scenario: scenario)] {
            guard let cluster = cell.scenario.cluster.invalidExtreme else { continue }
            var reported: [Bytes] = []
            for validationError in cluster.validationErrors {
                let part = Bytes(stringLiteral: validationError.part)
                if !reported.contains(part) { reportSettingError(part, validationError.text, in: cluster) }
                reported.append(part)
            }
            return
        }
    }

    /// Reports a validation error at the setting that makes the protocol's configuration invalid.
    private mutating func reportSettingError(_ part: Bytes, _ text: String, in cluster: Scenario.Cluster) {
        var steps: [(index: Int, location: Scenario.Location, length: Int)] = []
        for reference in references {
            guard case .setting(let settingIndex) = reference.kind, settingIndex < SettingDescriptor.firstCustomIndex
            else { continue }
            guard !scenario.variations.contains(where: { $0.settingIndex == settingIndex }) else { continue }
            steps.append((settingIndex, reference.location, reference.length))
        }
        for variation in scenario.variations {
            guard let settingIndex = variation.settingIndex, settingIndex < SettingDescriptor.firstCustomIndex else {
                continue
            }
            steps.append((settingIndex, variation.location, 4))
        }
        var trial = cluster
        trial.settings = Scenario.ExplicitSettings()
        var reported = (location: cluster.location, length: 7)
        var wasInvalid = false
        for step in steps where Keywords.word(SettingDescriptor.all[step.index].owner, in: Keywords.protocols) == part {
            trial.settings[step.index] = cluster.settings[step.index]
            let isInvalid = trial.validationErrors.contains { Bytes(stringLiteral: $0.part) == part }
            if isInvalid && !wasInvalid { reported = (step.location, step.length) }
            wasInvalid = isInvalid
        }
        report(at: reported.location, length: reported.length, text)
    }
}
