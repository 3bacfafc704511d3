import CommandArguments
package import MeshCore
package import Scenarios
import Simulator

/// Fits the scenarios that Mesh makes up for a program, which are written for `workload kv`, to its declaration.
package struct ExternalTrial: Sendable {
    private let command: String
    private let declaration: ExternalDeclaration
    /// The workloads that a user can choose; `nil` if the program fails to start, which its runs then report.
    package let choices: [ExternalWorkload]?
    /// The workloads to run, each in scenarios of its own; empty if the program has no clients.
    package var workloads: [ExternalWorkload]

    /// Starts the program to read its declaration.
    package init(_ command: String) {
        let declared = try? ExternalDeclaration.of(command)
        (self.command, declaration) = (command, declared ?? ExternalDeclaration())
        workloads = declaration.workloads ?? [ExternalWorkload(name: "kv")]
        var choices = declaration.workloads ?? []
        for name in ["kv"] + ExternalWorkload.maelstromNames where !choices.contains(where: { $0.name == name }) {
            choices.append(ExternalWorkload(name: name))
        }
        self.choices = declared == nil ? nil : choices
    }

    /// Starts the program to read its declaration, and applies the values of `--workload` and `--consistency`.
    package init(_ command: String, workload name: String?, consistency: String?) throws {
        self.init(command)
        guard let name, let choices else { return }
        var workload = try Suggestion.choice(name == "lin-kv" ? "kv" : name, "workload", among: choices) {
            "\($0.name)"
        }
        workload.consistency = consistency ?? workload.consistency
        if let text = workload.consistencyError { throw UsageError(text) }
        workloads = [workload]
    }

    /// Generates the scenario of a seed; the seeds use the workloads in turn.
    package func scenario(seed: UInt64) throws -> Scenario {
        // The command is not set yet, so no program can run to show whether it has leaders.
        var scenario = try ExternalSubject.fuzzed(seed: seed) { nil }
        scenario.cluster.custom?.operand = Bytes(command)
        scenario.workloads.removeAll { $0.kind == .own }
        var faultEnd = scenario.end
        for case .event(let event) in scenario.timeline where event.action == .healEverything {
            if case .at(let time) = event.trigger { faultEnd = time.value }
        }
        let workload = workloads.isEmpty ? nil : workloads[Int(seed % UInt64(workloads.count))]
        fit(&scenario, to: workload, faultEnd: faultEnd)
        if workload?.isKeyValue == true { scenario.addToMix(StoreOperations.served(by: command), seed: seed) }
        scenario.measures = []
        if workload != nil { scenario.checkRecovery(isPromised: declaration.recovers) }
        if needsQuietEnd(workload) { scenario.disturbLastOperations(before: faultEnd, seed: seed) }
        if let contract = ExternalSubject.clientContract(of: scenario) {
            scenario.randomizeClients(within: contract, seed: seed)
        }
        return scenario
    }

    /// The kinds of fault that the program declares not to tolerate.
    var omittedFaults: [FaultKind] { declaration.needsOrderedLinks ? [.duplication, .reordering] : [] }

    /// What the generated scenarios leave unchecked.
    package var warnings: [String] {
        guard choices != nil, workloads.contains(where: \.isKeyValue), !MaelstromProcess.isKnown(command) else {
            return []
        }
        let served = StoreOperations.served(by: command)
        return StoreOperations.optional.filter { !served.contains($0) }.map {
            "no \"\($0.word)\" succeeded in a run without faults, so generated scenarios leave it out"
        }
    }

    /// Whether the scenarios of a workload need a fault-free period at their end.
    package func needsQuietEnd(_ workload: ExternalWorkload?) -> Bool {
        declaration.hasFinalState || workload?.isChecked == true
    }

    /// Replaces the clients, and adds the expectations that apply.
    ///
    /// - Parameter faultEnd: The time at which the scenario heals everything.
    package func fit(_ scenario: inout Scenario, to workload: ExternalWorkload?, faultEnd: Interval) {
        func expect(_ property: Property) { scenario.expectations.append(Scenario.Expectation(.always(property.key))) }
        if workload?.isKeyValue != true {
            scenario.expectations.removeAll { $0.claim == .always(LinearizabilityProperties.linearizable.key) }
            scenario.workloads = scenario.workloads.compactMap { stated in workload.map { Self.clients(stated, $0) } }
        }
        scenario = scenario.without(omittedFaults)
        if !declaration.invariants.isEmpty { expect(ExternalChecker.invariants) }
        if declaration.hasFinalState { expect(ExternalChecker.convergence) }
        if workload?.isChecked == true { expect(ExternalChecker.workload) }
        guard needsQuietEnd(workload) else { return }
        for index in scenario.workloads.indices { scenario.workloads[index].until = .fixed(faultEnd) }
        // The margin covers faults that take a while to end.
        scenario.duration = .fixed(faultEnd + ExternalChecker.settlingTime + .seconds(2))
    }

    private static func clients(_ stated: Scenario.Workload, _ workload: ExternalWorkload) -> Scenario.Workload {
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
    /// In two of three scenarios, stops the clients before the faults end, and adds a fault for their last operations.
    ///
    /// A later operation often repairs the loss of an earlier one, and so hides that nothing else would.
    fileprivate mutating func disturbLastOperations(before faultEnd: Interval, seed: UInt64) {
        var random = TestRandom(seed: seed)
        let milliseconds = Int(faultEnd.nanoseconds / 1_000_000)
        guard milliseconds >= 3_000, !workloads.isEmpty, random.number(3) > 0 else { return }
        let end = Interval.milliseconds(Int64(2_000 + random.number(milliseconds - 2_500)))
        // At a low rate, each operation has spread before the next one begins.
        let rate = Rate(millihertz: random.element(of: [5_000, 5_000, 20_000]))
        for index in workloads.indices { (workloads[index].rate, workloads[index].until) = (.fixed(rate), .fixed(end)) }
        let lead = Interval(nanoseconds: rate.interval.nanoseconds * random.element(of: [1, 1, 2, 5]))
        var loss = LinkConditions()
        loss.loss = .fixed(.percent(70))
        let actions: [Action] = [.isolate(.random(.fixed(1), of: .all)), .degrade(LinkRule(conditions: loss))]
        let lasting = JitteredInterval(.fixed(lead + .milliseconds(400)))
        timeline.append(.event(TimelineEvent(.at(.fixed(end - lead)), random.element(of: actions), lasting: lasting)))
    }

    /// In two of three scenarios, adds these operations to those of the clients of a store.
    fileprivate mutating func addToMix(_ operations: [Operation], seed: UInt64) {
        guard SeededChooser(seed: seed).chance(67, "other operations"), !operations.isEmpty else { return }
        let mix =
            [MixShare(.put, .percent(30)), MixShare(.get, .percent(70 - 15 * Int64(operations.count)))]
            + operations.map { MixShare($0, .percent(15)) }
        for index in workloads.indices { workloads[index].mix = mix }
    }
}
