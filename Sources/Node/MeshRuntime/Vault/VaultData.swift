import MeshCore
import MeshCryptography
import MeshPortable
import MeshVault

/// The vault's answers about its copies, which ``Vault/Node`` decides.
struct VaultData: ReplicatedData {
    /// The most objects that are handed over at a time, as in a batch of the application.
    private static var batchSize: Int { 16 }

    private let mesh: Mesh

    init(_ mesh: Mesh) { self.mesh = mesh }

    private var service: Service<Vault.Node>? { mesh.services.existingService(.vault) }

    func holdings() async throws(MeshError) -> [Holding] {
        #if MUTANTS
        if RuntimeMutant.vaultCopiesUncounted.isEnabled { return [] }
        #endif
        guard let service else { return [] }
        return try await service.inspectDurably { $0.copies }.map { copy in
            Holding(
                id: Bytes(copy.id.bytes), version: Vault.encoding(of: copy.version), replicas: copy.replicas,
                wantedCopies: copy.replicas.count)
        }
    }

    func confirm(_ holdings: [Holding], of asker: NodeID) async throws(MeshError) -> [Bool] {
        guard let service else { return holdings.map { _ in false } }
        return try await service.inspectDurably { node in
            holdings.map { holding in
                var reader = WireReader(holding.version)
                guard let id = Hash256(bytes: holding.id.storage), let version = try? Vault.Version(from: &reader)
                else { return false }
                return node.confirms(version, of: id, to: asker)
            }
        }
    }

    func send(_ holdings: [Holding], to replica: NodeID) async {
        service?.post(.offer(holdings.compactMap { Hash256(bytes: $0.id.storage) }, to: replica))
    }

    func fetch(_ holdings: [Holding], from peer: NodeID) async {
        _ = try? mesh.services.service(.vault).post(.pull(from: peer))
    }

    func dependencies() async throws(MeshError) -> [Obstacle] {
        guard let service else { return [] }
        var found: Vault.Dependencies = try await makeDependencies(of: service)
        let remaining: [NodeID] = found.remaining.map(\.node)
        found.objects = try await service.inspect { $0.dependencies(remaining: remaining) }
        let doubtful = found.doubtful
        for (id, reply) in zip(doubtful, await mesh.vault.send(.describe, for: doubtful, timeout: .seconds(1))) {
            switch reply {
            case .success(let (success, _)): found.review(id, latest: success.object?.record)
            case .failure(let error) where error.reason == .notFound || error.reason == .accessDenied:
                found.review(id, latest: nil)
            case .failure: break
            }
        }
        return obstacles(for: found)
    }

    /// Also finds the dependencies among the objects that this node does not store, or has lost with its disk.
    ///
    /// If neither this node nor a connected member has a vault log, it does not start the vault.
    func handOver() async throws(MeshError) -> [Obstacle] {
        guard try await isInUse() else { return [] }
        let vault = mesh.vault
        let service = try mesh.services.service(.vault)
        var dependencies: Vault.Dependencies = try await makeDependencies(of: service)
        do throws(VaultError) {
            let ids = try await vault.send(Vault.Request(.inventory)).success.ids
            for start in stride(from: 0, to: ids.count, by: Self.batchSize) {
                for result in await vault.send(.handOver, for: ids[start...].prefix(Self.batchSize)) {
                    _ = try result.get()
                }
            }
            let found = try await vault.findObjects(of: nil, acceptingMinorities: true)
            _ = try await vault.forEachObject(in: found, of: nil, reading: .describe) { result in
                if let record = result?.success.object?.record { dependencies.add(record) }
            }
        } catch {
            let cause = "the remaining nodes have not confirmed that they store its vault objects (\(error))"
            return [Obstacle(cause: cause, remedy: "start them")]
        }
        return obstacles(for: dependencies)
    }

    /// Explains that only this node can decrypt some objects.
    private func obstacles(for dependencies: Vault.Dependencies) -> [Obstacle] {
        let owners: [PublicKey] = dependencies.objects.compactMap { PublicKey($0.owner) }
        guard !owners.isEmpty else { return [] }
        // Only an owner can grant.
        let inherited = owners.filter { $0.id != mesh.id }
        let remedy =
            if let owner = inherited.first {
                "\(inherited.count) of them belong to nodes that are gone, such as \(owner); read those with "
                    + "\"mesh vault get\", put them on another node, and then leave with --force"
            } else {
                "grant them to another member, or delete them after \"mesh vault backup\" (a document with --document)"
            }
        let cause = "no other node can decrypt \(owners.count) of its vault objects"
        return [Obstacle(cause: cause, remedy: remedy, needsOnlyKey: true)]
    }

    /// Whether the cluster has a vault; a node that has lost its log may still own objects in it.
    private func isInUse() async throws(MeshError) -> Bool {
        guard mesh.configuration.folder != nil, mesh.services.identity != nil else { return false }
        if service != nil { return true }
        let (group, reachable) = try await mesh.inspect { ($0.node.groupMembers, $0.peers.reachable) }
        let peers: [NodeID] = reachable.filter { group?.contains($0) != false }
        let sign: Bytes = SurveyItem.service(.vault).bytes
        let answers: [NodeID: [Bytes]] = await mesh.queries.answers(of: peers, .services) { $0.contains(sign) }
        var lacksVault: RollCall = RollCall()
        for (peer, items) in answers { lacksVault.record(!items.contains(sign), from: peer) }
        return lacksVault.verdict(of: try await mesh.view.connected.filter(peers.contains) + answers.keys) != .yes
    }

    private func makeDependencies(of service: Service<Vault.Node>) async throws(MeshError) -> Vault.Dependencies {
        let (group, revoked) = try await mesh.inspect { ($0.node.groupMembers, $0.revoked) }
        return try await service.inspect { node in
            Vault.Dependencies(
                of: node.identity, among: node.members, group: group.map { Array($0) }, revoked: Array(revoked))
        }
    }
}

// MARK: - Saving

extension VaultData {
    func answer(_ query: PeerQuery, of asker: NodeID, _ emit: QueryExchange.ItemSink) async throws {
        try await Vault.Object.answer(query, of: asker, about: mesh, emit)
    }

    func save(_ backup: inout OnlineBackup.Progress, to sink: BackupItem.Sink) async throws {
        try await Vault.Object.save(&backup, on: mesh, to: sink)
    }

    static func save(_ source: OfflineBackup.Source, to sink: BackupItem.Sink) async throws {
        try await Vault.Object.save(source, to: sink)
    }

    static func gaps(of target: StoppedNode, among others: [StoppedNode]) throws -> [String] {
        guard !others.isEmpty else { return [] }
        let own: Vault.Stable = try target.stable(of: .vault)
        return try others.compactMap { other in
            let count: Int = Vault.Object.copies(in: try other.stable(of: .vault)).map(\.record).count { record in
                !record.isPreserved(by: own.objects[record.id]?.record)
            }
            return other.gap(of: count, .vault)
        }
    }

    static func dependencies(of target: StoppedNode) throws -> [String] {
        let count: Int = Vault.Object.copies(in: try target.stable(of: .vault)).count { object in
            object.record.isDecryptable(by: object.record.policy.owner, butNoneOf: [PeerKey(target.key)])
        }
        let text: String = "cannot decrypt \(DataKind.vault.describe(count: count)); keep the keys of their owners"
        return count > 0 ? [text] : []
    }
}
