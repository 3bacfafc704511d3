import MeshCore
import Simulator

/// Explains why a run did not test the properties of a custom checker or the assertions in a machine's code.
extension BasicRun {
    /// Returns why the run did not test a property of the subject's checker, or `nil` if it did.
    func untestedReason(forCustom property: Property) -> UntestedReason? {
        if let reason = observers.propertyChecker.excessFaultsReason { return reason }
        let isEventual = Tested.PropertyChecker.eventualProperties.contains(property)
        if let reason = lackOfHonestNodes(comparesNodes: isEventual || property == CodeProperties.converged) {
            return reason
        }
        if let reason = observers.propertyChecker.untestedReason(for: property) { return reason }
        guard isEventual else { return untestedSafetyReason }
        guard Tested.PropertyChecker.checksAtEnd else { return Tested.PropertyChecker.missingEndCheck }
        return untestedEventualReason ?? idleSystemReason
    }

    /// Why the run did not test the assertions, or `nil` if it did.
    ///
    /// `NAME-safety` counts as tested if any of its properties was, so assertions must not cover for the checker.
    var untestedAssertionsReason: UntestedReason? {
        let isNamed = scenario.expectations.contains { $0.claim == .always(CodeProperties.assertions.key) }
        let properties = Tested.PropertyChecker.safetyProperties
        if !isNamed, !properties.isEmpty {
            let reasons = properties.compactMap { untestedReason(forCustom: $0) }
            return reasons.count == properties.count ? reasons[0] : nil
        }
        if !isNamed, Tested.PropertyChecker.lacksProperties {
            return UntestedReason("the checker declares no property", "declare \"static var properties: [Property]\"")
        }
        if recorder.assertions.hasEvaluated { return unservedClientsReason }
        if isNamed {
            return UntestedReason("no assertion was evaluated", "call \"outbox.always\" in code that the run reaches")
        }
        return UntestedReason(
            "\(Tested.name) has no safety property, and no assertion was evaluated",
            "give the subject a nested \"struct PropertyChecker: OutputChecker\" with \"properties\", under "
                + "exactly these names, or call \"outbox.always\"")
    }

    private var activity: RunActivity {
        observers.activity.union(simulation.network.statistics.sent > 0 ? [.step, .send] : .step)
    }

    private var untestedSafetyReason: UntestedReason? {
        let observed = Tested.PropertyChecker.observedEvents
        guard !observed.isEmpty else { return Tested.PropertyChecker.missingCallbacks }
        // Checkers use these two to discard state, so they are no evidence while outputs go unseen.
        if observed.isSubset(of: [.hostChange, .loss]), activity.contains(.output) {
            return UntestedReason(
                "the checker has no method that sees the outputs or the steps of the nodes",
                "conform it to OutputChecker, and implement \(Tested.PropertyChecker.didOutputSignature), even if "
                    + "it is empty")
        }
        if let reason = idleSystemReason { return reason }
        let relevant =
            observed.isSubset(of: [.hostChange, .loss]) ? observed : observed.subtracting([.hostChange, .loss])
        guard relevant.isDisjoint(with: activity) else { return nil }
        let awaited: [(event: RunActivity, text: String)] = [
            (.output, "emitted an output"), (.persist, "stored a record"), (.hostChange, "crashed or paused"),
            (.loss, "lost a message"),
        ]
        let missing = awaited.filter { relevant.contains($0.event) }.map { $0.text }.joined(separator: " or ")
        return UntestedReason(
            "the checker had nothing to check: no node \(missing)",
            "add a workload or a fault that causes it; a checker of state is a StepChecker")
    }

    /// Why any property would have held, because the system did no work.
    private var idleSystemReason: UntestedReason? {
        if let reason = unservedClientsReason { return reason }
        guard activity.isDisjoint(with: [.send, .output, .persist]) else { return nil }
        return UntestedReason(
            "no node sent a message, emitted an output or stored a record",
            "add a workload, or start the protocol on the input \".restarted\"")
    }

    private var unservedClientsReason: UntestedReason? {
        let activity = observers.activity
        if activity.contains(.droppedOperation), !activity.contains(.operation) {
            return UntestedReason(
                "no operation of the clients became a command",
                "implement \"static func command(for operation: CustomOperation) -> Command?\" with exactly these "
                    + "labels and types")
        }
        guard activity.contains(.refusal), !activity.contains(.write) else { return nil }
        let hasWriters = scenario.workloads.contains { workload in
            workload.kind == .kv
                && (workload.mix.isEmpty || workload.mix.contains { $0.operation != .get && $0.share > .zero })
        }
        guard hasWriters || !activity.contains(.read) else { return nil }
        return UntestedReason(
            "the nodes refused requests and performed no \(activity.contains(.read) ? "write" : "other")",
            "let the clients run while the nodes can serve them")
    }
}

extension Checker {
    /// Whether the checker observes events although it declares no property.
    static var lacksProperties: Bool {
        !observedEvents.isEmpty && safetyProperties.isEmpty && eventualProperties.isEmpty
    }

    fileprivate static var didOutputSignature: String {
        "\"mutating func didOutput(_ output: Machine.Output, _ context: EventContext)\""
    }

    /// The reason why no safety property is tested if ``observedEvents`` is empty.
    static var missingCallbacks: UntestedReason {
        UntestedReason(
            "no method of the checker has a signature that Checker calls",
            "conform it to OutputChecker and implement \(didOutputSignature), or to StepChecker or another "
                + "refinement of Checker")
    }

    /// The reason why no eventual property is tested unless ``checksAtEnd``.
    static var missingEndCheck: UntestedReason {
        UntestedReason(
            "the checker has no method for its eventual properties",
            "implement \"func violation(of property: Property, atEndOf simulation: borrowing Simulation<Machine>) -> "
                + "Violation?\" with exactly these labels and types")
    }
}

extension Subject {
    /// What generated scenarios leave unchecked, although the subject's author may expect otherwise.
    package static var generatorWarnings: [String] {
        // The harness supplies the checker of an external program.
        guard openKinds == nil, vocabulary.custom != nil else { return [] }
        let eventual = PropertyChecker.eventualProperties.map { $0.description }.joined(separator: ", ")
        var warnings: [String] = []
        if !eventual.isEmpty, !recovers {
            warnings.append("generated scenarios do not check \(eventual); add \"static var recovers: Bool { true }\"")
        }
        if let declarationError {
            warnings.append(declarationError)
        } else if eventual.isEmpty, PropertyChecker.safetyProperties.isEmpty {
            warnings.append("\(name) has no properties of its own; they belong in a nested \"struct PropertyChecker\"")
        }
        for setting in vocabulary.custom?.settings ?? [] where !setting.word.isScenarioWord {
            warnings.append("no scenario file can name the setting \(quoted(setting.word)); rename it like \"my-flag\"")
        }
        return warnings
    }
}
