import MeshCore
import Simulator

/// The times and the traffic that a correct failure detector does not exceed while no fault is active.
struct DetectorBounds {
    /// The period of SWIM, or the interval between heartbeats.
    let period: Interval
    /// The longest round trip.
    let roundTrip: Interval
    private let configuration: MeshNode.Configuration
    /// The number of nodes, including those that have not started.
    private let nodeCount: Int

    /// Returns `nil` unless the nodes run exactly one failure detector.
    init?(_ configuration: MeshNode.Configuration, _ nodeCount: Int, _ roundTrip: Interval) {
        guard let period = configuration.swim?.period ?? configuration.heartbeat?.interval,
            configuration.swim == nil || configuration.heartbeat == nil
        else { return nil }
        self.period = period
        self.roundTrip = roundTrip
        self.configuration = configuration
        self.nodeCount = nodeCount
    }

    /// Whether every ack or heartbeat arrives before its sender is suspected.
    var toleratesRoundTrip: Bool {
        guard let heartbeat = configuration.heartbeat else { return roundTrip < period }
        // The timeout of phi accrual includes a pause of three intervals.
        return period + roundTrip / 2 < (heartbeat.phi == nil ? heartbeat.suspectTimeout : period * 3)
    }

    /// How long the members must agree before a probe or heartbeat that was lost earlier can have no more effect.
    var confirmationTime: Interval {
        guard let swim = configuration.swim else { return period * 4 + roundTrip }
        return period * Int64((swim.lifeguard?.healthLimit ?? 0) + 3)
    }

    /// The time within which the members must agree.
    ///
    /// It covers a suspicion that runs to its end, a merge after a partition, and rumors that only syncs deliver.
    func settlingTime(running: Int) -> Interval {
        guard let swim = configuration.swim else { return confirmationTime * 4 }
        let recovery = configuration.recoveryTime(for: MembershipProperties.accuracy, nodeCount: nodeCount)
        let time = recovery * 4 + swim.syncInterval * 16 + confirmationTime * Int64(2 * nodeCount)
        // Attempts to merge may go to seeds that have not started.
        return running == nodeCount ? time : time * Int64(8 * nodeCount / running)
    }

    /// The number of messages that all nodes together may send in some time after they have settled.
    func messageLimit(in length: Interval, running: Int) -> Int64 {
        // Exchanges at both ends of the time count in part.
        let periods = length.nanoseconds / period.nanoseconds + 2
        guard let swim = configuration.swim else { return periods * Int64(running) * Int64(nodeCount - 1) }
        // A probe takes a ping and an ack, and five messages for each helper if the ack can be late.
        let mayAskHelpers = roundTrip >= swim.probeTimeoutFloor ?? swim.probeTimeout
        var count = periods * (2 + (mayAskHelpers ? 5 * Int64(swim.indirectProbes) : 0))
        // The delay between syncs doubles up to the interval, and is randomly shortened by up to a half.
        count += min(
            periods, 2 * (length.nanoseconds / swim.syncInterval.nanoseconds) + 2 + Self.doublings(in: periods))
        if running < nodeCount {
            // Seeds that have not started are retried three times each, and then up to three per rejoin interval.
            count += min(periods, 3 * Int64(nodeCount)) + 3 * (length.nanoseconds / swim.rejoinInterval.nanoseconds + 1)
        }
        return (count + count / 4) * Int64(running)
    }

    private static func doublings(in periods: Int64) -> Int64 { Int64(64 - periods.leadingZeroBitCount) }
}
