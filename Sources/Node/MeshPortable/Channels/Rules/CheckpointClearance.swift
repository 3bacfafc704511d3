package import MeshCore

/// Keeps a node from signing a checkpoint or a seal before it knows that its disk was not emptied or set back.
///
/// A checkpoint that lacks part of an earlier one splits the channel, and a seal would reuse the number of a lost
/// batch. The node's own files cannot reveal a rollback, so it starts again at each start and after each loss.
package struct CheckpointClearance: Sendable {
    /// The rounds in which the checkpoint of a node without a link arrives: one for each of two hops, and a spare one.
    private static var relayRounds: Int64 { 3 }

    private var startTime: Instant?
    /// The peers that had no batch and no checkpoint that this node lacks.
    private var compared: SortedSet<NodeID> = []
    /// Since when no node has been awaited or absent.
    private var allPresentSince: Instant?
    private var hasFoundLoss: Bool = false
    /// Whether a member with data or a majority of the cluster has had its say, after which seals are allowed.
    package private(set) var hasWitness: Bool = false
    /// The linked peers that may have more than this node.
    package private(set) var awaited: [NodeID] = []
    /// The nodes out of reach that may have more than this node.
    package private(set) var absent: [NodeID] = []
    /// Whether the node may make checkpoints of its own accord.
    package private(set) var isComplete: Bool = false

    package init() {}

    /// Whether an operator may ask for a checkpoint, which overrides the absent nodes unless a loss is certain.
    package var allowsRequest: Bool { isComplete || hasWitness && awaited.isEmpty && !hasFoundLoss }

    /// Takes the answers of the linked peers into account; a silent or lying member counts until it times out.
    package mutating func review(_ situation: ChannelSituation, _ answers: ChannelComparison.Answers, at now: Instant) {
        let (machine, links) = (situation.machine, situation.links)
        hasFoundLoss = links.hasFoundLoss
        #if MUTANTS
        if RuntimeMutant.checkpointBeforeComparison.isEnabled { (hasWitness, isComplete) = (true, true) }
        #endif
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
        // Every node counts, because the record that it has joined may be among the lost data.
        let uncompared = others.filter { node in
            #if MUTANTS
            if RuntimeMutant.checkpointWithoutNewMembers.isEnabled, situation.isStored(by: node) != true {
                return false
            }
            #endif
            return !compared.contains(node)
        }
        // A member that is online without a link syncs with the linked ones.
        absent = uncompared.filter { node in
            let isRunning = heard.contains(node) || links.contacted.contains(node)
            return !online.contains(node) && (!isRunning || situation.isStored(by: node) == true)
        }
        allPresentSince = awaited.isEmpty && absent.isEmpty ? allPresentSince ?? now : nil
        let relayTime: Interval = uncompared.isEmpty ? .zero : machine.settings.interval * Self.relayRounds
        let start = startTime ?? now
        startTime = start
        // After a loss, an absent node may well have the later checkpoint.
        let hasTimedOut = !hasFoundLoss && now - start >= machine.settings.memberTimeout
        let hasHeardAll = allPresentSince.map { now - $0 >= relayTime } ?? false
        if hasWitness, hasHeardAll || hasTimedOut { isComplete = true }
    }
}
