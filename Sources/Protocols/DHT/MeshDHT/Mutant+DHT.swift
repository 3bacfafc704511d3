#if MUTANTS
package import MeshCore

/// The mutants of the DHT.
extension Mutant {
    package static var dhtMutants: [Mutant] {
        [
            .dhtOneHop, .dhtNeverRepublishes, .dhtExpiryIgnored, .dhtSilentNodeIsClosest, .dhtNeverRefreshes,
            .dhtRecordNotPersisted, .dhtOwnerUnchecked, .dhtSignatureUnchecked, .dhtTombstoneDropped,
            .dhtOlderRecordAccepted, .dhtReservationIgnored, .dhtOneAnswerSuffices, .dhtQuotaIgnored,
            .dhtWatchNotRenewed, .dhtSilentNodesUnnamed, .dhtStandInsVote, .dhtHeadersNotHandedOver,
            .dhtPromisesNotMerged, .dhtImmutableValueDiscarded,
        ]
    }

    /// A lookup asks only the contacts that the node already has (PeerPigeon).
    package static var dhtOneHop: Mutant { Mutant(186) }
    /// Records are never republished (PeerPigeon).
    package static var dhtNeverRepublishes: Mutant { Mutant(187) }
    /// A value outlives its time to live (PeerPigeon).
    package static var dhtExpiryIgnored: Mutant { Mutant(188) }
    /// Nodes that did not answer stay in the closest set (js-libp2p #3536).
    package static var dhtSilentNodeIsClosest: Mutant { Mutant(189) }
    /// The periodic refresh of the routing table never runs (js-libp2p #3536).
    package static var dhtNeverRefreshes: Mutant { Mutant(190) }
    /// A replica acknowledges a record without writing it to disk.
    package static var dhtRecordNotPersisted: Mutant { Mutant(191) }
    /// Any valid signature may write an owned key.
    package static var dhtOwnerUnchecked: Mutant { Mutant(192) }
    /// A record with an invalid signature is accepted.
    package static var dhtSignatureUnchecked: Mutant { Mutant(193) }
    /// A deletion removes the record and leaves no tombstone.
    package static var dhtTombstoneDropped: Mutant { Mutant(194) }
    /// A replica replaces its record with an older one.
    package static var dhtOlderRecordAccepted: Mutant { Mutant(195) }
    /// A compare-and-swap compares once and then writes, without reserving its sequence number.
    package static var dhtReservationIgnored: Mutant { Mutant(196) }
    /// One node's answer counts as a majority.
    package static var dhtOneAnswerSuffices: Mutant { Mutant(197) }
    /// Replicas enforce no quota.
    package static var dhtQuotaIgnored: Mutant { Mutant(198) }
    /// A subscription is never renewed.
    package static var dhtWatchNotRenewed: Mutant { Mutant(199) }
    /// A query does not name the nodes that did not answer.
    package static var dhtSilentNodesUnnamed: Mutant { Mutant(200) }
    /// The nodes that stand in for silent members count towards a majority (commit 544575bd).
    package static var dhtStandInsVote: Mutant { Mutant(246) }
    /// A leaving node hands over values and deletions, but not the tombstones of expired values (commit 544575bd).
    package static var dhtHeadersNotHandedOver: Mutant { Mutant(247) }
    /// The put of an immutable value that expires last decides which nodes keep it (commit 544575bd).
    package static var dhtPromisesNotMerged: Mutant { Mutant(248) }
    /// A later header of an immutable value replaces a copy of the value (commit 544575bd).
    package static var dhtImmutableValueDiscarded: Mutant { Mutant(249) }
}
#endif
