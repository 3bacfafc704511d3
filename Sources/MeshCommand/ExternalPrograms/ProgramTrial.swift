import MeshCore
import Scenarios
import Simulator

/// Fits the scenarios that Mesh makes up for a program, which are written for `workload kv`, to its declaration.
struct ProgramTrial {
    let declaration: ProgramDeclaration
    /// The workloads to run, each in scenarios of its own; empty if the program has no clients.
    let workloads: [ProgramWorkload]

    /// The options that choose a workload, for `mesh fuzz` and `mesh check`.
    static let options: [Option] = [
        Option(
            name: "--workload", value: "NAME",
            summary: "with --program: kv, a workload of Maelstrom, or a declared one (default: all declared, or kv)"),
        Option(
            name: "--consistency", value: "MODEL",
            summary: "with --workload: the consistency model to check, such as snapshot-isolation"),
    ]

    /// Rejects the ``options`` where they would have no effect.
    static func validate(_ arguments: Arguments) throws {
        for (option, needed) in [("--workload", "--program"), ("--consistency", "--workload")]
        where arguments.value(option) != nil && arguments.value(needed) == nil {
            throw UsageError("\(option) needs \(needed)")
        }
    }

    /// Starts the program to read its declaration; if it fails to start, the runs report that.
    init(_ command: String, workload name: String?, consistency: String?) throws {
        let declared = try? ProgramDeclaration.of(command)
        declaration = declared ?? ProgramDeclaration()
        guard let name, declared != nil else {
            workloads = declaration.workloads ?? [ProgramWorkload(name: "kv")]
            return
        }
        var choices = declaration.workloads ?? []
        for name in ["kv"] + ProgramWorkload.maelstromNames where !choices.contains(where: { $0.name == name }) {
            choices.append(ProgramWorkload(name: name))
        }
        var workload = try OptionValueParser.choice(name == "lin-kv" ? "kv" : name, "workload", among: choices) {
            "\($0.name)"
        }
        workload.consistency = consistency ?? workload.consistency
        if let text = workload.consistencyError { throw UsageError(text) }
        workloads = [workload]
    }

    /// Whether the scenarios of a workload need a fault-free period at their end.
    func needsQuietEnd(_ workload: ProgramWorkload?) -> Bool {
        declaration.hasFinalState || workload?.isChecked == true
    }

    /// Replaces the clients, and adds the expectations that apply.
    ///
    /// - Parameter faultEnd: The time at which the scenario heals everything.
    func fit(_ scenario: inout Scenario, to workload: ProgramWorkload?, faultEnd: Interval) {
        func expect(_ property: Property) { scenario.expectations.append(Scenario.Expectation(.always(property.key))) }
        if workload?.isKeyValue != true {
            scenario.expectations.removeAll { $0.claim == .always(LinearizabilityProperties.linearizable.key) }
            scenario.workloads = scenario.workloads.compactMap { stated in workload.map { Self.clients(stated, $0) } }
        }
        if declaration.needsOrderedLinks { scenario.keepLinksOrdered() }
        if !declaration.invariants.isEmpty { expect(ProgramChecker.invariants) }
        if declaration.hasFinalState { expect(ProgramChecker.convergence) }
        if workload?.isChecked == true { expect(ProgramChecker.workload) }
        guard needsQuietEnd(workload) else { return }
        for index in scenario.workloads.indices { scenario.workloads[index].until = .fixed(faultEnd) }
        // The margin covers faults that take a while to end.
        scenario.duration = .fixed(faultEnd + ProgramChecker.settlingTime + .seconds(2))
    }

    private static func clients(_ stated: Scenario.Workload, _ workload: ProgramWorkload) -> Scenario.Workload {
        var clients = Scenario.Workload(.own)
        (clients.clients, clients.keys) = (stated.clients, stated.keys)
        // These clients do not wait for replies, so they would reach rates that key-value clients do not.
        clients.rate = stated.rate.map { .fixed(Scenario.Rate(millihertz: min($0.value.millihertz, 60_000))) }
        clients.customMix = [Scenario.CustomShare(workload.name, .one)]
        clients.consistency = workload.consistency.map { Bytes($0) }
        return clients
    }
}

extension Scenario {
    /// Removes all duplication and reordering of messages.
    fileprivate mutating func keepLinksOrdered() {
        (network.conditions.duplicate, network.conditions.reorder) = (nil, nil)
        timeline = timeline.compactMap { statement in
            guard case .event(var event) = statement, case .degrade(var rule) = event.action else { return statement }
            (rule.conditions.duplicate, rule.conditions.reorder) = (nil, nil)
            event.action = .degrade(rule)
            return rule.conditions.isEmpty ? nil : .event(event)
        }
    }
}
