import MeshCore

extension Mesh {
    var queries: QueryExchange { channels.backups }

    /// Answers the question of a peer, or of this node, from the answers of its kinds of data.
    func answer(_ query: PeerQuery, of asker: NodeID, _ emit: QueryExchange.ItemSink) async throws {
        channels.noteContact(with: asker)
        switch query {
        case .survey, .services, .divergence, .channel, .listing, .copies, .writes, .withdrawnEdits:
            if case .survey = query, problems.current.contains(where: { SharedWarnings.Kind($0.kind) != nil }) {
                try await emit(SurveyItem.unacknowledgedLoss.bytes)
            }
            // A service answers only its members.
            if case .listing = query { _ = try await view }
            for kind in DataKind.allCases { try await data(of: kind).answer(query, of: asker, emit) }
        case .confirm(let kind, let holdings):
            try await emit(confirm(holdings, of: kind, to: asker) { try await $0.confirm(holdings, of: asker) })
        case .send(let kind, let holdings):
            let item: Bytes = try await confirm(holdings, of: kind, to: asker) { data in
                let flags: [Bool] = try await data.confirm(holdings, of: asker)
                await data.send(zip(holdings, flags).filter(\.1).map(\.0), to: asker)
                return flags
            }
            try await emit(item)
        case .confirmAnnounced(let kind, let holdings, by: let node):
            try await emit(
                confirm(holdings, of: kind, to: asker) { try await $0.confirm(holdings, announcedBy: node, to: asker) })
        case .offers:
            let view: ClusterView = try await view
            guard view.members.contains(asker) else { return }
            var offer = Offer(run: copies.run)
            for kind in DataKind.allCases {
                // A kind that has failed is a problem of its own, and must not hide the others.
                do { offer.add(try await data(of: kind).holdings(), of: kind, for: asker, in: view) } catch {
                    // A node that is stopping would offer nothing at all.
                    guard error != .notRunning, error != .cancelled else { throw error }
                    offer.isPartial = true
                }
            }
            for item in offer.items { try await emit(item) }
        case .losses(without: let node):
            guard try await isMember(asker) else { return }
            let audit: Audit = try await run(Audit(of: node, in: try await view, at: SystemClock.now.elapsed))
            try await emit(audit.result.losses(for: asker).item)
        }
    }

    /// Returns those of some peers whose answers to a part of a survey have an item, or only the first one.
    package func peers(
        among peers: [NodeID], answering query: PeerQuery, with item: SurveyItem, wantsAll: Bool
    ) async -> [NodeID] {
        await queries.answers(of: peers, query) { !wantsAll && $0.contains(item.bytes) }
            .filter { $0.value.contains(item.bytes) }.keys.sorted()
    }

    /// Only a member of the cluster learns anything about copies.
    private func isMember(_ asker: NodeID) async throws(MeshError) -> Bool {
        if asker == id { return true }
        return try await view.members.contains(asker)
    }

    private func confirm(
        _ holdings: [Holding], of kind: DataKind, to asker: NodeID, _ check: (any ReplicatedData) async throws -> [Bool]
    ) async throws -> Bytes {
        let (data, problemCount) = (data(of: kind), problems.counts.values.reduce(0, &+))
        let flags: [Bool] = try await isMember(asker) ? check(data) : holdings.map { _ in false }
        // A departure that begins after this check hands over everything that was confirmed before it.
        let isTransient: Bool = mailbox.isDeparting || configuration.folder == nil || !data.isEnabled
        return Confirmation(
            run: copies.run, problemCount: problemCount, isTransient: isTransient, isRefilling: !copies.isReady,
            flags: flags
        ).item
    }
}
