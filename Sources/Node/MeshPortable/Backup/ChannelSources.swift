package import MeshCore

/// The replicas of one channel, and the order in which a backup tries them.
package struct ChannelSources: Sendable {
    /// A request for the channel, which the first of the nodes that has all the batches answers.
    package struct Attempt: Equatable, Sendable {
        package let heads: [Channel.BatchReference]
        package let nodes: [NodeID]
    }

    package let name: Bytes
    /// The readable replicas, the largest first.
    private var replicas: [(node: NodeID, heads: [Channel.BatchReference], operationCount: Int)] = []
    /// A gap for each node that cannot read its replica.
    package private(set) var gaps: [String] = []

    /// The number of nodes that have a replica, readable or not.
    package var copyCount: Int { replicas.count + gaps.count }

    init(_ name: Bytes) { self.name = name }

    mutating func add(_ node: NodeID, _ heads: [Channel.BatchReference]?, operationCount: Int) {
        guard let heads else {
            return gaps.append(
                "\(node.description) cannot read channel \(name.description): edits that only it has are missing")
        }
        let index = replicas.firstIndex { $0.operationCount < operationCount } ?? replicas.count
        replicas.insert((node, heads, operationCount), at: index)
    }

    /// Returns the attempt that yields everybody's edits, and tries the backup's own node first.
    package func completeAttempt(by own: NodeID) -> Attempt {
        var heads: [Channel.BatchReference] = []
        for replica in replicas { heads += replica.heads.filter { !heads.contains($0) } }
        let nodes = replicas.map { $0.node }
        return Attempt(heads: heads, nodes: nodes.filter { $0 == own } + nodes.filter { $0 != own })
    }

    /// Returns the attempts for a channel of which no replica has everybody's edits.
    ///
    /// The edits of the backup's own node come first, so that a backup through each side of a split saves that side.
    package func partialAttempts(by own: NodeID) -> [Attempt] {
        let nodes = replicas.map { $0.node }
        return (replicas.filter { $0.node == own }.map { $0.heads } + [[]]).map { Attempt(heads: $0, nodes: nodes) }
    }

    /// Returns the gap after the partial attempts, given the node that has answered one.
    package func gap(takenFrom source: NodeID?) -> String {
        guard let source else {
            return "no node could provide a stored copy of channel \(name.description): it is missing"
        }
        return "channel \(name.description) is paused or has not converged: edits that \(source.description) lacks "
            + "are missing"
    }
}
