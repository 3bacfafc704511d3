public import MeshCore

extension Mesh {
    /// Something that has happened at a node or in its view of the mesh, with the details that its kind has.
    ///
    /// Later versions add kinds and properties, so ignore unknown kinds.
    public struct Event: Sendable {
        /// What an event reports.
        public struct Kind: Hashable, Sendable, CustomStringConvertible {
            /// This node has applied the log up to ``Event/index``.
            public static let applied: Self = Self("applied")
            /// The peer refuses links until an operator intervenes, for the reason in ``Event/refusal``.
            public static let refused: Self = Self("refused")
            /// The node has stopped, because of ``Event/error`` if there is one.
            public static let stopped: Self = Self("stopped")

            /// The name in JSON, such as `message-confirmed`.
            public let name: String

            init(_ name: String) { self.name = name }

            public var description: String { name }
        }

        public let kind: Kind
        /// The wall-clock time at this node.
        public let time: Instant
        /// The other node that the event concerns.
        public let peer: NodeID?
        /// Further detail for people, such as why a link was closed.
        public let text: String?
        /// The problem that was raised, reported or cleared.
        public let problem: Problem?
        /// The message that arrived.
        public let message: Message?
        /// The id of the message that arrived, was confirmed or is undeliverable.
        public let messageID: Broadcast.MessageID?
        /// The node that discovery has found or lost.
        public let contact: Contact?
        /// The term of the new leader.
        public let term: Raft.Term?
        /// The index up to which the log is applied.
        public let index: Raft.LogIndex?
        /// Why the peer refuses links.
        public let refusal: Refusal?
        /// The error that stopped the node.
        public let error: MeshError?

        init(
            _ kind: Kind, peer: NodeID? = nil, text: String? = nil, problem: Problem? = nil, message: Message? = nil,
            messageID: Broadcast.MessageID? = nil, contact: Contact? = nil, term: Raft.Term? = nil,
            index: Raft.LogIndex? = nil, refusal: Refusal? = nil, error: MeshError? = nil
        ) {
            self.kind = kind
            self.time = SystemClock.now.wall
            self.peer = peer
            self.text = text
            self.problem = problem
            self.message = message
            self.messageID = messageID ?? message?.id
            (self.contact, self.term, self.index, self.refusal, self.error) = (contact, term, index, refusal, error)
        }

        init(_ event: DiscoveryEvent) {
            switch event {
            case .found(let contact): self.init(.found, peer: contact.key.id, text: "\(contact)", contact: contact)
            case .lost(let contact): self.init(.lost, peer: contact.key.id, text: "\(contact)", contact: contact)
            }
        }
    }

    /// A broadcast or a direct message that has arrived.
    public struct Message: Hashable, Sendable {
        /// The id that the sender received when it sent the message.
        public let id: Broadcast.MessageID
        public let payload: Bytes
        /// Whether the message was addressed to this node, rather than to all.
        public let isDirect: Bool
        /// The sender, followed by the nodes that relayed the message.
        public let path: [NodeID]
        /// The number of further hops that the message was allowed when it arrived.
        public let timeToLive: Int
        /// When the sender's clock says it was sent; `nil` if it is unsigned and an older node or a tab carried it.
        public let sent: Instant?
        /// The sender's verified key; `nil` for an unsigned message, whose sender and content a relay may have changed.
        public internal(set) var signer: PublicKey?
        /// Whether only the recipients could read the message.
        public internal(set) var isSealed: Bool = false
        /// The nodes to which the signer addressed the message; empty for a broadcast or an unsigned message.
        public internal(set) var recipients: [PublicKey] = []

        public var sender: NodeID { id.origin }
        /// The number of links that the message has crossed; 1 if nobody relayed it.
        public var hops: Int { path.count }

        init(_ envelope: Broadcast.Envelope, isToAll: Bool) {
            id = envelope.id
            payload = envelope.payload
            isDirect = !isToAll
            path = envelope.path
            timeToLive = max(Int(envelope.timeToLive) - 1, 0)
            sent = envelope.sent
        }
    }
}

extension Mesh.Event.Kind {
    /// A problem was raised or has changed, or an error was reported.
    public static let problem: Self = Self("problem")
    /// A problem is over.
    public static let problemCleared: Self = Self("problem-cleared")
    /// A broadcast or a direct message arrived.
    public static let message: Self = Self("message")
    /// Some broadcasts of the peer have not arrived; the text says how many.
    public static let messagesMissed: Self = Self("messages-missed")
    /// The peer acknowledged a direct message.
    public static let messageConfirmed: Self = Self("message-confirmed")
    /// The peer did not acknowledge a direct message, which may nevertheless have arrived.
    public static let messageUndeliverable: Self = Self("message-undeliverable")
    /// A synchronization has ended, on request or after a new link: the peer has the same gossip state.
    public static let synced: Self = Self("synced")
    /// A link to the peer was made.
    public static let connected: Self = Self("connected")
    /// The link to the peer was lost, for the reason in the text.
    public static let disconnected: Self = Self("disconnected")
    /// Discovery found a node, whose contact is the text.
    public static let found: Self = Self("found")
    /// A node that discovery had found is gone.
    public static let lost: Self = Self("lost")
    /// A member joined, came back, or refuted a suspicion.
    public static let memberAlive: Self = Self("member-alive")
    /// A member is suspected to have failed.
    public static let memberSuspect: Self = Self("member-suspect")
    /// A member has failed.
    public static let memberDead: Self = Self("member-dead")
    /// A member has announced its departure.
    public static let memberLeft: Self = Self("member-left")
    /// The peer is the new leader; `nil` if the node knows none.
    public static let leaderChanged: Self = Self("leader-changed")
    /// The node was paused.
    public static let paused: Self = Self("paused")
    /// The node was resumed.
    public static let resumed: Self = Self("resumed")
    /// The peer's heartbeats arrive, for the first time or again.
    public static let heartbeatAlive: Self = Self("heartbeat-alive")
    /// No heartbeat of the peer arrived within the suspect timeout.
    public static let heartbeatSuspect: Self = Self("heartbeat-suspect")
    /// No heartbeat of the peer arrived within the dead timeout.
    public static let heartbeatDead: Self = Self("heartbeat-dead")
    /// The peer announced that its heartbeats end.
    public static let heartbeatStopped: Self = Self("heartbeat-stopped")
}
