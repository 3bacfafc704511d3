import MeshCore
import Simulator

/// Begins, ends and checks the recovery phase.
extension BasicRun {
    /// Begins the recovery phase at the end of the duration, if the scenario asks for one.
    ///
    /// - Returns: Whether the run continues.
    mutating func beginRecovery() -> Bool {
        guard recovery == nil, stopsAt == nil, recorded == nil, scenario.steps == nil,
            asksForRecovery || scenario.drivesClients
        else {
            return false
        }
        var phase = RecoveryPhase(
            start: simulation.now, calmSince: isFaultFree ? lastDisturbance : simulation.now,
            settlingTime: Tested.PropertyChecker.settlingTime)
        planProbes(&phase)
        guard !phase.probes.isEmpty || !phase.properties.isEmpty || scenario.drivesClients else { return false }
        settlePendingFaults()
        for index in expectations.indices where concernsPlannedEnd(expectations[index].expectation.claim) {
            decideAtEnd(index)
        }
        guard !expectations.contains(where: { if case .broken? = $0.result { true } else { false } }) else {
            return false
        }
        phase.earlierMeasurements = measurements
        recovery = phase
        endTimeline()
        if scenario.drivesClients { beginAudit(limit: phase.limit) }
        for index in phase.probes.indices { agenda.add(.probe(index), at: simulation.now) }
        if phase.probes.isEmpty { awaitConvergence() }
        return true
    }

    var asksForRecovery: Bool {
        scenario.expectations.contains { $0.claim.concernsRecovery }
            || scenario.measures.contains { $0.metric == RecoveryProperties.time }
    }

    /// Whether a claim is about the scenario as written, rather than about everything that the nodes ever do.
    private func concernsPlannedEnd(_ claim: Scenario.Claim) -> Bool {
        switch claim {
        case .always(let name), .failure(let name):
            Tested.Dialect.promises(named: name).contains { Tested.Dialect.needsQuiet($0) }
        case .never, .within, .atEnd, .compares: !claim.concernsRecovery
        case .sometimes, .digest: false
        }
    }

    /// Stops the timeline and the workloads, and ends all faults.
    private mutating func endTimeline() {
        (agenda, reactions, aims) = (Agenda(), [], AimedFaults())
        recorder.points.armed = []
        updateWatchedPoints()
        // A branch adds a line to the timeline, which would not run here.
        (recorder.stopsAtStates, recorder.awaitedStep) = (false, nil)
        let text = "the recovery phase begins"
        observers.recorder.diagram?.add(.deed(text), at: simulation.now)
        observers.recorder.faultLog?.add(FaultLog.Entry(.action, text, at: simulation.now))
        observers.recorder.trace?.note(text, event: simulation.eventCount, at: simulation.now, node: NodeID(0))
        simulation.network.priorities = nil
        _ = perform(.healEverything, statement: -2)
        noteIfClear()
        processEvents()
    }

    /// Starts to check the convergence, once the probes are done.
    mutating func awaitConvergence() {
        guard let phase = recovery, phase.servedAt == nil else { return }
        recovery?.servedAt = simulation.now
        guard phase.awaitsGossip || !phase.properties.isEmpty else { return endRecovery() }
        recovery?.deadline = simulation.now + phase.limit
        agenda.add(.convergenceCheck, at: simulation.now + RecoveryPhase.longestInterval)
    }

    /// Checks the convergence at doubling intervals, because a checker may run a copy of the simulation for it.
    mutating func performConvergenceCheck() {
        guard !scenario.drivesClients else { return followAudit() }
        guard let phase = recovery, let servedAt = phase.servedAt else { return }
        let result = checkConvergence(in: phase)
        recovery?.convergence = result
        guard result != .holds else { return endRecovery() }
        // Clients that have ended cannot show anything later.
        if case .unknown = result, scenario.runsProcesses { recovery?.deadline = simulation.now }
        // Nothing on the agenda runs at the deadline itself.
        let last = Instant(nanoseconds: phase.deadline.nanoseconds - 1)
        guard simulation.now < last else { return }
        agenda.add(.convergenceCheck, at: min(simulation.now + (simulation.now - servedAt), last))
    }

    private func checkConvergence(in phase: RecoveryPhase) -> CheckResult {
        if phase.awaitsGossip, !isTrue(.protocolConverged(.gossip)) {
            return .broken(recoveryViolation("the gossip state has not converged", label: "gossip"))
        }
        for property in phase.properties {
            let result = Tested.Dialect.judge(property, after: phase.limit, in: self)
            if result != .holds { return result }
        }
        return .holds
    }

    private mutating func endRecovery() {
        recovery?.recoveredAt = simulation.now
        recovery?.deadline = simulation.now
    }

    /// Checks a program's replies again, because its workload was decided before those of the recovery phase.
    mutating func recheckReplies() {
        guard let phase = recovery, let property = Tested.openKinds?.replyProperty, didComplete,
            !expectations.contains(where: { if case .broken? = $0.result { true } else { false } }),
            let index = expectations.firstIndex(where: { $0.expectation.claim == .always(property.key) }),
            case .broken(let violation) = Tested.Dialect.judge(property, after: phase.limit, in: self)
        else { return }
        expectations[index].untested = nil
        decide(index, .broken(violation))
    }

    /// Returns whether the cluster has recovered; without a recovery phase, ``untestedRecoveryReason`` says why not.
    func checkRecovery() -> CheckResult {
        if let unknownReason { return .unknown(unknownReason) }
        if stopsAt != nil { return .unknown("the run was cut short at \(simulation.now)") }
        guard let phase = recovery, phase.recoveredAt == nil, !recorder.isViolated,
            observers.propertyChecker.excessFaultsReason == nil
        else { return .holds }
        if let result = checkRowAudit() { return result }
        guard let probe = phase.probes.first(where: { !$0.missing.isEmpty }) else {
            guard case .broken(var violation) = phase.convergence else { return phase.convergence }
            violation.text = "\(phase.limit) after all faults and operations ended, \(violation.text)"
            violation.property = RecoveryProperties.recovers
            return .broken(violation)
        }
        let kind = probe.missing[0]
        let isKey = workloads[probe.workload].awaitsAnswers
        let what = "\"\(kind.name)\"" + (kind.detail.isEmpty ? "" : " \(isKey ? "of" : "with") \(kind.detail)")
        let text = "no \(what) succeeded within \(phase.limit) after all faults ended"
        return .broken(recoveryViolation(text, label: "operation"))
    }

    func recoveryViolation(_ text: String, label: Bytes) -> Violation {
        let evidence = Evidence(event: simulation.eventCount, time: simulation.now, node: NodeID(0), "the run ends")
        return Violation(RecoveryProperties.recovers, text, evidence: [evidence]).labeled(label)
    }

    var untestedRecoveryReason: UntestedReason? {
        if let reason = observers.propertyChecker.excessFaultsReason { return reason }
        guard recovery == nil else { return nil }
        if stopsAt != nil { return UntestedReason("the run was cut short at \(simulation.now)", "let it end") }
        return UntestedReason(
            "no operation has a reply that shows its success, and there is no eventual property",
            "add a workload, and return the replies to a \"workload own\" from Subject.answer(in:)")
    }

    /// Why the cluster did not recover, if no expectation reports it.
    var recoveryShortfall: String? {
        guard isFinished, recovery != nil, !scenario.expectations.contains(where: { $0.claim.concernsRecovery }),
            case .broken(let violation) = checkRecovery()
        else { return nil }
        return violation.text
    }
}
