import MeshCore

extension Mesh {
    /// How long a report on the node waits for a refill, and again for an audit.
    ///
    /// Together they stay below the second after which `mesh status` calls a node silent.
    private static let reportTimeout: Interval = .milliseconds(300)

    func data(of kind: DataKind) -> any ReplicatedData { kind.implementation.init(self) }

    /// Inspects the node.
    ///
    /// If it has only just joined its cluster, it first gets a moment to find that it lacks nothing.
    func inspectWhenRefilled<Value: Sendable>(
        _ body: @escaping @Sendable (NodeInspection) -> Value
    ) async throws(MeshError) -> Value {
        let value: Value? = try await inspect { inspection in
            !inspection.isRefilled && inspection.isInCluster && !inspection.hasError ? nil : body(inspection)
        }
        if let value { return value }
        copies.noteChange()
        try await copies.wait(atMost: Self.reportTimeout) { $0.isReady }
        return try await inspect(body)
    }

    /// Waits until the node has what its peers held for it, and has counted and begun to repair its own copies.
    ///
    /// - Returns: What the node still lacks after the operation timeout.
    func syncCopies() async throws(MeshError) -> [String] {
        try await copies.wait(atMost: configuration.operationTimeout) { $0.refilling == nil }
        if let kinds = copies.refilling {
            let names: String = kinds.isEmpty ? "" : " (\(kinds.map(\.name).joined(separator: ", ")))"
            return ["the node is still fetching data\(names) that its peers hold for it"]
        }
        _ = try await copies.audit(isThorough: true, timeout: configuration.operationTimeout)
        #if MUTANTS
        if RuntimeMutant.syncIgnoresDoubt.isEnabled { return [] }
        #endif
        try await copies.wait(atMost: configuration.operationTimeout) { $0.doubtful.isEmpty }
        return copies.doubtful.map { "some data (\($0.name)) has no known copy, and may be lost" }
    }

    /// Whether the node can be taken out without a loss, as `GET /status` reports it.
    ///
    /// - Parameter recounts: Whether to wait for an audit that covers the latest writes.
    func copiesJSON(recounts: Bool) async throws(MeshError) -> JSON {
        let refilling: [DataKind]? = copies.refilling
        let timeout: Interval = recounts ? configuration.operationTimeout : Self.reportTimeout
        let audit: Audit.Result? = try await copies.audit(isThorough: recounts, timeout: timeout)
        var obstacles: [Obstacle] = audit?.obstacles ?? [Obstacle(cause: "it is counting copies", remedy: "ask again")]
        if audit?.view.isInCluster == false {
            obstacles.append(Obstacle(cause: "it is cut off from its cluster", remedy: "see its problems"))
        } else if refilling != nil {
            obstacles.append(Obstacle(cause: "it is refilling", remedy: "wait for it"))
        }
        let held: [(String, JSON)] = (audit?.counts ?? []).map { ($0.kind.name, .count($0.heldCount)) }
        return [
            "safeToRemove": .flag(obstacles.isEmpty), "safeToWipe": .flag(obstacles.allSatisfy(\.needsOnlyKey)),
            "reasons": .texts(obstacles.map { "\($0.cause); \($0.remedy)" }),
            "refilling": .texts((refilling ?? []).map(\.name)), "held": .object(held), "counted": .flag(audit != nil),
        ]
    }

    /// Finds out what would be lost if a node were removed now.
    func losses(without node: NodeID) async throws(MeshError) -> Losses {
        let summary: Audit.Summary = try await lastAudit(of: node) ?? Audit.Summary()
        return try await run(Losses(without: node, in: try await view, summary: summary, at: SystemClock.now.elapsed))
    }
}

extension Losses {
    /// Each loss as a sentence; empty if none is known.
    var warnings: [String] {
        var all: [String] = texts.map { "\(node): \($0)" }
        all += (lost + incomplete).map { "only \(node) is known to have all of \(ChannelData.label(of: $0))" }
        if unknownCount > 0, reported == nil {
            all.append("only \(node) is known to have \(unknownCount) of its closed channels")
        }
        if hasWithdrawnEdits { all.append("\(node) may have the only copy of its withdrawn edits") }
        return all
    }
}
