import MeshCore
import Simulator

/// Samples the traffic, the status changes and the agreement of the failure detectors about once per period.
struct DetectorActivity: Sendable {
    struct Sample: Sendable {
        var time: Instant
        /// The number of messages since the start of the run.
        var messageCount: Int64
        /// The first change in the status of a running node since the previous sample.
        var change: Evidence?
        /// The number of running nodes.
        var nodeCount: Int
        /// Whether all running nodes consider each other alive and have nothing more to tell each other.
        var isSettled: Bool
        /// Whether a running node has left the group.
        var hasDeparture: Bool
    }

    private(set) var samples: [Sample] = []
    private var messageCount: Int64 = 0
    private var change: Evidence?
    private var nextSample: Instant = .zero
    /// The number of periods between two samples, which grows so that long runs need no more memory.
    private var stride: Int64 = 1

    private static var sampleLimit: Int { 8_192 }

    mutating func noteChange(to belief: Belief, about subject: NodeID, _ context: EventContext) {
        if change == nil { change = context.evidence("reports \(subject) \(MembershipChecker.name(belief))") }
    }

    mutating func noteMessage(_ simulation: borrowing Simulation<MeshNode>.View) {
        if simulation.now >= nextSample { sample(simulation) }
        messageCount += 1
    }

    /// - Complexity: O(n) for SWIM and O(n²) for heartbeats, like the traffic of one period.
    private mutating func sample(_ simulation: borrowing Simulation<MeshNode>.View) {
        var running: [NodeID] = []
        for node in simulation.nodes where simulation.status(of: node) == .running { running.append(node) }
        var sample = Sample(
            time: simulation.now, messageCount: messageCount, change: change.take(), nodeCount: running.count,
            isSettled: true, hasDeparture: false)
        var period = Interval.zero
        var viewHash: UInt64?
        for node in running {
            if simulation[node].hasLeftMembership { sample.hasDeparture = true }
            if let swim = simulation[node].swim {
                period = swim.settings.period
                let isEqual = swim.viewHash == viewHash ?? swim.viewHash
                viewHash = swim.viewHash
                let isComplete = swim.aliveCount == running.count && swim.liveCount == running.count
                if !isEqual || !isComplete || swim.rumorCount > 0 { sample.isSettled = false }
            } else if let heartbeat = simulation[node].heartbeat {
                period = heartbeat.settings.interval
                if heartbeat.connectedPeers.count != running.count - 1 { sample.isSettled = false }
            }
        }
        samples.append(sample)
        if samples.count == Self.sampleLimit { dropEveryOtherSample() }
        nextSample = simulation.now + period * stride
    }

    private mutating func dropEveryOtherSample() {
        for index in 0..<samples.count / 2 {
            var kept = samples[2 * index + 1]
            kept.change = samples[2 * index].change ?? kept.change
            samples[index] = kept
        }
        samples.removeLast(samples.count / 2)
        stride *= 2
    }
}
