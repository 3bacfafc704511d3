import MeshCore

/// The records and reports that a node exchanges with its peers; its transport and its ``AmnesiaGuard`` share it.
final class LogExchange {
    /// The state of the exchange on a peer's latest link.
    struct Peer {
        weak var link: Link?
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
        var currentReport: LogReport? { link?.phase == .open ? report : nil }
    }

    /// A node that is not trusted, but remembers this one.
    struct RefusedPeer {
        let key: PublicKey
        let record: PeerRecord
        /// Whether it has shown a token that this node once issued.
        let hasToken: Bool
    }

    var peers: [NodeID: Peer] = [:]
    /// The summary of this node's log for its hello frames, which is up to a second old.
    var summary: LogSummary?
    /// The peers whose summaries the guard has not seen.
    var newSummaries: Set<NodeID> = []
    /// The peers whose first report on their link is outstanding.
    ///
    /// Their messages raise no mark: the record may be of an earlier start, whose end they would seem to have lost.
    var unreported: Set<NodeID> = []
    /// The latest refused peer that the guard has not seen.
    var refusedPeer: RefusedPeer?
    /// Whether a hello has arrived that the guard has not answered.
    var hasNewHello: Bool = false
    /// A node that is not trusted but remembers this one, as the members do whose keys were lost with the log.
    var formerPeer: NodeID?
    /// Such a node that this one has never met, or that remembers a start which this one does not list.
    var forgottenPeer: PublicKey?
    /// The peers whose reports the guard has not seen.
    var newReports: [NodeID] = []
    /// The links with reports that the transport has not flushed.
    var unflushed: [Link] = []

    /// Records a Raft message that an overlay has relayed from a peer without a connection.
    func noteRelayedMessage(from id: NodeID, _ summary: LogSummary?) {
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
    func send(_ report: LogReport, toAll: Bool) {
        hasNewHello = false
        for (id, peer) in peers where toAll || !peer.isAnswered {
            peers[id]?.isAnswered = true
            guard peer.starts != nil, let link = peer.link, link.phase == .open else { continue }
            var report = report
            report.summary = summary
            if let conflict = peer.conflict { report.summary?.samples.append(conflict) }
            LinkFrame.append(.logReport, to: &link.outgoing) { report.encode(into: &$0) }
            unflushed.append(link)
        }
    }
}
