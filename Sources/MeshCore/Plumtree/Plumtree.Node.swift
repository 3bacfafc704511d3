extension Plumtree {
    /// One participant of the tree.
    ///
    /// - Complexity: O(links) for a message that is new, O(1) for a copy or a name, amortised; sending it allocates
    ///   only the list of names, one for many messages and all lazy links. Memory: ``Settings/seenLimit`` names and as
    ///   many marks, ``Settings/payloadLimit`` payloads.
    public struct Node: StateMachine {
        public typealias Message = Plumtree.Message
        public typealias Timer = Plumtree.Timer
        public typealias Command = Plumtree.Command
        public typealias Output = Plumtree.Output

        public let id: NodeID
        public let settings: Settings
        /// In the order in which they were added.
        public internal(set) var links: [Link] = []

        var random: Random
        var numbers: Broadcast.Numbers?
        /// Messages of the recent past, including missing ones.
        var recent = Broadcast.Recent<Kept>()
        /// Marks for messages that have left ``recent``.
        var old: Broadcast.Marks
        /// The number of the oldest messages whose payload was dropped.
        var bare = 0
        var sweep: UInt32 = 0
        /// The number of past periods of waiting for missing messages.
        var period: UInt32 = 0
        /// Announced messages that are missing, in the order of their announcement.
        var missing: [Broadcast.MessageID] = []
        /// The most missing messages to request at a time: one more with each that arrives.
        var window = Node.usualWindow
        /// The number of periods to wait for an answer, if experience demands more than the settings.
        var patience: UInt32 = 0
        /// Names to be sent over lazy links.
        var notices: [Notice] = []
        /// The link for the next comparison.
        var turn = 0
        /// One while comparisons go beyond summaries, otherwise none: most nodes never need its memory.
        var comparers: [Reconciliation.Comparer<Plumtree.Message>] = []
        var timers = Timers()

        /// A link.
        public struct Link: Hashable, Sendable {
            public let peer: NodeID
            /// Whether messages are pushed over it, and not only announced.
            public internal(set) var isEager: Bool
            /// Whether the peer sent no message since it was asked for one.
            var isSilent = false
            /// The period of its last message.
            var heard: UInt32 = 0
            /// The period in which a silent peer is asked again.
            var nextProbe: UInt32 = 0
        }

        struct Timers: Sendable {
            var lazy = false
            var graft = false
            var compare = false
            var sweep = false
        }

        struct Kept: Sendable {
            /// `nil` if the payload is missing or was dropped.
            var payload: Bytes?
            var isMissing = false
            var hops = 0
            /// Its age on arrival, in sweeps.
            var age: UInt32 = 0
            /// The peer that sent it.
            var parent: NodeID?
            /// The peers that have announced it while it is missing; they are asked in turn.
            var tellers: [NodeID] = []
            /// The number of requests since its latest announcement.
            var tries = 0
            /// The period of the next request.
            var due: UInt32 = 0
            /// The period of the first request.
            var asked: UInt32 = 0
        }

        /// Creates a node without links.
        ///
        /// - Parameters:
        ///   - settings: Settings that pass ``Settings/check()``.
        ///   - random: The source of this node's choices; may be shared by all nodes.
        public init(id: NodeID, settings: Settings, random: Random) {
            self.id = id
            self.settings = settings
            self.random = random
            self.old = Broadcast.Marks(limit: settings.seenLimit)
        }

        public mutating func step(_ input: consuming Input<Node>, at now: Instant, into outbox: inout Effects) {
            switch input {
            case .receive(.payload(let message, let hops, let age, let payload), let peer):
                handlePayload(message, hops, UInt32(age), payload, from: peer, at: now, into: &outbox)
            case .receive(.have(let notices), let peer): handleHave(notices, from: peer, at: now, into: &outbox)
            case .receive(.graft(let message), let peer): handleGraft(message, from: peer, into: &outbox)
            case .receive(.prune, let peer): setEager(false, peer)
            case .receive(.summary(let runs, let wantsAnswer), let peer):
                handleSummary(runs, wantsAnswer, from: peer, at: now, into: &outbox)
            case .receive(.compare(let step), let peer): handleComparison(step, from: peer, at: now, into: &outbox)
            case .timer(.lazy): handleLazy(into: &outbox)
            case .timer(.graft): handleGraftTimer(at: now, into: &outbox)
            case .timer(.compare): handleCompare(at: now, into: &outbox)
            case .timer(.sweep): handleSweep(at: now, into: &outbox)
            case .command(.broadcast(let payload)): broadcast(payload, at: now, into: &outbox)
            case .command(.addLink(let peer)): addLink(peer, into: &outbox)
            case .command(.removeLink(let peer)): links.removeAll { $0.peer == peer }
            case .persisted, .restarted: break
            }
        }

        private mutating func addLink(_ peer: NodeID, into outbox: inout Effects) {
            guard !isLinked(to: peer) else { return }
            links.append(Link(peer: peer, isEager: true))
            // A node that joined late or was cut off learns of missed messages.
            offer(summary(), to: peer, wantsAnswer: false, into: &outbox)
        }

        mutating func setEager(_ isEager: Bool, _ peer: NodeID) {
            for index in 0..<links.count where links[index].peer == peer { links[index].isEager = isEager }
        }

        func isLinked(to peer: NodeID) -> Bool { links.contains { $0.peer == peer } }
    }
}
