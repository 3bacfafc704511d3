import MeshCore
import MeshCryptography

extension Vault {
    /// The replicas of one object, and the sizes of their quorums.
    struct Placement {
        /// The members closest to the object's id, the closest first.
        let nodes: [NodeID]
        /// Stands for ``nodes`` in replies.
        let digest: UInt64

        init(_ nodes: [NodeID]) { (self.nodes, digest) = (nodes, Self.digest(of: nodes)) }

        /// Returns the most replicas that any possible object has among some nodes.
        ///
        /// An id prefers one side at each bit in which the members differ, and takes the rest from the other side.
        static func mostReplicas(in nodes: [NodeID], among members: [KeyedNode], count: Int) -> Int {
            let total = members.count { nodes.contains($0.node) }
            guard total > 0, members.count > count, let first = members.first?.id else { return total }
            let shared = members.map { first.commonPrefixLength(with: $0.id) }.min() ?? 0
            let one = members.filter { first.commonPrefixLength(with: $0.id) > shared }
            let other = members.filter { first.commonPrefixLength(with: $0.id) == shared }
            guard !one.isEmpty else { return min(total, count) }
            func most(preferring near: [KeyedNode], to far: [KeyedNode]) -> Int {
                mostReplicas(in: nodes, among: near, count: count)
                    + (near.count < count ? mostReplicas(in: nodes, among: far, count: count - near.count) : 0)
            }
            return max(most(preferring: one, to: other), most(preferring: other, to: one))
        }

        static func digest(of nodes: [NodeID]) -> UInt64 {
            var digest = Digest()
            for node in nodes { digest.mix(node) }
            return digest.value
        }

        var majority: Int { nodes.count / 2 + 1 }

        /// The number of replicas that share two members with every majority, so that one of them may have lost its
        /// disk.
        var wideQuorum: Int { min(nodes.count, nodes.count - majority + 2) }

        /// The number of other replicas among which a replica finds everything that it has acknowledged.
        var recoveryQuorum: Int { wideQuorum - 1 }
    }
}
