import MeshCore
import Simulator

extension BasicRun {
    /// Records the result of an expectation and, if it failed, captures the failure context.
    mutating func decide(_ index: Int, _ result: CheckResult) {
        expectations[index].result = result
        guard case .broken(let violation) = result else { return }
        // Several lines may have started the same fault.
        var facts: [FailureContext] = []
        for fact in failureContext(for: expectations[index], violation.property)
        where !facts.contains(fact) { facts.append(fact) }
        expectations[index].failureContext = facts
    }

    /// Records that an expectation failed.
    mutating func decide(_ index: Int, brokenBy text: String, _ evidence: [Evidence]) {
        decide(index, .broken(Violation(ScenarioProperties.expectation, text, evidence: evidence)))
    }

    /// Returns the facts that explain why a claim fails now: those about its condition first, then the active faults.
    private func failureContext(for monitor: ExpectationMonitor, _ property: Property) -> [FailureContext] {
        switch monitor.expectation.claim {
        case .digest: return []
        case .within(_, _, .answered(let clients)):
            return unansweredContext(clients, since: monitor.open.first?.armed) + activeFaultContext
        case .within(_, _, let condition): return failureContext(for: condition) + activeFaultContext
        case .atEnd(let condition):
            return failureContext(for: condition) + writesUntilTheEnd(condition) + activeFaultContext
        case .compares(let comparison):
            guard case .timeUntil(let condition, _) = comparison.metric else { return activeFaultContext }
            return failureContext(for: condition) + activeFaultContext
        case .always, .failure:
            // Steps stop the nodes' clocks, which is no fault.
            let faults = activeFaultContext.filter { scenario.steps == nil || $0.kind != .clock }
            return Tested.Dialect.circumstances(against: property, in: self) + byzantineServerContext(for: property)
                + retryContext(for: property) + faults
        case .never, .sometimes: return activeFaultContext
        }
    }

    /// Reports clients whose retries may have applied a write twice.
    private func retryContext(for property: Property) -> [FailureContext] {
        guard property == LinearizabilityProperties.linearizable || property == ExactlyOnceProperties.exactlyOnce,
            let index = scenario.workloads.firstIndex(where: { $0.retry != nil && $0.sessions != true }),
            clients.tally(of: workloads[index].clientRange).attemptedWrites > 0
        else { return [] }
        let advice = scenario.cluster.custom == nil ? "add \"sessions on\"" : "deduplicate requests by their id"
        let text = "the clients of workload \(index + 1) retry without sessions, so a write may take effect twice"
        return [FailureContext(.writes, "\(text): \(advice)")]
    }

    private func failureContext(for condition: Scenario.Condition) -> [FailureContext] {
        switch condition {
        case .answered(let clients): return unansweredContext(clients, since: nil)
        case .converged where scenario.cluster.custom != nil:
            return customDivergence.map { [FailureContext(.lag, $0)] } ?? []
        case _: return Tested.Dialect.circumstances(against: condition, in: self)
        }
    }

    /// Reports clients without an answer, and workloads whose clients all wait for a request that they do not retry.
    private func unansweredContext(_ wanted: Scenario.Clients, since: Instant?) -> [FailureContext] {
        guard let name = unanswered(wanted, since: since)?.first else { return [] }
        var facts = [FailureContext(.lag, "the clients of \(name) get no answer")]
        let down = simulation.nodes.filter { [.crashed, .paused].contains(simulation.status(of: $0)) }
        let cause = down.first.map { "went to \($0), which is down" } ?? "was lost"
        for (index, state) in workloads.enumerated() {
            let number = UInt64(index + 1)
            if case .workload(let other) = wanted, other != number { continue }
            let range = state.firstClient..<state.firstClient + state.clientCount
            guard unanswered(.workload(number), since: since)?.isEmpty == false,
                range.allSatisfy({ clients.operation(of: $0)?.retries == false })
            else { continue }
            let timeout: Interval = state.workload.timeout?.value ?? ClientTracker.requestTimeout
            let text =
                "the clients of workload \(number) do not retry, so each waits \(timeout) even if "
                + "its request \(cause): add \"retry 200ms\" to the workload"
            facts.append(FailureContext(.lag, text))
        }
        return facts
    }

    /// Reports workloads that write until the run ends although the condition requires writes to have stopped.
    private func writesUntilTheEnd(_ condition: Scenario.Condition) -> [FailureContext] {
        let kinds: [Scenario.WorkloadKind]
        switch condition {
        case .caughtUp, .asleep: kinds = [.kv, .propose]
        case .protocolConverged(.raft): kinds = [.kv, .propose]
        case .converged: kinds = scenario.cluster.protocols.gossip ? [.gossip] : Scenario.WorkloadKind.allCases
        case .protocolConverged(.gossip): kinds = [.gossip]
        case .protocolConverged(.broadcast), .protocolConverged(.plumtree): kinds = [.broadcast]
        case .among(let condition, _): return writesUntilTheEnd(condition)
        case .oneLeader, .noLeader, .leader, .progress, .knows, .nobodyKnows, .membership, .nobodySuspects, .voters,
            .compares, .fact, .protocolConverged, .answered, .same:
            return []
        }
        guard scenario.workloads.contains(where: { kinds.contains($0.kind) && $0.until == nil }) else { return [] }
        let seconds = (simulation.now - Instant.zero).nanoseconds / 1_000_000_000 - 1
        let advice = seconds > 0 ? ": add \"until \(seconds)s\" to their workload" : ""
        return [FailureContext(.writes, "clients write until the run ends\(advice)")]
    }
}
