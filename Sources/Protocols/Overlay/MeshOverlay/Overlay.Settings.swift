package import MeshCore

extension Overlay {
    /// The settings of an overlay node; nodes may have different limits, but need the same interval.
    package struct Settings: Hashable, Sendable {
        /// The smallest maximum: two links for the ring, and one shortcut.
        package static var peerLimits: ClosedRange<Int> { 3...256 }
        /// The hop limit that a flood needs to reach 4,096 nodes with three links each, with a wide margin.
        package static var broadcastTimeToLive: Int { 64 }

        /// The maximum number of links; 8.
        package var maxPeers: Int = 8
        /// The number of links below which other nodes evict a shortcut for this one; see ``minimum``.
        package var minPeers: Int?
        /// The time between two rounds of maintenance, of which all timeouts are multiples; 250 ms.
        package var interval: Interval = .milliseconds(250)

        package init() {}

        /// The minimum number of links: by default 3, or 2 if the maximum is 3.
        package var minimum: Int { minPeers ?? min(3, maxPeers - 1) }

        /// What is wrong with the settings, and how to fix it; `nil` if they are valid.
        package var validationError: String? {
            guard Self.peerLimits.contains(maxPeers) else {
                return "a maximum of \(maxPeers) peers is not possible; choose 3 to 256, 8 is usual"
            }
            guard (0...maxPeers).contains(minimum) else {
                return "a minimum of \(minimum) peers is not possible; choose 0 to the maximum, \(maxPeers)"
            }
            return interval >= .milliseconds(1) ? nil : "an interval of \(interval) is too short; 250ms is usual"
        }
    }

    /// Durations in rounds of maintenance, which a jump of the clock does not affect.
    enum Rounds {
        static var heartbeat: Int64 { 4 }
        /// The silence after which a link is given up.
        static var linkTimeout: Int64 { 20 }
        static var requestTimeout: Int64 { 8 }
        /// The wait for an answer before the next member on the ring is asked as well.
        static var hedge: Int64 { 2 }
        /// The longest pause between two requests to a member that should be a ring neighbour.
        static var longestRetry: Int64 { 16 }
        /// The time between two measurements of a link's latency.
        static var measurement: Int64 { 40 }
        /// The wait for the replies of candidates for a shortcut.
        static var search: Int64 { 5 }
        /// The longest pause between two searches for a shortcut.
        static var longestSearchPause: Int64 { 240 }
        /// The time between two transmissions of a session's offer.
        static var offer: Int64 { 2 }
        /// How long frames wait for a session's handshake, which is as long as a link's may take.
        static var handshakeTimeout: Int64 { 20 }
    }
}
