extension Channel {
    /// What stands for the batches that this node has forgotten, and what it needs to get the state of others.
    struct Memory: Sendable {
        /// The state after exactly the forgotten batches.
        var archive = Archive()
        /// What a witness says about that state.
        var floor = Statement.none
        /// The size of the batches that are held whole.
        var heldBytes = 0
        /// The latest batches that this node held before it lost a part of its disk.
        ///
        /// As long as it lacks one of them, others may have forgotten what it needs.
        var lost: [Mark] = []
        /// The last time at which this node had the same items as a peer, or got a batch.
        var contact: Instant?
        /// The last time at which a peer had the same items.
        var agreement: Instant?
        /// The node was away, and takes states until then.
        var returnEnd = Instant.zero
        /// The peers that have forgotten batches which are unknown here.
        var claimants: [NodeID] = []
        /// A state that is arriving.
        var arriving: Arriving?
        /// A state that has arrived, and whose seals are being judged.
        var offer: Offer?
        /// The peers whose states were refused, and until when they are not asked again.
        var refused = SortedMap<NodeID, Instant>()
        var refusalCount = 0

        struct Offer: Sendable {
            let ticket: UInt64
            let peer: NodeID
            let archive: Archive
            /// The contents of each of its parts.
            let copies: [Copy]
            /// The seals of each part that are being judged.
            let seals: [[Archive.Signature]]
        }

        struct Arriving: Sendable {
            var peer: NodeID
            var mark = Mark.none
            var bytes: [UInt8] = []
            /// The rounds since its last part.
            var idleRounds = 0
            /// Whether the peer is known to have a state.
            var isPromised = false

            /// Whether the next part can be expected.
            var isFlowing: Bool { isPromised && idleRounds <= 2 }
            /// Whether the request is repeated; only once, so that no thin link fills up.
            var isRequestDue: Bool { isPromised && idleRounds == 2 }
            /// Whether another peer may be asked.
            var isOverdue: Bool { !isPromised || idleRounds > 3 }
            var isAbandoned: Bool { idleRounds > 60 }

            var request: Message { .recall(mark, from: bytes.count) }

            /// Adds a part in place, and returns the number of bytes so far; `nil` if it is not the next one.
            mutating func add(_ part: Bytes, of state: Mark, at start: Int) -> Int? {
                if start == 0, mark != state { (mark, bytes) = (state, []) }
                guard mark == state, start == bytes.count else { return nil }
                bytes += part.slice
                (idleRounds, isPromised) = (0, true)
                return bytes.count
            }
        }
    }
}
