import MeshBFT
import MeshCore

/// Raises a problem if a node's commands are not decided, which links to a quorum alone do not show.
///
/// A voter submits a command whenever it starts, so this needs no client.
struct BFTProgressMonitor: Sendable {
    /// The last executed block, and since when a command has waited for the next.
    private var wait: (tip: BFT.BlockID, since: Instant)?
    private var isStalled: Bool = false

    mutating func observe(_ node: BFT.Node, _ problems: ProblemRegistry) {
        let now = SystemClock.now.elapsed
        let isWaiting = node.hasWork || node.ownIndex != nil && node.ledger.tip.view < node.finalized.view
        if !isWaiting || wait?.tip != node.ledger.tip { wait = isWaiting ? (node.ledger.tip, now) : nil }
        let limit = max(node.settings.viewTimeout * 8, .seconds(4))
        let isStalled = wait.map { now - $0.since >= limit } ?? false
        guard exchange(&self.isStalled, with: isStalled) != isStalled else { return }
        guard isStalled else { return problems.clear(.consensusStalled) }
        problems.raise(
            .consensusStalled,
            "this node has executed no block for \(limit), although commands wait; check that a quorum is running, "
                + "that all nodes have the same setting \"voters\", and that \"view-timeout\" exceeds the latency")
    }
}

extension Mesh.Problem.Kind {
    /// Commands wait, but Byzantine consensus decides nothing on this node.
    public static let consensusStalled: Self = Self("consensus-stalled")
}
