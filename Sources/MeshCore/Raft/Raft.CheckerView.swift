extension Raft {
    /// The fields of a node that checkers read after each of its steps.
    ///
    /// Binding a whole node to a variable retains its 17 references, which costs a tenth of a run's time. This view has
    /// three, and reading it inside an expression copies nothing else.
    public struct CheckerView: Sendable {
        public let id: NodeID
        public let role: Role
        public let term: Term
        public let log: Log
        public let commitIndex: LogIndex
        /// The last entry that was emitted to be applied.
        public let appliedIndex: LogIndex
        /// The current configuration.
        public let configuration: Configuration
        /// The index of the configuration's entry.
        public let configurationIndex: LogIndex
        public let heartbeatInterval: Interval
        /// Whether the node may have lost votes or acknowledgements.
        public let isAmnesiac: Bool
        public let isQuiescent: Bool
        let peers: [Peer]

        @usableFromInline
        init(
            id: NodeID, role: Role, term: Term, log: Log, commitIndex: LogIndex, appliedIndex: LogIndex,
            configuration: Configuration, configurationIndex: LogIndex, heartbeatInterval: Interval, isAmnesiac: Bool,
            isQuiescent: Bool, peers: [Peer]
        ) {
            self.id = id
            self.role = role
            self.term = term
            self.log = log
            self.commitIndex = commitIndex
            self.appliedIndex = appliedIndex
            self.configuration = configuration
            self.configurationIndex = configurationIndex
            self.heartbeatInterval = heartbeatInterval
            self.isAmnesiac = isAmnesiac
            self.isQuiescent = isQuiescent
            self.peers = peers
        }

        /// The leader's match index for a peer; `nil` for a node that is not a member.
        ///
        /// - Complexity: O(log members).
        public func match(of peer: NodeID) -> LogIndex? {
            configuration.position(of: peer).map { peers[$0].match }
        }
    }
}

extension Raft.Node {
    @inlinable
    public var checkerView: Raft.CheckerView {
        Raft.CheckerView(
            id: id, role: role, term: term, log: log, commitIndex: commitIndex, appliedIndex: appliedIndex,
            configuration: configuration, configurationIndex: configurationIndex,
            heartbeatInterval: settings.heartbeatInterval, isAmnesiac: isAmnesiac, isQuiescent: isQuiescent,
            peers: peers)
    }
}
