package import MeshCore

/// Keeps a node from signing a checkpoint or a seal before it knows that its disk was not emptied or set back.
///
/// A checkpoint that lacks part of an earlier one splits the channel, and a seal would reuse the number of a lost
/// batch. The node's own files cannot reveal a rollback, so it starts again at each start and after each recovery.
package struct CheckpointClearance: Sendable {
    private var startTime: Instant?
    /// The peers that had no batch and no checkpoint that this node lacks.
    private var compared: SortedSet<NodeID> = []
    /// Whether a member with data or a majority of the cluster has had its say, after which seals are allowed.
    package private(set) var hasWitness: Bool = false
    /// The linked peers that may have more than this node.
    package private(set) var awaited: [NodeID] = []
    /// The members out of reach that may have more than this node.
    package private(set) var absent: [NodeID] = []
    /// Whether the node may make checkpoints of its own accord.
    package private(set) var isComplete: Bool = false

    package init() {}

    /// Whether an operator may ask for a checkpoint, who thereby answers for the members that are out of reach.
    package var allowsRequest: Bool { isComplete || hasWitness && awaited.isEmpty }

    /// Takes the answers of the linked peers into account; a silent or lying member counts until it times out.
    package mutating func review(_ situation: ChannelSituation, _ answers: ChannelComparison.Answers, at now: Instant) {
        #if MUTANTS
        if RuntimeMutant.checkpointBeforeComparison.isEnabled { (hasWitness, isComplete) = (true, true) }
        #endif
        let (machine, links) = (situation.machine, situation.links)
        guard !links.cluster.isEmpty else { return }
        for (peer, known) in answers
        where known.answer == .absent || known.isFetched && known.checkpoint <= machine.checkpointNumber {
            compared.insert(peer)
            if known.heads?.isEmpty == false { hasWitness = true }
        }
        let others = links.cluster.filter { $0 != machine.id }
        let (heard, online) = (links.heard(at: now), machine.onlineMembers.map { $0.node })
        let heardCount = others.filter { heard.contains($0) || compared.contains($0) }.count
        if 2 * (heardCount + 1) > others.count + 1 { hasWitness = true }
        // A peer that is slow to answer must not pass for a release that knows neither probes nor records.
        awaited = situation.askedPeers.filter {
            !compared.contains($0) && (links.answersProbes[$0] != false || situation.isStored(by: $0) == true)
        }
        // A member that is online without a link syncs with the linked ones.
        absent = others.filter { !compared.contains($0) && situation.isStored(by: $0) == true && !online.contains($0) }
        let start = startTime ?? now
        startTime = start
        let hasTimedOut = now - start >= machine.settings.memberTimeout
        if hasWitness, awaited.isEmpty && absent.isEmpty || hasTimedOut { isComplete = true }
    }
}
