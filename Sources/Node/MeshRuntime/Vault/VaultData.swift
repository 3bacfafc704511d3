import MeshCore
import MeshCryptography
import MeshPortable
import MeshVault

/// The vault's answers about its copies, which ``Vault/Node`` decides.
struct VaultData: ReplicatedData {
    /// The most objects that are handed over or described at a time, as in a batch of the application.
    private static var batchSize: Int { 16 }

    private let mesh: Mesh

    init(_ mesh: Mesh) { self.mesh = mesh }

    private var service: Service<Vault.Node>? { mesh.services.existingService(VaultStore.service) }

    func holdings() async throws(MeshError) -> [Holding] {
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
        _ = try? mesh.services.service(VaultStore.service).post(.pull(from: peer))
    }

    func dependencies() async throws(MeshError) -> [Obstacle] {
        guard let service else { return [] }
        let remaining = try await remainingMembers(of: service)
        var found = try await service.inspect { $0.dependencies(remaining: remaining.map(\.node)) }
        let doubtful = found.filter { !$0.isFollowed }.map(\.id).prefix(4 * Self.batchSize)
        for (id, reply) in zip(doubtful, await mesh.vault.send(.describe, for: doubtful, timeout: .seconds(1))) {
            switch reply {
            case .success(let (success, _)) where !dependsOnThisNode(success, remaining): break
            case .failure(let error) where error.reason == .notFound || error.reason == .accessDenied: break
            case .success, .failure: continue
            }
            found.removeAll { $0.id == id }
        }
        return obstacles(owners: found.compactMap { PublicKey($0.owner) })
    }

    /// Also finds the dependencies among the objects that this node does not store, or has lost with its disk.
    ///
    /// If neither this node nor a connected member has a vault log, it does not start the vault.
    func handOver() async throws(MeshError) -> [Obstacle] {
        guard try await isInUse() else { return [] }
        let vault = mesh.vault
        let service = try mesh.services.service(VaultStore.service)
        let remaining = try await remainingMembers(of: service)
        var owners: [PublicKey] = []
        do throws(VaultError) {
            let ids = try await vault.send(Vault.Request(.inventory)).success.ids
            for start in stride(from: 0, to: ids.count, by: Self.batchSize) {
                for result in await vault.send(.handOver, for: ids[start...].prefix(Self.batchSize)) {
                    _ = try result.get()
                }
            }
            let found = try await vault.findObjects(of: nil, acceptingMinorities: true)
            _ = try await vault.forEachObject(in: found, of: nil, reading: .describe) { result in
                if let result, dependsOnThisNode(result.success, remaining) { owners.append(result.info.owner) }
            }
        } catch {
            let cause = "the remaining nodes have not confirmed that they store its vault objects (\(error))"
            return [Obstacle(cause: cause, remedy: "start them")]
        }
        return obstacles(owners: owners)
    }

    private func dependsOnThisNode(_ described: Vault.Success, _ remaining: [KeyedNode]) -> Bool {
        guard let record = described.object?.record, let key = mesh.services.identity?.publicKey else { return false }
        return record.isDecryptable(by: PeerKey(key), butNoneOf: remaining.map(\.key))
    }

    /// Explains that only this node can decrypt some objects, given the owner of each.
    private func obstacles(owners: [PublicKey]) -> [Obstacle] {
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
        return await !mesh.peers(among: peers, answering: .services, with: .service(.vault), wantsAll: false).isEmpty
    }

    /// The other members of the vault, without those that have gone since it was last told.
    private func remainingMembers(of service: Service<Vault.Node>) async throws(MeshError) -> [KeyedNode] {
        let (group, revoked) = try await mesh.inspect { ($0.node.groupMembers, $0.revoked) }
        return try await service.inspect { $0.members }.filter { member in
            member.node != mesh.id && !revoked.contains(member.node) && group?.contains(member.node) != false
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
                own.objects[record.id].map { !Vault.Version($0.record).includes(Vault.Version(record)) }
                    ?? !record.value.isDeleted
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
