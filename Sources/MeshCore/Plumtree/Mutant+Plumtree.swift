#if MUTANTS
/// The mutants of Plumtree.
extension Mutant {
    static var plumtreeMutants: [Mutant] {
        [
            .treeWithoutLazyRepair, .duplicatesNotPruned, .graftNotSent, .namesForgottenWithPayloads,
            .silentRequestsAwaited, .lostMessagesAskedFor, .everyMessageChangesTree, .farLinksNeverTold,
            .repairRenewsTime,
        ]
    }

    /// Nodes send no lazy announcements, so a message that the tree loses is never recovered.
    public static var treeWithoutLazyRepair: Mutant { Mutant(85) }
    /// A link that delivers duplicates stays eager.
    public static var duplicatesNotPruned: Mutant { Mutant(86) }
    /// A missing message is not requested with a graft.
    public static var graftNotSent: Mutant { Mutant(87) }
    /// The ID of a message is evicted together with its payload.
    public static var namesForgottenWithPayloads: Mutant { Mutant(88) }
    /// Requests to an unresponsive node fill the window, so nothing else is requested.
    public static var silentRequestsAwaited: Mutant { Mutant(90) }
    /// A restarted node is asked for the messages that it lost before it is asked for those that it has.
    public static var lostMessagesAskedFor: Mutant { Mutant(91) }
    /// Every duplicate prunes a link and every request grafts one, so concurrent messages keep splitting the tree.
    ///
    /// Source: riak_core #378.
    public static var everyMessageChangesTree: Mutant { Mutant(127) }
    /// Only the near links learn of a message, so it does not cross a far link that joins two parts of a mesh.
    public static var farLinksNeverTold: Mutant { Mutant(122) }
    /// A repaired broadcast has the time of its repair.
    public static var repairRenewsTime: Mutant { Mutant(123) }
}
#endif
