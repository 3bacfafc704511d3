public import MeshCore
import MeshServices

extension Mesh {
    /// How long a report on the node waits for a refill, and again for an audit.
    ///
    /// Together they stay below the second after which `mesh status` calls a node silent.
    private static let reportTimeout: Interval = .milliseconds(300)

    func data(of kind: DataKind) -> any ReplicatedData { kind.implementation.init(self) }

    /// Inspects the node.
    ///
    /// If it has only just joined its cluster or been frozen, it first gets a moment to find that it lacks nothing.
    package func inspectWhenRefilled<Value: Sendable>(
        _ body: @escaping @Sendable (NodeInspection) -> Value
    ) async throws(MeshError) -> Value {
        let value: Value? = try await inspect { inspection in
            !inspection.isCaughtUp && inspection.isInCluster && !inspection.hasError ? nil : body(inspection)
        }
        if let value { return value }
        copies.noteChange()
        try await copies.wait(atMost: Self.reportTimeout) { $0.passesProbe }
        return try await inspect(body)
    }

    /// Lets a node that waits for some members become ready without the data that only they hold.
    ///
    /// If such a member returns, it still sends what this node lacks.
    ///
    /// - Throws: ``MeshError/configuration(_:)`` if one is no other member of the cluster.
    public func stopWaiting(for members: [NodeID]) async throws(MeshError) {
        let known: [NodeID] = try await view.members + (copies.refill?.sources ?? [])
        if let stranger = members.first(where: { !known.contains($0) }) {
            throw .configuration("\(stranger) is no other member of this node's cluster")
        }
        copies.excuse(members)
        post(.voteWithout(members))
    }

    /// Waits until the node has what its peers hold for it now, and has counted and begun to repair its own copies.
    ///
    /// - Returns: Why it may lack something, and the members that it has done without.
    package func syncCopies(with peer: NodeID?, without excused: [NodeID], fetchesChannels: Bool)
        async throws(MeshError) -> (
            problems: [String], unheard: [NodeID]
        )
    {
        // A peer that has just gone down costs the timeout of one question.
        let timeout: Interval = max(configuration.operationTimeout, PeerQuery.offers.timeout * 2)
        try await copies.wait(atMost: timeout) { $0.refilling == nil }
        if copies.refilling != nil, let refill = copies.refill { return ([refill.explanation], []) }
        if try await areReplicasMoving(after: timeout) {
            return (["replicas are still moving to their regions; raise the setting \"patience\""], [])
        }
        var catchUp: CatchUp = CatchUp(
            with: peer, without: excused, fetchesChannels: fetchesChannels, within: timeout, at: SystemClock.now.elapsed
        )
        if asksAfresh {
            catchUp = try await run(catchUp)
            guard catchUp.hasSucceeded else { return ([catchUp.refill.explanation], []) }
        }
        guard try await copies.audit(isThorough: true, timeout: timeout + PeerQuery.offers.timeout) != nil else {
            return (["this node is still counting its copies; raise the setting \"patience\""], catchUp.unheard)
        }
        #if MUTANTS
        if RuntimeMutant.syncIgnoresDoubt.isEnabled { return ([], catchUp.unheard) }
        #endif
        try await copies.wait(atMost: configuration.operationTimeout) { $0.doubtful.isEmpty }
        return (copies.doubtful.map { "some data (\($0.name)) has no known copy, and may be lost" }, catchUp.unheard)
    }

    /// Waits for the moves to regions; those that have stalled, as while a member is down, have a warning instead.
    private func areReplicasMoving(after timeout: Interval) async throws(MeshError) -> Bool {
        guard let service = services.existingService(.regions) else { return false }
        do throws(MeshError) {
            try await service.wait(timeout: timeout, isLimited: false) { !$0.isMoving }
            return false
        } catch {
            guard error == .outcomeUnknown else { throw error }
            return true
        }
    }

    /// A node without a disk or a key holds no copies.
    private var asksAfresh: Bool {
        #if MUTANTS
        if RuntimeMutant.syncUsesOldRefill.isEnabled { return false }
        #endif
        return copies.refill != nil
    }

    /// Whether the node can be taken out without a loss, as `GET /status` reports it.
    ///
    /// - Parameter recounts: Whether to wait for an audit that covers the latest writes.
    package func copiesJSON(recounts: Bool) async throws(MeshError) -> JSON {
        let refilling: [DataKind]? = copies.refilling
        let timeout: Interval = recounts ? configuration.operationTimeout : Self.reportTimeout
        let audit: Audit.Result? = try await copies.audit(isThorough: recounts, timeout: timeout)
        let verdict: Dispensability = Dispensability(
            audit: audit, isRefilling: refilling != nil, isByzantine: configuration.bft != nil,
            admins: queries.transport?.admins.map(\.id) ?? [])
        let held: [(String, JSON)] = (audit?.counts ?? []).map { ($0.kind.name, .count($0.heldCount)) }
        return [
            "safeToRemove": .flag(verdict.canLoseNode), "safeToWipe": .flag(verdict.canLoseDisk),
            "reasons": .texts(verdict.obstacles.map { "\($0.cause); \($0.remedy)" }),
            "refilling": .texts((refilling ?? []).map(\.name)), "held": .object(held), "counted": .flag(audit != nil),
        ]
    }

    /// Finds out what would be lost if a node were removed now.
    package func losses(without node: NodeID) async throws(MeshError) -> Losses {
        let summary: Audit.Summary = try await lastAudit(of: node) ?? Audit.Summary()
        return try await run(Losses(without: node, in: try await view, summary: summary, at: SystemClock.now.elapsed))
    }
}

extension Losses {
    /// Each loss as a sentence; empty if none is known.
    package var warnings: [String] {
        var all: [String] = texts.map { "\(node): \($0)" }
        all += (lost + incomplete).map { "only \(node) is known to have all of \(ChannelData.label(of: $0))" }
        if unknownCount > 0, reported == nil {
            all.append("only \(node) is known to have \(unknownCount) of its closed channels")
        }
        if hasWithdrawnEdits { all.append("\(node) may have the only copy of its withdrawn edits") }
        return all
    }
}
