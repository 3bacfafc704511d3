import MeshCore
import MeshCryptography
import MeshServices

/// Expires values, and finds out whether all members can read those that expire or have metadata.
extension Vault.Node {
    /// The most values that one sync interval expires, which bounds the step.
    private static var expiryLimit: Int { 1_024 }

    mutating func expireValues(_ outbox: inout Effects) {
        guard !doubts.date else { return }
        for _ in 0..<Self.expiryLimit {
            guard let due = expiring.first(where: { _ in true })?.key, due.rank <= now.nanoseconds,
                var entry = entries[due.hash]
            else { return }
            #if MUTANTS
            if Mutant.vaultExpiryLeavesNoTombstone.isEnabled {
                setEntry(nil, for: due.hash)
                return outbox.persist(.drop(due.hash))
            }
            #endif
            entry.object = Vault.Object(entry.object.record.current(at: now), chunks: [])
            setEntry(entry, for: due.hash)
            outbox.persist(.record(entry.object.record))
        }
    }

    /// The members that may be of an older build.
    var doubtfulMembers: [NodeID] { members.map { $0.node }.filter { $0 != identity.node && !upgraded.contains($0) } }

    func sendToMembers(_ message: Message, _ outbox: inout Effects) {
        for member in members where member != identity { outbox.send(message, to: member.node) }
    }

    /// Lets a request wait until every member is known to run a build that has its feature.
    mutating func awaitUpgrade(_ job: inout Job, _ outbox: inout Effects) throws(Interruption) {
        let isFirst: Bool = job.round.targets.isEmpty
        if isFirst { handleUpgraded(job.request.upgradedPeers, from: identity.node, &outbox) }
        job.round.targets = doubtfulMembers
        guard !job.round.targets.isEmpty || members.isEmpty else { return }
        if isFirst { sendToMembers(.hello, &outbox) }
        throw .waiting
    }

    /// Nothing is stored while an older member is left, so that every node can still return to that build.
    mutating func handleUpgraded(_ nodes: [NodeID], from peer: NodeID, _ outbox: inout Effects) {
        let added: [NodeID] = doubtfulMembers.filter { $0 == peer || nodes.contains($0) }
        upgraded += added
        guard !added.isEmpty, doubtfulMembers.isEmpty else { return }
        upgraded.removeAll { [members] node in !members.contains { $0.node == node } }
        outbox.persist(.upgraded(upgraded))
        guard jobs.values.contains(where: { $0.request.needsUpgrade }) else { return }
        // They will then know it also while one of them is down.
        sendToMembers(.upgraded(upgraded), &outbox)
        outbox.setTimer(.queue, at: now)
    }
}
