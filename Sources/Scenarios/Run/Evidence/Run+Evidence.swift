package import HistoryCheckers
package import MeshCore
import Simulator

extension UntestedReason {
    package init(_ gap: EvidenceAccount.Gap) { self.init(gap.reason, gap.advice) }

    var gap: EvidenceAccount.Gap { EvidenceAccount.Gap(reason, advice) }
}

/// Draws up the account of evidence of each `always` line.
extension BasicRun {
    /// Returns the rows of an expectation that some run must close, and the counts of those that each run must.
    ///
    /// One tested member of a group is enough to decide a run, but not for a pass.
    func evidence(of monitor: ExpectationMonitor) -> EvidenceAccount {
        var account = EvidenceAccount()
        guard case .always(let name) = monitor.expectation.claim else { return account }
        let history: ClientHistory? = name == LinearizabilityProperties.linearizable.key ? clients.history : nil
        if let history, scenario.cluster.custom != nil { account.addOperations(of: history) }
        guard monitor.result == .holds, !recorder.isViolated else { return account }
        if history != nil, let ledger = clients.ledger, !ledger.tracks.isEmpty {
            account.merge(ledger.counts(usedBefore: end))
            if stopsAt == nil { addClientRows(ledger, to: &account) }
        }
        // Nodes that need no clients meet every fault that has an effect.
        account.merge(faultRows(lastOperation: .distantFuture).counts)
        if name == RecoveryProperties.recovers.key {
            if needsOwnReplies { account.merge(ownReplies) }
            for ledger in [clients.ledger] + workloads.map({ $0.own.ledger }) {
                if let ledger { account.merge(ledger.counts(usedBefore: end)) }
            }
        }
        let properties = Tested.Dialect.promises(named: name)
        if properties.count <= 1 { account.add(.property, name, nil) }
        for property in properties where properties.count > 1 && needsOwnEvidence(property) {
            account.add(.property, property.key, Tested.Dialect.obstacle(to: property, in: self)?.gap)
        }
        return account
    }

    /// Returns a row for each line of the timeline that injected a fault, which an operation must have met or followed.
    package func faultRows(lastOperation: Instant) -> EvidenceAccount {
        var account = EvidenceAccount()
        for (index, start) in actionCounter.firstActions where lines.effective.contains(index) {
            guard scenario.timeline.indices.contains(index) else { continue }
            if case .event(let event) = scenario.timeline[index], event.action.info.role != .fault { continue }
            var gap: EvidenceAccount.Gap?
            if lastOperation < start {
                gap = .init(
                    "no operation ran during or after \"\(scenario.timeline[index])\"", "let the clients run on")
            }
            account.add(.fault, Bytes("\(index)"), gap)
        }
        return account
    }

    private func addClientRows(_ ledger: ServiceLedger, to account: inout EvidenceAccount) {
        for (index, state) in workloads.prefix(scenario.workloads.count).enumerated() where state.awaitsAnswers {
            // A workload may exist to show that a deposed leader serves nothing.
            let gap = EvidenceAccount.Gap(
                "workload \(index + 1) made no request", "let its nodes run between its \"from\" and \"until\"")
            account.add(.workload, Bytes("\(index)"), state.begunCount > 0 ? nil : gap)
        }
        // This property looks into the logs after every fault, and needs no client for that.
        guard !recorder.requiredProperties.contains(RaftProperties.noLostWrite) else { return }
        account.merge(faultRows(lastOperation: max(ledger.tracks[0].lastAsked, clients.outage.lastDue)))
        guard let restart = recorder.firstRestart else { return }
        // These clients draw their keys at random, so those that they read are a fair sample.
        let isRead: Bool =
            ledger[.init(.access)]?.lastServed ?? .distantFuture >= restart
            || ledger.unreadKeys(since: restart, writesReplace: true).isEmpty
        let gap = EvidenceAccount.Gap(
            "no read succeeded after the restart at \(restart)", "expect \"always cluster-recovers\" to read every key")
        account.add(.key, "read back", isRead ? nil : gap)
    }

    /// Whether the scenario asks for the events on which a member of a group is evaluated.
    ///
    /// Any other member is evaluated on every step, along with the rest, or concerns a feature that is not in use.
    private func needsOwnEvidence(_ property: Property) -> Bool {
        guard scenario.cluster.custom != nil else { return needsOwnEvidence(builtIn: property) }
        guard property != CodeProperties.assertions else { return false }
        return !Tested.PropertyChecker.conditionalProperties.contains(property)
            || observers.propertyChecker.requires(property, after: workloads.flatMap { $0.own.madeKinds })
    }

    private func needsOwnEvidence(builtIn property: Property) -> Bool {
        func requests(_ operation: Scenario.Operation) -> Bool {
            workloads.contains { $0.begunCount > 0 && $0.workload.operations.contains(operation) }
        }
        switch property {
        case RaftProperties.noLostWrite, RaftProperties.stateMachineSafety, RaftProperties.quorumCommit,
            RaftProperties.committedStays, RaftProperties.leaderCompleteness:
            return clients.tally(of: 0..<clients.count).attemptedWrites > 0
        case GossipProperties.oneValue, GossipProperties.noLostWrite: return simulation.nodeCount > 1
        // Plumtree has neither direct messages nor paths.
        case BroadcastProperties.direct, BroadcastProperties.path:
            return scenario.cluster.protocols.broadcast && simulation.nodeCount > 1
                && requests(property == BroadcastProperties.direct ? .send : .broadcast)
        case _: return false
        }
    }
}
