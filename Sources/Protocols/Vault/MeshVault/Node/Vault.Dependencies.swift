package import MeshCore
package import MeshCryptography

extension Vault {
    /// Collects the objects that nobody could decrypt if one member left.
    package struct Dependencies: Sendable {
        /// The most copies that are checked, so that a status takes only a few batches of requests.
        private static var doubtLimit: Int { 64 }

        private let key: PeerKey
        /// The other members, without those that have gone since the vault was last told.
        package let remaining: [KeyedNode]
        package var objects: [Dependency] = []

        /// - Parameter group: The members of the replicated log; `nil` if they are unknown.
        package init(of member: KeyedNode, among members: [KeyedNode], group: [NodeID]?, revoked: [NodeID]) {
            key = member.key
            remaining = members.filter {
                $0.node != member.node && !revoked.contains($0.node) && group?.contains($0.node) != false
            }
        }

        /// The objects whose latest records should be read, because the member's copies may be outdated.
        package var doubtful: ArraySlice<Hash256> {
            objects.filter { !$0.isFollowed }.map { $0.id }.prefix(Self.doubtLimit)
        }

        /// Takes the latest record of one of the objects; `nil` if that is gone, or the member may not read it.
        package mutating func review(_ id: Hash256, latest: Record?) {
            if latest.map({ isDependent($0) }) != true { objects.removeAll { $0.id == id } }
        }

        /// Takes the latest record of a further object.
        package mutating func add(_ latest: Record) {
            guard isDependent(latest) else { return }
            objects.append(Dependency(id: latest.id, owner: latest.policy.owner, isFollowed: true))
        }

        private func isDependent(_ record: Record) -> Bool {
            record.isDecryptable(by: key, butNoneOf: remaining.map { $0.key })
        }
    }
}
