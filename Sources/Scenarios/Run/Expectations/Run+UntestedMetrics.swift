import MeshCore
import Simulator

/// Explains why a run could not measure a metric or exceed a bound on it.
extension BasicRun {
    /// Returns why a comparison could not have had another result.
    func untestedReason(for comparison: Scenario.Comparison, mustHold: Bool) -> UntestedReason? {
        guard let value = value(for: comparison)?.whole else { return missingValueReason(comparison.metric) }
        guard compares(comparison) == mustHold, case .named(let name, _, _) = comparison.metric else { return nil }
        // These have a sample for each broadcast, even if it reached nobody.
        if name == "duplicates" || name == "last hop" || name == "last delivery time" { return noMessagesReason }
        guard value == 0, unroundedValue(of: comparison.metric)?.thousandths == 0 else { return nil }
        if let reason = missingProtocolReason(name) { return reason }
        if name == "leader changes" { return noRivalReason }
        if name == "snapshots" { return noSnapshotsReason }
        if let reason = missingCauseReason(name) { return reason }
        guard name == "deaths" || name == "suspicions" || name == "false suspicions" else { return nil }
        return tooShortReason(isDeath: name == "deaths") ?? unknownMemberReason(.all)
    }

    /// Reports a count that is zero because nothing happened that it could have counted.
    private func missingCauseReason(_ name: Bytes) -> UntestedReason? {
        if upNodes.isEmpty, name != "crashes", name != "restarts", let reason = noMessagesReason { return reason }
        let cause: Bytes
        switch name {
        case "undeliverable messages", "confirmed messages": cause = "direct messages"
        case "deliveries", "payload copies": cause = "broadcasts"
        case "refused starts": cause = "crashes"
        case "lost messages": cause = "messages"
        case _: return nil
        }
        guard scenario.cluster.custom == nil, recorded == nil, value(of: .named(cause, statistic: nil, per: nil)) == 0
        else {
            return nil
        }
        return UntestedReason("there were no \(cause)", "add a workload or a line that causes some")
    }

    /// Returns why a metric has no value.
    func missingValueReason(_ metric: Scenario.Metric) -> UntestedReason {
        switch metric {
        case .timeUntil(let condition, let event): missingTimeReason(until: condition, after: event)
        case .named(let name, _, _): missingValueReason(named: name)
        }
    }

    private func missingValueReason(named name: Bytes) -> UntestedReason {
        let longer = "write a longer \"duration\""
        if let reason = missingProtocolReason(name) { return reason }
        if name == "detection time", recorder.metrics.crashes > 0, let reason = tooShortReason(isDeath: true) {
            return reason
        }
        if samples(of: name)?.open.isEmpty == false {
            return UntestedReason("what it measures had not ended by \(simulation.now)", longer)
        }
        switch name {
        case "recovery time": return untestedRecoveryReason ?? UntestedReason("the run was cut short", "let it end")
        case "detection time":
            if recorder.metrics.crashes == 0 { return UntestedReason("no node crashed", "crash one") }
            return UntestedReason("no node was declared dead while it was down", "keep it down, and \(longer)")
        case "election time":
            return UntestedReason("no leader was replaced, and the first election does not count", "crash the leader")
        case "commit latency":
            return UntestedReason("no client got an answer", "let \"workload kv\" run while a majority is up")
        case "convergence time": return UntestedReason("no value was written", "add a \"set\" or a \"workload gossip\"")
        case "delivery time", "last delivery time", "duplicates", "reach", "last hop":
            guard Tested.Dialect.value(of: "direct messages", nil, in: self) ?? 0 > 0 else {
                return UntestedReason("no broadcast was delivered", "let \"workload broadcast\" run on connected nodes")
            }
            return UntestedReason(
                "no broadcast was delivered, and direct messages do not count",
                "add \"broadcast\" to the mix, or count \"confirmed messages\"")
        case "far share": return UntestedReason("no node sent anything", "let at least two nodes run")
        case _: return UntestedReason("no running node has it", "let a node run at the end")
        }
    }

    /// Reports a metric of a protocol that does not run.
    private func missingProtocolReason(_ name: Bytes) -> UntestedReason? {
        let needs: [Scenario.ProtocolName]
        switch name {
        case "elections", "leader changes", "term", "election time", "leaderless time": needs = [.raft, .own]
        case "raft log length", "raft uncommitted entries", "transfers", "snapshots", "commit": needs = [.raft]
        case "deaths", "suspicions", "false suspicions", "detection time": needs = [.swim, .heartbeat]
        case "swim rumors": needs = [.swim]
        case "gossip entries", "convergence time": needs = [.gossip]
        case "overlay parts": needs = [.hyparview, .plumtree]
        case "ended messages", "undeliverable messages": needs = [.broadcast]
        case "payload copies", "delivery time", "last delivery time": needs = [.broadcast, .plumtree]
        case _: return nil
        }
        // A fact of a custom protocol may have the same name.
        if scenario.cluster.custom != nil, Tested.Dialect.value(of: name, nil, in: self) != nil { return nil }
        guard !needs.contains(where: { scenario.cluster.protocols[$0] }) else { return nil }
        return UntestedReason("no protocol of this cluster has \"\(name)\"", "name another metric")
    }

    /// Returns how long the failure detector can take to declare a death, or to raise a suspicion.
    func detectionDelay(isDeath: Bool) -> Interval? {
        let configuration = scenario.cluster.configuration
        if let swim = configuration.swim {
            // The suspicion of a node that is still down may be waiting for confirmations.
            let isAnyDown = simulation.nodes.contains { simulation.status(of: $0) == .crashed }
            let timeout = swim.suspicionTimeout(liveCount: simulation.nodeCount, confirmations: isAnyDown ? 0 : .max)
            return swim.period * 2 + (isDeath ? timeout : .zero)
        } else if let heartbeat = configuration.heartbeat {
            let timeout = isDeath ? heartbeat.deadTimeout : heartbeat.suspectTimeout
            return heartbeat.phi == nil ? timeout : heartbeat.interval * 2
        }
        return nil
    }

    /// Reports a run that ended before the failure detector could declare any death, or raise any suspicion.
    func tooShortReason(isDeath: Bool) -> UntestedReason? {
        guard (isDeath ? recorder.metrics.deaths : recorder.metrics.suspicions) == 0,
            let needed = detectionDelay(isDeath: isDeath)
        else { return nil }
        let start = firstAction ?? .zero
        guard simulation.now - start < needed else { return nil }
        let duration = (start - Instant.zero + needed + .seconds(1)).roundedUp(to: .seconds(1))
        return UntestedReason(
            "\(isDeath ? "a death" : "a suspicion") can take \(Amount.text(needed)), and the run ended "
                + "\(Amount.text(simulation.now - start)) after "
                + (firstAction == nil ? "its start" : "the first action"),
            "write \"duration \(duration)\"")
    }
}
