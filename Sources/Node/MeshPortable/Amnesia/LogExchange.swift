package import MeshCore

/// The records and reports that a node exchanges with its peers, which its ``AmnesiaGuard`` examines.
package struct LogExchange: Sendable {
    /// The state of the exchange on a peer's latest link.
    struct Peer: Sendable {
        var isOpen: Bool = false
        /// The peer's incarnations; `nil` if its build exchanges no reports.
        let starts: IncarnationHistory.Starts?
        /// What the peer remembers of this node.
        let record: PeerRecord?
        /// The latest summary of the peer's log; `nil` if its build sends none.
        var summary: LogSummary?
        /// An entry of this node's log that contradicts the peer's; reports include it, so that both sides know.
        var conflict: LogSummary.Sample?
        /// Whether a message of the peer as a leader or candidate was dropped because of its history.
        var hasRaftMessage: Bool = false
        var isAnswered: Bool = false
        var report: LogReport?
        /// Whether the peer is known only from relayed messages, which do not say what it remembers of this node.
        var isRelayed: Bool = false

        /// The latest report, while the link is open.
        var currentReport: LogReport? { isOpen ? report : nil }
    }

    /// A node that is not trusted, but remembers this one.
    struct RefusedPeer: Sendable {
        let key: PublicKey
        let record: PeerRecord
        /// Whether it has shown a token that this node once issued.
        let hasToken: Bool
    }

    package var history: IncarnationHistory
    /// Whether the node runs Raft, and so examines what its peers remember and answers with reports.
    package internal(set) var checksLog: Bool = false
    var peers: SortedMap<NodeID, Peer> = SortedMap()
    /// The summary of this node's log for its hello frames, which is up to a second old.
    package internal(set) var summary: LogSummary?
    /// The peers whose summaries the guard has not seen.
    var newSummaries: SortedSet<NodeID> = []
    /// The peers whose first report on their link is outstanding.
    ///
    /// Their messages raise no mark: the record may be of an earlier start, whose end they would seem to have lost.
    var unreported: SortedSet<NodeID> = []
    /// The latest refused peer that the guard has not seen.
    var refusedPeer: RefusedPeer?
    /// Whether a hello has arrived that the guard has not answered.
    var hasNewHello: Bool = false
    /// A node that is not trusted but remembers this one, as the members do whose keys were lost with the log.
    var formerPeer: NodeID?
    /// Such a node that this one has never met, or that remembers a start which this one does not list.
    var forgottenPeer: PublicKey?
    /// The peer whose record has revealed a loss only after this node had taken part in Raft again.
    var lateWitness: NodeID?
    /// Whether this node is such a witness for a peer, so that it may have the only copy of any of its entries.
    var hasWitnessedLoss: Bool = false
    /// The peers whose reports the guard has not seen.
    var newReports: [NodeID] = []
    /// The reports to send before any further message; the host drains it.
    package var outgoing: [(report: LogReport, to: NodeID)] = []

    init(_ history: IncarnationHistory) { self.history = history }

    /// Adds the node's incarnations to its hello, and what it remembers of the peer.
    package func complete(_ hello: inout LinkFrame.Hello, for peer: NodeID) {
        (hello.starts, hello.checksLog, hello.summary) = (history.starts, checksLog, summary)
        if checksLog { hello.record = history.last[peer] }
    }

    /// Records the hello of a peer whose link has opened.
    ///
    /// - Returns: Whether to save the history at once.
    package mutating func note(_ hello: LinkFrame.Hello, from id: NodeID) -> Bool {
        history.recoveredPeers.remove(id)
        let reporting = checksLog && hello.checksLog ? hello.starts : nil
        if checksLog {
            peers[id] = Peer(isOpen: true, starts: reporting, record: hello.record, summary: hello.summary)
            newSummaries.insert(id)
            hasNewHello = true
        }
        // The old record stays until the peer has acted on it.
        guard reporting == nil else {
            unreported.insert(id)
            return false
        }
        unreported.remove(id)
        guard let starts = hello.starts else { return false }
        return history.note(starts, nil, of: id)
    }

    package mutating func noteClosedLink(with id: NodeID) { peers[id]?.isOpen = false }

    /// Records a report on a peer's open link, and returns whether to save the history at once.
    package mutating func receive(_ report: LogReport, from id: NodeID) -> Bool {
        guard let peer = peers[id], peer.isOpen else { return false }
        unreported.remove(id)
        if report.wasRevealedLate { hasWitnessedLoss = true }
        peers[id]?.report = report
        peers[id]?.summary = report.summary
        newSummaries.insert(id)
        if !newReports.contains(id) { newReports.append(id) }
        guard let starts = peer.starts else { return false }
        return history.note(starts, report, of: id)
    }

    /// Records that a node was refused although it remembers this one.
    package mutating func noteRefused(_ key: PublicKey, _ hello: LinkFrame.Hello, as refusal: Refusal) {
        guard checksLog, let record = hello.record, refusal != .revoked else { return }
        formerPeer = key.id
        let hasToken = refusal == .expiredToken || refusal == .usedToken
        // Anybody can claim to remember this node, so that alone must not keep it from serving.
        if hasToken || history.doubt == .copied, history.last[key.id] == nil || !history.starts.includes(record) {
            forgottenPeer = key
        }
        guard refusedPeer?.hasToken != true else { return }
        refusedPeer = RefusedPeer(key: key, record: record, hasToken: hasToken)
    }

    /// Records that a peer has refused this node after its recovery, and returns whether to save the history at once.
    package mutating func noteRecovery(of id: NodeID) -> Bool {
        guard !history.recoveredPeers.contains(id) else { return false }
        history.recoveredPeers.insert(id)
        hasNewHello = true
        return true
    }

    /// Records a Raft message that an overlay has relayed from a peer without a connection.
    package mutating func noteRelayedMessage(from id: NodeID, _ summary: LogSummary?) {
        guard checksLog else { return }
        // The record of the peer may be of an earlier start.
        unreported.insert(id)
        guard let summary else { return }
        if let known = peers[id]?.summary, known.clusterID == summary.clusterID,
            known.commitIndex <= summary.commitIndex
        {
            peers[id]?.summary = summary
            return
        }
        // The peer is new, or has restarted with what may be another log.
        peers[id] = Peer(starts: nil, record: nil, summary: summary, isRelayed: true)
        newSummaries.insert(id)
        hasNewHello = true
    }

    /// Queues a report for the peers that have had none on their link, or for all peers.
    mutating func send(_ report: LogReport, toAll: Bool) {
        hasNewHello = false
        for (id, peer) in peers where toAll || !peer.isAnswered {
            peers[id]?.isAnswered = true
            guard peer.starts != nil, peer.isOpen else { continue }
            var report = report
            (report.summary, report.wasRevealedLate) = (summary, id == lateWitness)
            if let conflict = peer.conflict { report.summary?.samples.append(conflict) }
            outgoing.append((report, id))
        }
    }
}
