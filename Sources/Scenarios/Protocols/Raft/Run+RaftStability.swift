import MeshCore
import Simulator

/// Checks that a Raft group keeps its leader under steady conditions, whatever its load.
extension Run {
    /// Checks the fault-free periods, and the transfers to a preferred voter during the whole run.
    func checkRaftStability() -> StabilityResult {
        // Only the nodes have the priorities, because the scenario states them by target.
        guard let settings = upNodes.first.flatMap({ simulation[$0].raft?.settings }) else {
            return .untested(UntestedReason("no node runs Raft at the end", "leave one running"))
        }
        if let violation = transferViolation(settings) { return .broken(violation) }
        if let reason = unsuitableSettings(settings) ?? unsuitableEnvironment(settings) { return .untested(reason) }
        let minimum = settings.electionTimeoutMax * 5
        var isMeasured = false
        for period in steadyPeriodsSoFar where period.isFaultFree {
            if let violation = lossViolation(in: period, settings) { return .broken(violation) }
            let longest: Interval = checkers.raft.leadership.tenures.reduce(.zero) {
                max($0, length(of: $1, in: period))
            }
            // An earlier period does not make up for one without a leader.
            if period.length >= minimum { isMeasured = longest >= minimum || (isMeasured && longest > .zero) }
        }
        guard isMeasured else {
            return .untested(
                UntestedReason(
                    "no node led for \(minimum) while no fault was active and the timeline did nothing",
                    "leave such a period, for example by a longer \"duration\""))
        }
        return .holds
    }

    private func length(of tenure: LeadershipHistory.Tenure, in period: SteadyPeriod) -> Interval {
        min(tenure.end?.time ?? period.end, period.end) - max(tenure.start.time, period.start)
    }

    /// Returns a violation if leaders lose their office in a period without a reason.
    ///
    /// Competing candidates may end a few terms early. After a fault, delayed messages may also depose a leader that
    /// has already settled.
    private func lossViolation(in period: SteadyPeriod, _ settings: Raft.Settings) -> Violation? {
        var losses: [Evidence] = []
        var lateLosses: [Evidence] = []
        for tenure in checkers.raft.leadership.tenures where !tenure.isEndExpected {
            guard let end = tenure.end, end.time > period.start, end.time < period.end else { continue }
            let loss = end.evidence("ends the leadership of \(tenure.start.node) after \(end.time - tenure.start.time)")
            losses.append(loss)
            if length(of: tenure, in: period) >= settings.electionTimeoutMax * 2 { lateLosses.append(loss) }
        }
        let start = period.start - Instant.zero
        if lateLosses.count > (period.start == .zero ? 0 : 2) {
            return Violation(
                StabilityProperties.raft,
                "an established leader was deposed although no fault was active since \(start)",
                evidence: Array(lateLosses.prefix(3)))
        }
        guard losses.count > 6 + simulation.nodeCount else { return nil }
        return Violation(
            StabilityProperties.raft,
            "\(losses.count) leaders were deposed although no fault was active since \(start)",
            evidence: Array(losses.suffix(3)))
    }

    /// Returns a violation if one node keeps returning the leadership to the most preferred voter, which keeps losing
    /// it.
    ///
    /// With backoff, the seventh transfer alone waits for twice the length of the window.
    private func transferViolation(_ settings: Raft.Settings) -> Violation? {
        guard !settings.priorities.isEmpty, !scenario.interferesWithPriorities else { return nil }
        let limit = 7
        let window = settings.electionTimeoutMax * 500
        let highest = simulation.nodes.map { settings.priorities[$0] }.max()
        let transfers = checkers.raft.leadership.transfers
        for (index, last) in transfers.enumerated() where settings.priorities[last.target] == highest {
            let recent = transfers[...index].reversed().prefix { last.context.time - $0.context.time <= window }
            let same = recent.filter {
                $0.context.node == last.context.node && $0.incarnation == last.incarnation && $0.target == last.target
            }
            guard same.count > limit, let first = same.last else { continue }
            return Violation(
                StabilityProperties.raft,
                "\(last.context.node) transferred the leadership to \(last.target) \(same.count) times in "
                    + "\(last.context.time - first.context.time), although \(last.target) lost it each time",
                evidence: [first.context.evidence("transfers it"), last.context.evidence("transfers it again")])
        }
        return nil
    }

    /// The reason why these settings allow a node to depose a healthy leader, if they do.
    private func unsuitableSettings(_ settings: Raft.Settings) -> UntestedReason? {
        guard !settings.preVote || !settings.checkQuorum else { return nil }
        guard settings.quiesceAfter > 0 || recorder.metrics.membershipChanges > 0 else { return nil }
        return UntestedReason(
            "without pre-vote and check-quorum, a node that wakes or was removed may depose any leader", "turn both on")
    }

    /// The reason why the sections `network` and `disk` can cause an election by themselves, if they can.
    private func unsuitableEnvironment(_ settings: Raft.Settings) -> UntestedReason? {
        let network = scenario.network
        let links = ([network.conditions] + network.rules.map { $0.conditions }).map {
            SimulatorSettings.conditions($0)
        }
        let disk = scenario.disk
        let bandwidth = links.map { $0.bytesPerSecond }.filter { $0 > 0 }.min()
        // A message that overtakes its announcement, or is overtaken by a heartbeat, is unannounced.
        let isUnreliable = links.contains {
            $0.loss > .zero || $0.corruption > .zero || $0.queueBytes > 0 || ($0.reordering > .zero && bandwidth != nil)
        }
        if isUnreliable || network.schedule != nil || disk.bitRot != nil || !disk.shares.isEmpty || disk.capacity != nil
            || disk.spikes != nil || disk.stalls != nil
        {
            return UntestedReason(
                "the network or the disks have random faults, which may cause an election at any time",
                "move them to the timeline, and let them end")
        }
        var latency = (links.map { $0.latency } + network.regions.map { SimulatorSettings.latency($0.latency) })
            .reduce(Interval.zero) { max($0, $1.practicalMaximum) }
        for link in links {
            latency = latency + link.addedLatency + (link.reordering > .zero ? link.reorderDelay : .zero)
        }
        // A message may wait for a new segment and a snapshot, each of which takes several operations.
        let diskDelay = ((disk.write?.high ?? .zero) + (disk.fsync?.high ?? .zero)) * 10
        let delay = settings.heartbeatInterval + latency * 2 + diskDelay
        // On a limited link, half of the timeout is for the transmission.
        guard delay * (bandwidth == nil ? 1 : 2) <= settings.electionTimeoutMin else {
            return UntestedReason(
                "latencies and disks may delay a heartbeat by \(delay), which is too close to the election timeout",
                "raise \"raft election-timeout\"")
        }
        return bandwidth.flatMap { unsuitableBandwidth($0, settings) }
    }

    /// The reason why Raft cannot keep its heartbeats timely on links of this many bytes per second, if it cannot.
    private func unsuitableBandwidth(_ bandwidth: Int64, _ settings: Raft.Settings) -> UntestedReason? {
        if scenario.workloads.contains(where: { $0.kind != .kv && $0.kind != .propose }) {
            return UntestedReason(
                "other protocols may fill the links, which Raft cannot prevent",
                "remove their workloads or the bandwidth")
        }
        let needed = max(
            Int64(settings.smallMessageBytes) * 3_000_000_000 / settings.electionTimeoutMin.nanoseconds,
            400_000_000_000 / settings.heartbeatInterval.nanoseconds)
        guard bandwidth < needed else { return nil }
        return UntestedReason(
            "a link carries less than the \(needed) bytes per second that these timeouts need", "raise its bandwidth")
    }
}

extension Latency {
    /// A delay that is never exceeded, or less often than once in a billion messages.
    fileprivate var practicalMaximum: Interval {
        switch self {
        case .constant(let delay), .uniform(_, let delay): return delay
        case .exponential(let minimum, let mean): return minimum + mean * 20
        case .lognormal: return sample(.max)
        case .bimodal(let fast, let slow, _): return max(fast.upperBound, slow.upperBound)
        }
    }
}

extension Scenario {
    /// Whether the timeline transfers the leadership, or changes the members or the clocks on which its backoff
    /// depends.
    fileprivate var interferesWithPriorities: Bool {
        timeline.contains { statement in
            guard case .event(let event) = statement else { return false }
            switch event.action {
            case .transfer, .members, .clock: return true
            case _: return false
            }
        }
    }
}
