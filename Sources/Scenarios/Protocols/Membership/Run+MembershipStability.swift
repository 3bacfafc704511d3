import MeshCore
import ScenarioLanguage
import Simulator

/// Checks that the failure detectors settle in every fault-free period, and then stay quiet.
extension Run {
    func checkMembershipStability() -> StabilityResult {
        guard let bounds = DetectorBounds(scenario.cluster.configuration, simulation.nodeCount, longestRoundTrip) else {
            return .untested(UntestedReason("it needs exactly one failure detector", "run either swim or heartbeat"))
        }
        if let reason = unreliableLinksReason(bounds) { return .untested(reason) }
        let samples = checkers.detectorActivity?.samples ?? []
        var isMeasured = false
        // An earlier period says nothing about the members after a later fault.
        var unsettledSince: Instant?
        for period in steadyPeriodsSoFar where period.isFaultFree {
            // Messages that a fault has delayed can arrive after its end.
            let start = period.start + simulation.network.longestDelay
            let inside = samples.filter { $0.time >= start && $0.time < period.end }
            guard let last = inside.last, last.nodeCount > 1, !last.hasDeparture else { continue }
            unsettledSince = last.isSettled ? nil : period.start
            guard let settled = Self.settledIndex(inside, for: bounds.confirmationTime) else {
                guard last.time - start > bounds.settlingTime(running: last.nodeCount) else { continue }
                return .broken(
                    Violation(
                        StabilityProperties.membership,
                        "the members have not settled after \(last.time - period.start) without faults",
                        evidence: [Self.evidence(period.start, "the last fault ends")]))
            }
            if let violation = Self.violation(in: Array(inside[settled...]), bounds) { return .broken(violation) }
            if last.time - inside[settled].time >= bounds.period * 5 { isMeasured = true }
        }
        if isMeasured, let unsettledSince {
            return .untested(
                UntestedReason(
                    "the members have not settled since the faults ended at \(unsettledSince)",
                    "write a longer \"duration\""))
        }
        if isMeasured { return .holds }
        return .untested(
            UntestedReason(
                "no two members agreed for \(bounds.confirmationTime + bounds.period * 5) while no fault was active",
                "end all faults, restart nodes that crashed or left, and write a longer \"duration\""))
    }

    /// Returns the first sample at which the members have been settled for some time.
    private static func settledIndex(_ samples: [DetectorActivity.Sample], for length: Interval) -> Int? {
        var since: Instant?
        for (index, sample) in samples.enumerated() {
            if sample.change != nil || !sample.isSettled { since = nil }
            guard sample.isSettled else { continue }
            if let since, sample.time - since >= length { return index }
            since = since ?? sample.time
        }
        return nil
    }

    /// Checks the samples from the one at which the members had settled.
    private static func violation(in samples: [DetectorActivity.Sample], _ bounds: DetectorBounds) -> Violation? {
        guard let first = samples.first, let last = samples.last else { return nil }
        let settled = evidence(first.time, "the members have settled")
        for sample in samples {
            guard let change = sample.change else { continue }
            return Violation(
                StabilityProperties.membership, "\(change.node) \(change.text), although no fault is active",
                evidence: [settled, change])
        }
        let length = last.time - first.time
        let sent = last.messageCount - first.messageCount
        let limit = bounds.messageLimit(in: length, running: last.nodeCount)
        guard sent > limit else { return nil }
        return Violation(
            StabilityProperties.membership,
            "failure detection sent \(sent) messages in \(length) without faults; its settings allow \(limit)",
            evidence: [settled, evidence(last.time, "the measurement ends")])
    }

    private static func evidence(_ time: Instant, _ text: String) -> Evidence {
        Evidence(event: 0, time: time, node: NodeID(0), text)
    }

    /// Returns why a correct detector could suspect a node even without a fault, if it could.
    private func unreliableLinksReason(_ bounds: DetectorBounds) -> UntestedReason? {
        let advice = "move these conditions to the timeline, and end them with \"for\""
        if recorded != nil { return UntestedReason("the delays of real nodes have no bound", "simulate the scenario") }
        if scenario.network.losesMessages || permanentLinkConditions.contains(where: { $0.bytesPerSecond > 0 }) {
            return UntestedReason("links that lose messages or limit bandwidth cause suspicions at any time", advice)
        }
        if hasRecords && simulation.disk.faults != DiskFaults() {
            return UntestedReason("disks that stall or fail cause suspicions at any time", advice)
        }
        guard !bounds.toleratesRoundTrip else { return nil }
        return UntestedReason(
            "a round trip can take \(bounds.roundTrip), which causes suspicions at any time",
            "lower the latency, or raise the timeouts of the failure detector")
    }

    /// Whether messages can wait for the records of another protocol.
    private var hasRecords: Bool { scenario.cluster.protocols.raft || scenario.cluster.protocols.gossip }

    private var permanentLinkConditions: [LinkConditions] {
        [simulation.network.base] + scenario.network.rules.map { SimulatorSettings.conditions($0.conditions) }
    }

    /// An upper bound of the time until a reply arrives while no fault is active.
    private var longestRoundTrip: Interval {
        var latency = Interval.zero
        var extra = simulation.network.priorities?.delay ?? .zero
        for line in scenario.network.regions {
            latency = max(latency, Self.bound(SimulatorSettings.latency(line.latency)))
        }
        for link in permanentLinkConditions {
            latency = max(latency, Self.bound(link.latency))
            extra = extra + link.addedLatency + (link.reordering > .zero ? link.reorderDelay : .zero)
        }
        // A message may wait for the batch in progress and the next one, and each may start a new segment.
        let disk = (Self.bound(simulation.disk.writeLatency) + Self.bound(simulation.disk.syncLatency)) * 4
        return (latency + extra + (hasRecords ? disk : .zero)) * 2
    }

    private static func bound(_ latency: Latency) -> Interval {
        switch latency {
        case .constant(let value), .uniform(_, let value): value
        case .bimodal(let fast, let slow, _): max(fast.upperBound, slow.upperBound)
        // These distributions are cut off, and reach their maximum at one end of the random bits.
        case .exponential, .lognormal: max(latency.sample(0), latency.sample(.max))
        }
    }
}
