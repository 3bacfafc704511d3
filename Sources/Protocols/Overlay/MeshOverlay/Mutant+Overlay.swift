#if MUTANTS
package import MeshCore
import MeshCryptography

/// The mutants of the overlay, and of the messages that its scenarios send.
extension Mutant {
    package static var overlayMutants: [Mutant] {
        [
            .evictsByDistanceAlone, .routesWithoutProgress, .ringNeighbourEvictsNobody, .lowerMaximumIgnored,
            .failedMemberNeverRetried, .silentNeighbourKept, .relayedReplayAccepted, .secondGapForgotten,
        ] + secureMessagingMutants
    }

    /// A full node replaces its farthest peer by any that is closer in XOR distance (PeerPigeon's `EvictionManager`).
    package static var evictsByDistanceAlone: Mutant { Mutant(171) }
    /// A packet goes to the neighbour with the least XOR distance even if that is no progress, for at most 10 hops
    /// (PeerPigeon's direct messages).
    package static var routesWithoutProgress: Mutant { Mutant(172) }
    /// A full node accepts a new ring neighbour without making room for it.
    package static var ringNeighbourEvictsNobody: Mutant { Mutant(173) }
    /// A node keeps its links when its maximum is lowered.
    package static var lowerMaximumIgnored: Mutant { Mutant(174) }
    /// A member that has failed once is never asked for a link again (PeerPigeon gives up after three attempts).
    package static var failedMemberNeverRetried: Mutant { Mutant(175) }
    /// A link to a crashed peer is never given up.
    package static var silentNeighbourKept: Mutant { Mutant(176) }
    /// A relay session takes a frame a second time.
    package static var relayedReplayAccepted: Mutant { Mutant(184) }
    /// A relay session never reports a gap that closely follows another (544575bd, if no further frame arrives).
    package static var secondGapForgotten: Mutant { Mutant(185) }
}
#endif
