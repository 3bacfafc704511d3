import MeshCore

extension Mesh {
    /// Removes or revokes a node, and warns of what only that node may have had.
    package func exclude(
        _ node: NodeID, _ request: @escaping @Sendable (@escaping Reply<Bool>) -> Request
    ) async throws(MeshError) -> (isChanged: Bool, losses: Losses) {
        guard configuration.bft == nil else { throw .needsApproval }
        // Every node discards the records of a revoked one.
        let losses = try await losses(without: node)
        let isChanged = try await submit(request)
        guard node != id else { return (isChanged, losses) }
        let cause =
            "may have lost edits, which only the folder of the revoked node \(node) is known to have; "
            + "keep that folder; \(Mesh.Problem.offlineBackupAdvice)"
        for name in losses.lost + losses.incomplete {
            problems.raiseUntilAcknowledged(.editsLost, subject: "\(name)", "channel \(name) \(cause)")
        }
        if losses.unknownCount > 0 {
            problems.raiseUntilAcknowledged(
                .editsLost, subject: "closed channels of \(node)",
                "closed channels of which this node is not a member (\(losses.unknownCount)) \(cause)")
        }
        if losses.hasWithdrawnEdits {
            problems.raiseUntilAcknowledged(
                .editsLost, subject: "withdrawn edits of \(node)",
                "only the folder of the revoked node \(node) may have its withdrawn edits; no backup contains them")
        }
        if isChanged || losses.isMember, !losses.texts.isEmpty, !losses.hasChannelLoss {
            problems.raiseUntilAcknowledged(
                .dataLeftBehind, subject: "\(node)",
                "\(node) was removed although \(losses.texts.joined(separator: "; also, ")); keep its folder")
        }
        await shareWarnings()
        return (isChanged, losses)
    }

    /// Returns once the gossip state reflects the warnings that were raised or acknowledged; see ``SharedWarnings``.
    package func shareWarnings() async {
        // An inspection precedes the writes of its iteration.
        for _ in 0..<2 { try? await inspect { _ in } }
    }
}
