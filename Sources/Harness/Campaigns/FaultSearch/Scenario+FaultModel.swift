import MeshCore
package import Scenarios

extension Scenario {
    /// Whether a campaign adds faults to this file: it states a model, or it runs processes and has no fault.
    package var takesGeneratedFaults: Bool {
        guard steps == nil else { return false }
        if let faults, faults != faults.knownOnly { return true }
        return runsProcesses && !hasWrittenFaults
    }

    var hasWrittenFaults: Bool {
        timeline.contains { if case .event(let event) = $0 { event.action.info.role == .fault } else { true } }
    }

    /// The stated model; without a line `survives`, every kind of fault that harms neither data nor single processes.
    package var faultModel: FaultModel {
        var model: FaultModel = faults ?? FaultModel()
        let common: [FaultKind] = [.crashes, .partitions, .pauses, .clocks, .disks, .delays, .loss]
        let special: [FaultKind] =
            runsProcesses ? [.brokenConnections, .clientPauses, .preemptions] : [.duplication, .reordering]
        if model.tolerances.isEmpty { model.tolerances = [FaultModel.Tolerance(common + special)] }
        return model
    }

    /// Applies `--faults` and `--without` to the model; a kind that the file states keeps its nodes and its pattern.
    package mutating func selectFaults(_ chosen: [FaultKind], without omitted: [FaultKind]) {
        var model: FaultModel = faultModel
        let omitted: [FaultKind] = omitted.flatMap { $0.members }
        let kinds: [FaultKind] = (chosen.isEmpty ? model.kinds : chosen.flatMap { $0.members })
            .filter { !omitted.contains($0) }
        model.tolerances.append(FaultModel.Tolerance(kinds.filter { !model.kinds.contains($0) }))
        for (index, tolerance) in model.tolerances.enumerated() {
            if !chosen.isEmpty { model.tolerances[index].location = tolerance.location ?? Location.none }
            model.tolerances[index].kinds = tolerance.kinds.flatMap { $0.members }.filter(kinds.contains)
        }
        faults = model
    }

    /// Whether the cluster and the clients have anything for this kind of fault to hit.
    package func canHave(_ kind: FaultKind) -> Bool {
        if kind == .partitions || kind == .brokenConnections, nodes(of: nil).count < 2 { return false }
        if kind == .clientPauses, workloads.isEmpty { return false }
        return runsProcesses || !kind.needsProcesses
    }

    /// The time of the last `heal everything`, if there is one.
    var healingTime: Milliseconds? {
        timeline.compactMap { statement -> Milliseconds? in
            guard case .event(let event) = statement, event.action == .healEverything,
                case .at(let time) = event.trigger
            else { return nil }
            return Milliseconds(time.value)
        }.max()
    }
}

extension Scenario.FaultModel {
    package var kinds: [FaultKind] { tolerances.flatMap { $0.kinds }.flatMap { $0.members } }
}
