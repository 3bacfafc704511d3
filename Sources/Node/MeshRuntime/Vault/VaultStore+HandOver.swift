import MeshCore
import MeshCryptography
import MeshVault

extension VaultStore {
    /// Waits until every object on this node's disk is on a majority of the replicas that it has once this node is
    /// gone.
    ///
    /// If neither this node nor a connected member has a vault log, it does not start the vault.
    ///
    /// - Throws: Also if no remaining member can decrypt an object that this node can.
    func handOver() async throws(MeshError) {
        guard try await isInUse() else { return }
        let readable: [Info]
        do throws(VaultError) {
            let ids = try await send(Vault.Request(.inventory)).success.ids
            for start in stride(from: 0, to: ids.count, by: 16) {
                for result in await send(.handOver, for: ids[start...].prefix(16)) { _ = try result.get() }
            }
            readable = try await list().objects.filter { $0.space.stored == .private }
        } catch {
            throw .configuration(
                "the remaining nodes have not confirmed that they store its vault objects (\(error)), so the node has "
                    + "not left; start them, or add --force to leave anyway")
        }
        let remaining = try await remainingMembers()
        let unshared = readable.filter { object in
            !remaining.contains(object.owner.id) && !object.grants.contains { remaining.contains($0.key.id) }
        }
        guard !unshared.isEmpty else { return }
        // Only an owner can grant.
        let inherited = unshared.filter { $0.owner.id != mesh.id }
        let remedy =
            if let owner = inherited.first?.owner {
                "\(inherited.count) of them belong to nodes that are gone, such as \(owner); read those with "
                    + "\"mesh vault get\", and put them on another node"
            } else {
                "grant them to another member, or delete them after \"mesh vault backup\""
            }
        throw .configuration(
            "no other node can decrypt \(unshared.count) of its vault objects, so the node has not left; \(remedy); "
                + "to leave anyway, add --force")
    }

    /// Whether the cluster has a vault; a node that has lost its log may still own objects in it.
    private func isInUse() async throws(MeshError) -> Bool {
        guard let folder = mesh.configuration.folder, mesh.services.identity != nil else { return false }
        if FolderInventory.ServiceLog.all(in: folder).contains(.vault) { return true }
        let (group, reachable) = try await mesh.inspect { ($0.node.groupMembers, $0.peers.reachable) }
        return await BackupQuery.isUsed(.vault, by: reachable.filter { group?.contains($0) != false }, askedBy: mesh)
    }

    /// The other members of the vault, without those that have gone since it was last told.
    private func remainingMembers() async throws(MeshError) -> Set<NodeID> {
        let (group, revoked) = try await mesh.inspect { ($0.node.groupMembers, $0.revoked) }
        let known = mesh.services.existingService(Self.service)?.members.map(\.node) ?? []
        return Set(known.filter { $0 != mesh.id && !revoked.contains($0) && group?.contains($0) != false })
    }
}
