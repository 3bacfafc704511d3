extension Channel {
    /// What stands for the batches that this node has forgotten, and the states on their way to it and from it.
    struct Memory: Sendable {
        var chronicle = Chronicle()
        var inheritance: Inheritance?
        /// The size of the batches that are held whole.
        var heldBytes = 0
        /// Taken when many batches were held; they are forgotten when all of its batches are stable.
        var census: (of: Census, at: Instant)?
        /// Whether a question has made this node forget in this round.
        var hasHurried = false
        /// The last time at which a peer had the same items.
        var agreement: Instant?
        /// The peers that have forgotten batches which are unknown here.
        var sources = SortedMap<NodeID, Source>()
        /// The peers that have sent a state, and until when they are not asked again.
        var rests = SortedMap<NodeID, Instant>()
        /// The peers whose last state was not enough, ascending; they are asked for the whole.
        ///
        /// They may have another side of a fork, so that numbers do not say what is known here.
        var strays: [NodeID] = []
        /// The states that peers are fetching.
        var loans = SortedMap<NodeID, Loan>()
        var refusalCount = 0
        var patience = Patience()

        /// How long comparisons may still pause for states, which a liar can promise without an end.
        ///
        /// That is 8 rounds in a row, and one of four in the long run. So any two members have rounds in common.
        struct Patience: Sendable {
            private var spent = 0

            var isLeft: Bool { spent < 24 }

            mutating func count(isWaiting: Bool) { spent = isWaiting ? min(spent + 3, 96) : max(spent - 1, 0) }
        }

        /// The state of a peer on its way here.
        struct Source: Sendable {
            /// A batch that the peer claims to have forgotten; ``Mark/none`` if this node is new and asks anybody.
            var wanted: Mark
            var isAsked = false
            /// The rounds since its last part, or since the claim.
            var idleRounds = 0
            var mark = Mark.none
            var bytes: [UInt8] = []
            /// The whole state, while its signatures are being judged.
            var judged: (ticket: UInt64, claimCount: Int, offer: Offer)?

            /// Whether the peer is known to have a state.
            private var isPromised: Bool { isAsked && (wanted != .none || !bytes.isEmpty) }
            /// Whether the next part can be expected.
            var isFlowing: Bool { judged != nil || isPromised && idleRounds <= 2 }
            /// Whether the request is repeated; ever more rarely, so that no thin link fills up.
            var isRequestDue: Bool { isPromised && judged == nil && idleRounds > 1 && idleRounds.nonzeroBitCount == 1 }
            /// Whether another claim is a reason to ask.
            var isOverdue: Bool { judged == nil && (!isPromised || idleRounds > 3) }
            /// Whether the peer is asked although another state is flowing, which a liar may send without an end.
            var isImpatient: Bool { idleRounds >= 16 }
            var isAbandoned: Bool { idleRounds > 60 }

            /// Adds a part in place, and returns whether it was the next one.
            mutating func add(_ part: Bytes, of state: Mark, at start: Int) -> Bool {
                guard isAsked, judged == nil else { return false }
                if start == 0, mark != state { (mark, bytes) = (state, []) }
                guard mark == state, start == bytes.count else { return false }
                bytes += part.slice
                idleRounds = 0
                return true
            }
        }

        /// A state that stays as it is while a peer fetches it.
        struct Loan: Sendable {
            let mark: Mark
            let bytes: Bytes
            /// The round in which it was made, and the last one in which the peer asked for it.
            let made: UInt64
            var used: UInt64
        }
    }
}
