extension Raft {
    /// The state of a leader's replication to one peer.
    ///
    /// Source: etcd-io/raft, package tracker.
    public enum ProgressState: Hashable, Sendable, CustomStringConvertible {
        /// The match index is not known yet, so the leader sends one message and waits.
        case probe
        /// The logs match, so messages are pipelined up to a window.
        case replicate
        /// The peer needs a snapshot, and gets nothing else until it is installed.
        case snapshot

        public var description: String {
            switch self {
            case .probe: "probe"
            case .replicate: "replicate"
            case .snapshot: "snapshot"
            }
        }
    }

    /// A voter's reply in the current campaign.
    enum VoteState: Sendable {
        case missing
        case granted
        case refused
    }

    /// An unacknowledged message with entries.
    struct Inflight: Sendable {
        let last: LogIndex
        let round: UInt64
        /// The bytes of commands in the message, plus the remainder of the window if that limited it.
        let byteCount: Int
    }

    /// The vote and replication progress of one member, possibly the node itself (etcd's Progress).
    @usableFromInline
    struct Peer: Sendable {
        let id: NodeID
        var vote: VoteState = .missing
        /// The highest index up to which the peer's durable log is known to match the leader's.
        var match: LogIndex = .zero
        /// The heartbeat round in which ``match`` was last raised.
        var matchRound: UInt64 = 0
        /// The next entry to send; for a probed peer, the one after the probed index.
        var next: LogIndex = LogIndex(1)
        var state: ProgressState = .probe
        var isWaiting: Bool = false
        /// The commit index that the peer has received and can act on.
        var sentCommit: LogIndex = .zero
        /// The latest heartbeat round that the peer has answered.
        var ackedRound: UInt64 = 0
        /// The latest heartbeat round that the peer has actually acknowledged in this term; ``ackedRound`` starts with
        /// a grace period.
        var leaseRound: UInt64 = 0
        /// The latest read confirmation round that the peer has acknowledged.
        var ackedRead: UInt64 = 0
        /// Whether it votes without storing commands.
        var isWitness: Bool = false
        /// Whether failure detection believes it dead, and it has not answered since.
        var isDown: Bool = false
        /// Whether the peer was sent a snapshot, and has lagged behind every compaction of the log since.
        var isCatchingUp: Bool = false
        /// Whether the peer may have lost what it acknowledged, and has not confirmed its repair.
        var isAmnesiac: Bool = false
        /// The peer's latest incarnation as an amnesiac; 0 if it never was one.
        var incarnation: UInt64 = 0
        /// Replies to heartbeat rounds up to this one may be from before the loss.
        var incarnationRound: UInt64 = 0
        /// The index of the fence entry, which ends the peer's repair once it is committed and replicated to the peer;
        /// 0 without one.
        var repairIndex: LogIndex = .zero
        /// Unacknowledged messages with entries, oldest first; at most one to a probed peer.
        var inflights: Ring<Inflight> = Ring()
        /// The bytes of commands in ``inflights``.
        var inflightBytes: Int = 0
        /// The maximum unacknowledged bytes of commands or of a snapshot; it adapts to the link.
        var window: Int = 0
        var link: LinkEstimate = LinkEstimate()
        /// How many of this member's latest terms as leader ended early; counted only if it has a priority.
        var shortTerms: UInt8 = 0
        /// Detects duplicates among the proposals that this peer forwards.
        var replayWindow: ReplayWindow = ReplayWindow()

        /// Resets the progress when this node becomes leader.
        mutating func reset(next: LogIndex, round: UInt64, window: Int) {
            let old = self
            self = Peer(id: id)
            vote = old.vote
            isWitness = old.isWitness
            isDown = old.isDown
            shortTerms = old.shortTerms
            matchRound = round
            ackedRound = round
            self.next = next
            self.window = window
        }

        /// Discards the peer's acknowledgements, which it may have lost.
        mutating func resetAfterLoss(incarnation: UInt64, round: UInt64) {
            isAmnesiac = true
            self.incarnation = incarnation
            incarnationRound = round
            repairIndex = .zero
            match = .zero
            matchRound = round
            sentCommit = .zero
            leaseRound = 0
            ackedRead = 0
        }

        /// Whether the repair is complete: the fence entry is committed, and the peer has everything up to it.
        func isRepaired(by commit: LogIndex) -> Bool {
            repairIndex > .zero && repairIndex <= commit && repairIndex <= match
        }

        /// Starts to search for the index where the logs match.
        mutating func becomeProbe(next: LogIndex) {
            become(.probe)
            self.next = next
        }

        /// Records an acknowledgement received in the given round; ``match`` never decreases.
        ///
        /// - Complexity: O(messages acknowledged).
        mutating func acknowledge(_ index: LogIndex, round: UInt64) {
            if index > match {
                match = index
                matchRound = round
            }
            if match >= next { next = match.next }
            while let first = inflights.first, first.last <= match {
                inflightBytes -= first.byteCount
                _ = inflights.popFirst()
            }
        }

        mutating func send(_ inflight: Inflight) {
            inflights.append(inflight)
            inflightBytes += inflight.byteCount
        }

        mutating func becomeSnapshot() { become(.snapshot) }

        /// Starts pipelining from the match index.
        mutating func becomeReplicate() {
            become(.replicate)
            next = match.next
        }

        /// Changes the state, and stops tracking the messages in flight.
        private mutating func become(_ state: ProgressState) {
            self.state = state
            isWaiting = false
            inflights.removeAll()
            inflightBytes = 0
        }
    }

    /// Detects duplicate sequence numbers, with a window of 64 for each sequence.
    ///
    /// A restarted sender starts a new sequence, far from all others. Duplicates from the old sequence may still
    /// arrive, so earlier sequences are kept; otherwise a command forwarded before a restart could be appended twice.
    ///
    /// Source: the anti-replay window of RFC 4303, appendix A2.
    struct ReplayWindow: Sendable {
        /// The number of sequences kept, one per incarnation of the peer within a leader's term.
        static var limit: Int { 16 }

        private var windows: [Window] = []

        /// Whether this number is new; it counts as seen afterwards.
        ///
        /// - Complexity: O(sequences), of which there is one unless the peer has restarted.
        mutating func admit(_ number: UInt64) -> Bool {
            var position = windows.count
            while position > 0 {
                position -= 1
                if windows[position].isNear(number) { return windows[position].admit(number) }
            }
            if windows.count == Self.limit { windows.removeFirst() }
            windows.append(Window(highest: number, seen: 1))
            return true
        }
    }

    /// The numbers seen in one sequence.
    private struct Window: Sendable {
        var highest: UInt64
        var seen: UInt64

        /// Whether a number belongs to this sequence.
        func isNear(_ number: UInt64) -> Bool { number &- highest < 1 << 32 || highest &- number < 1 << 32 }

        mutating func admit(_ number: UInt64) -> Bool {
            let ahead = number &- highest
            if ahead != 0 && ahead < 1 << 32 {
                seen = ahead < 64 ? seen << ahead : 0
                seen |= 1
                highest = number
                return true
            }
            let behind = highest &- number
            guard behind < 64 else { return false }
            let bit: UInt64 = 1 << behind
            if seen & bit != 0 { return false }
            seen |= bit
            return true
        }
    }
}
