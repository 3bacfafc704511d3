package import MeshCore

/// What the nodes have told a backup about their data, from which it follows what the backup lacks.
///
/// Gossip writes and channel edits are acknowledged by a single node, so a backup is complete only if every node has
/// answered, and the backup has all that they have named.
package struct BackupSurvey: Sendable {
    /// A node's answer; `nil` items mean that there was none.
    package typealias Answer = (node: NodeID, items: [SurveyItem]?)

    /// The nodes that have answered, in ascending order.
    private let answers: [(node: NodeID, items: [SurveyItem])]
    private let asked: [NodeID]
    /// Whether each node vouches that it has lost nothing.
    private var rollCall: RollCall = RollCall()

    package init(_ all: [Answer]) {
        let sorted = all.sorted { $0.node < $1.node }
        answers = sorted.compactMap { answer in answer.items.map { (answer.node, $0) } }
        asked = sorted.map { $0.node }
        let warning: [NodeID] = nodes { if case .unacknowledgedLoss = $0 { true } else { false } }
        for node in nodes { rollCall.record(!warning.contains(node), from: node) }
    }

    /// Returns every member, and every other node that shares data with one, in ascending order.
    ///
    /// - Parameter hasLog: Whether the cluster runs Raft or Byzantine consensus.
    package static func nodesToAsk(
        by node: MeshNode, hasLog: Bool, linked: [NodeID], trusted: [NodeID], revoked: [NodeID]
    ) -> [NodeID] {
        var nodes = linked + (node.raft?.configuration.members.map { $0.id } ?? []) + [node.id]
        // A trusted node acknowledges gossip writes and channel edits even before it is admitted to the group.
        // It counts even if the failure detector has forgotten it.
        nodes += trusted.filter { !revoked.contains($0) && (hasLog || node.swim?.status(of: $0) != .left) }
        // Without a replicated log, nothing distinguishes a member that is down from one that is gone.
        node.swim?.forEachMember { id, status, _ in
            // The failure detector takes a while to notice that a revoked node is gone.
            if status.isLive || !hasLog && status != .left, !revoked.contains(id) { nodes.append(id) }
        }
        nodes.sort()
        return nodes.indices.filter { $0 == 0 || nodes[$0] != nodes[$0 - 1] }.map { nodes[$0] }
    }

    /// The nodes that have answered.
    package var nodes: [NodeID] { answers.map { $0.node } }

    /// The nodes whose history Byzantine consensus has contradicted.
    package var divergedNodes: [NodeID] { nodes { if case .divergence = $0 { true } else { false } } }

    /// The nodes with closed channels that the backup may not read.
    package var withholdingNodes: [NodeID] { nodes { if case .withheld = $0 { true } else { false } } }

    /// The channels in which nodes have withdrawn edits; `nil` for one that the backup may not read.
    package var withdrawnEdits: [(node: NodeID, channel: Bytes?)] {
        var edits: [(node: NodeID, channel: Bytes?)] = []
        for answer in answers {
            for case .withdrawnEdits(let name) in answer.items { edits.append((answer.node, name)) }
        }
        return edits
    }

    /// Returns the nodes that have used the DHT or the vault.
    package func users(of kind: DataKind) -> [NodeID] {
        nodes { if case .service(let used) = $0 { used == kind } else { false } }
    }

    private func nodes(with isWanted: (SurveyItem) -> Bool) -> [NodeID] {
        answers.filter { $0.items.contains(where: isWanted) }.map { $0.node }
    }

    /// Returns the gaps of the nodes that are silent, warn of lost data, or cannot read a closed channel.
    ///
    /// - Parameters:
    ///   - removal: The command that removes a node.
    ///   - isWarnedOf: Whether the others keep a warning for a node; one that has lost its folder has none itself.
    package func gaps(removal: String, isWarnedOf: (NodeID) -> Bool) -> [String] {
        let silences = rollCall.silent(among: asked).map { node in
            "\(node.description) did not answer (it is down, unreachable or too old): the writes that only it has "
                + "are missing; if it is gone for good, run \"\(removal)\""
        }
        let losses = asked.filter { rollCall.verdict(of: [$0]) == .no || isWarnedOf($0) }.map { node in
            "\(node.description) warns that data may have been lost: keep the previous backup, "
                + "and see \"mesh status\" on that node"
        }
        let damaged = nodes { if case .withheldDamage = $0 { true } else { false } }
        return silences + losses
            + damaged.map { "\($0.description) cannot read a closed channel: edits that only it has are missing" }
    }

    /// Returns a gap for each node with gossip writes that a state lacks.
    package func gaps(in gossip: Gossip.Node) -> [String] {
        answers.compactMap { answer in
            let count = answer.items.count { item in
                guard case .write(let key, let version, let isDeletion) = item else { return false }
                // This node may have compacted a deletion that the other still keeps.
                return gossip.version(of: key).map { $0 < version } ?? !isDeletion
            }
            return count == 0 ? nil : "gossip writes of \(answer.node.description) did not arrive in time: \(count)"
        }
    }

    /// Returns the replicas of each channel, in the order of the names.
    ///
    /// - Parameter readers: The members of a closed channel as the backup's node knows them; otherwise none.
    package func channels(readers: (Bytes) -> [NodeID]) -> [ChannelSources] {
        var channels: SortedMap<Bytes, ChannelSources> = SortedMap()
        for answer in answers {
            for case .channel(let name, let heads, let operationCount) in answer.items {
                // A node may not know yet that it was removed, and must not be told the heads of the members.
                let known = readers(name)
                guard known.isEmpty || known.contains(answer.node) else { continue }
                channels[name, default: ChannelSources(name)].add(answer.node, heads, operationCount: operationCount)
            }
        }
        return channels.values
    }
}
