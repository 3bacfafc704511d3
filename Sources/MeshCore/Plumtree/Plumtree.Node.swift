extension Plumtree {
    /// The state machine of one node in the broadcast tree.
    ///
    /// - Complexity: O(links) for a new message and O(1) amortised for a duplicate or an announcement. Sending
    ///   allocates only the list of announcements, which is shared by many messages and all lazy links. Memory:
    ///   ``Settings/seenLimit`` ids and as many watermarks, ``Settings/payloadLimit`` payloads.
    public struct Node: StateMachine {
        public typealias Message = Plumtree.Message
        public typealias Timer = Plumtree.Timer
        public typealias Command = Plumtree.Command
        public typealias Output = Plumtree.Output

        public let id: NodeID
        public let settings: Settings
        /// The links, in the order in which they were added.
        public internal(set) var links: [Link] = []

        var random: Random
        var numbers: Broadcast.SequenceGenerator?
        /// Recent messages, including announced ones that are still missing.
        var recent = Broadcast.RecentMessages<MessageState>()
        /// Watermarks for messages evicted from ``recent``.
        var watermarks: Broadcast.Watermarks
        /// The number of entries at the front of ``recent`` whose payloads were dropped.
        var droppedPayloadCount = 0
        var sweep: UInt32 = 0
        /// The number of times that the graft timer has fired.
        var period: UInt32 = 0
        /// Announced messages that are missing, in the order of their announcement.
        var missing: [Broadcast.MessageID] = []
        /// The maximum number of requests in flight, which grows by one per reply and halves on a timeout.
        var window = Node.initialWindow
        /// The learned retry timeout in periods, which applies when it exceeds the configured one.
        var adaptiveRetryPeriods: UInt32 = 0
        /// Announcements queued for the lazy links.
        var announcements: [Announcement] = []
        /// The index of the link used in the last anti-entropy round.
        var syncLinkIndex = 0
        /// Holds one reconciler while summaries are truncated and none otherwise, since most nodes never need its
        /// memory.
        var reconcilers: [Reconciliation.Reconciler<Plumtree.Message>] = []
        var references: ReferenceSelector = ReferenceSelector()
        var timers = Timers()
        /// Whether it carries the envelopes of ``Broadcast``, over links that may lead to all nodes.
        var carriesEnvelopes: Bool = false
        /// Whether the links have changed since it chose the near ones.
        var hasNewLinks: Bool = false
        /// Whether a message has arrived since the far links last got a summary.
        var hasNews: Bool = false

        /// A link to a neighbour.
        public struct Link: Hashable, Sendable {
            public let peer: NodeID
            /// Whether payloads are pushed over the link; a lazy link carries only announcements.
            public internal(set) var isEager: Bool
            /// Whether the peer has sent no payload since a request that is now overdue.
            var isSilent = false
            /// The period in which the peer's last payload arrived.
            var lastHeardAt: UInt32 = 0
            /// The period in which an unresponsive peer may be asked again.
            var nextProbe: UInt32 = 0
            /// Whether a queued announcement is for a message that was not pushed over the link.
            var needsAnnouncements: Bool = false
            /// Whether a request has just been sent over the link although it is to stay lazy.
            var needsPrune: Bool = false
            /// Whether it gets announcements; `nil` until that is chosen.
            var isNear: Bool? = true
        }

        struct Timers: Sendable {
            var lazy = false
            var graft = false
            var compare = false
            var sweep = false
        }

        struct MessageState: Sendable {
            /// `nil` if the payload is missing or was dropped.
            var payload: Bytes?
            var route: Route?
            var isMissing = false
            /// Whether the missing message was selected as a reference when it was announced.
            var isReference: Bool = false
            var hops = 0
            /// The message's age on arrival, in sweeps.
            var age: UInt32 = 0
            /// The peer that sent the message or, while it is missing, the peer last asked for it.
            var parent: NodeID?
            /// The peers that announced the missing message, which are asked in turn.
            var announcers: [NodeID] = []
            /// The number of requests since the latest announcement.
            var attempts = 0
            /// The period of the next request.
            var due: UInt32 = 0
            /// The period of the latest request.
            var requestedAt: UInt32 = 0
        }

        /// Creates a node without links.
        ///
        /// - Parameters:
        ///   - settings: Settings that pass ``Settings/check()``.
        ///   - random: The source of randomness, which all nodes may share.
        public init(id: NodeID, settings: Settings, random: Random) {
            self.id = id
            self.settings = settings
            self.random = random
            self.watermarks = Broadcast.Watermarks(limit: settings.seenLimit)
        }

        public mutating func step(_ input: consuming Input<Node>, at now: Instant, into outbox: inout Effects) {
            switch input {
            case .receive(.payload(let message, let hops, let age, let payload), let peer):
                guard !carriesEnvelopes else { return }
                let copy: MessageState = MessageState(payload: payload, hops: hops, age: UInt32(age), parent: peer)
                handlePayload(message, copy, from: peer, at: now, into: &outbox)
            case .receive(.envelope(let envelope, let age, let isPushedToAll), let peer):
                handleEnvelope(envelope, age: age, isPushedToAll: isPushedToAll, from: peer, at: now, into: &outbox)
            case .receive(.hello, _): break
            case .receive(.have(let announcements), let peer):
                handleHave(announcements, from: peer, at: now, into: &outbox)
            case .receive(.graft(let message), let peer): handleGraft(message, from: peer, at: now, into: &outbox)
            case .receive(.prune, let peer): setEager(false, peer)
            case .receive(.summary(let runs, let wantsAnswer), let peer):
                handleSummary(runs, wantsAnswer, from: peer, at: now, into: &outbox)
            case .receive(.compare(let step), let peer): handleReconciliation(step, from: peer, at: now, into: &outbox)
            case .timer(.lazy): handleLazy(into: &outbox)
            case .timer(.graft): handleGraftTimer(at: now, into: &outbox)
            case .timer(.compare): handleCompare(at: now, into: &outbox)
            case .timer(.sweep): handleSweep(at: now, into: &outbox)
            case .command(.broadcast(let payload)): broadcast(payload, at: now, into: &outbox)
            case .command(.addLink(let peer)): addLink(peer, into: &outbox)
            case .command(.removeLink(let peer)):
                hasNewLinks = hasNewLinks || carriesEnvelopes && isLinked(to: peer)
                links.removeAll { $0.peer == peer }
            case .persisted, .restarted: break
            }
        }

        private mutating func addLink(_ peer: NodeID, into outbox: inout Effects) {
            guard !isLinked(to: peer) else { return }
            links.append(Link(peer: peer, isEager: !carriesEnvelopes, isNear: carriesEnvelopes ? nil : true))
            hasNewLinks = carriesEnvelopes
            // This lets a node that joined late or was partitioned learn of missed messages.
            offer(summary(), to: peer, wantsAnswer: false, into: &outbox)
        }

        mutating func setEager(_ isEager: Bool, _ peer: NodeID) {
            for index in 0..<links.count where links[index].peer == peer { links[index].isEager = isEager }
        }

        func isLinked(to peer: NodeID) -> Bool { links.contains { $0.peer == peer } }
    }
}
