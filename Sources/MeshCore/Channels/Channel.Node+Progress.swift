/// What a driver needs to know to compare replicas, and to notice that its storage has lost batches.
extension Channel.Node {
    /// The hash of this node's latest applied batch.
    package var latestOwnHash: Channel.BatchHash? {
        replica.graph.latest(of: id).map { replica.graph.vertices[$0].hash }
    }

    /// The last applied operation of each author, sorted by author.
    package var latestOperations: [Channel.OperationReference] { replica.graph.versionVector }

    /// The number of this node's operations that at least one other member has acknowledged.
    ///
    /// - Complexity: O(members × unacknowledged batches).
    package var acknowledgedOperationCount: Int {
        let tracked = acknowledgementTracker.members
        var index = replica.graph.latest(of: id) ?? -1
        while index >= 0 {
            let vertex = replica.graph.vertices[index]
            if vertex.author == id,
                zip(tracked.keys, tracked.values).contains(where: { $0 != id && $1.frontier.contains(vertex) })
            {
                return Int(clamping: vertex.last)
            }
            index -= 1
        }
        return 0
    }

    /// The hash that a peer with the same items sends in ``Channel/Message/digest(hash:ask:)``.
    package var itemHash: UInt64 { reconciler.replica.hash }

    /// A message that makes a peer reconcile with this node at once, in both directions, without a session.
    package var reconciliationRequest: Channel.Message {
        .summary([Reconciliation.RangeSummary(.all, .fingerprint(reconciler.replica.store.fingerprint(.all)))])
    }
}
