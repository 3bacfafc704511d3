import MeshCore
import MeshOverlay
import Simulator

/// Checks that relay sessions deliver their frames unaltered and once, and in order unless they report otherwise.
///
/// A frame that overtakes another needs an interruption at either end after the other was sent, because the layers
/// above reconcile their data only then.
struct SessionChecker {
    /// The frames from one node to another.
    private struct Stream {
        var frames: [(content: Bytes, time: Int, isDelivered: Bool)] = []
        /// The index after the last frame that has arrived.
        var end: Int = 0
        var lastInterruption: Int = 0
    }

    /// A frame that has overtaken another without an interruption so far.
    private struct Gap {
        let sender: NodeID
        /// The receiver's last round in which to report it.
        let deadline: Int64
        let evidence: Evidence
    }

    /// The streams by sender and receiver.
    private var streams: SortedMap<NodeID, SortedMap<NodeID, Stream>> = SortedMap()
    private var gaps: SortedMap<NodeID, [Gap]> = SortedMap()
    /// The number of frames that were sent, which orders them and the interruptions.
    private var time: Int = 0
    private(set) var hasDelivery: Bool = false

    mutating func noteSent(_ frame: Bytes, from sender: NodeID, to receiver: NodeID) {
        time += 1
        streams[sender, default: SortedMap()][receiver, default: Stream()].frames.append((frame, time, false))
    }

    mutating func noteInterruption(at node: NodeID, with peer: NodeID) {
        for (sender, receiver) in [(node, peer), (peer, node)] {
            streams[sender, default: SortedMap()][receiver, default: Stream()].lastInterruption = time
            gaps[receiver]?.removeAll { $0.sender == sender }
        }
    }

    /// Forgets the gaps of a node that starts, because it then reconciles with every peer.
    mutating func noteStart(of node: NodeID) { gaps[node] = nil }

    mutating func checkDelivery(of frame: Bytes, from sender: NodeID, round: Int64, _ context: EventContext)
        -> Violation?
    {
        hasDelivery = true
        let (node, evidence) = (context.node, context.evidence("takes a relayed frame of \(sender)"))
        guard var stream = streams[sender]?[node], let index = stream.frames.lastIndex(where: { $0.content == frame })
        else {
            return Violation(OverlayChecker.session, "\(node) took what \(sender) never sent", evidence: [evidence])
        }
        streams[sender]?[node] = nil
        defer { streams[sender]?[node] = stream }
        guard !exchange(&stream.frames[index].isDelivered, with: true) else {
            return Violation(OverlayChecker.session, "\(node) took a frame of \(sender) twice", evidence: [evidence])
        }
        if index > stream.end, stream.lastInterruption < stream.frames[index - 1].time {
            let gap = Gap(sender: sender, deadline: round + Overlay.gapReportRounds, evidence: evidence)
            gaps[node, default: []].append(gap)
        }
        stream.end = max(stream.end, index + 1)
        return nil
    }

    func hasGap(at node: NodeID) -> Bool { gaps[node]?.isEmpty == false }

    /// Reports a gap that a node should have reported by this round.
    func overdueGap(at node: NodeID, round: Int64) -> Violation? {
        guard let gap = gaps[node]?.first, round > gap.deadline else { return nil }
        let text = "\(node) skipped a frame of \(gap.sender), and neither was told"
        return Violation(OverlayChecker.session, text, evidence: [gap.evidence])
    }
}
