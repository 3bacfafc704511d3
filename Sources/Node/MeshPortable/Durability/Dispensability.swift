package import MeshCore

/// Decides whether a cluster can lose a node, or its disk; the second includes that the node becomes ready again.
package struct Dispensability: Sendable {
    private var againstRemoval: [Obstacle]
    private var againstNewDisk: [Obstacle] = []

    /// - Parameters:
    ///   - audit: `nil` if the count has not ended in time.
    ///   - admins: The nodes that alone may change the membership; empty if all may.
    package init(audit: Audit.Result?, isRefilling: Bool, isByzantine: Bool, admins: [NodeID]) {
        againstRemoval = audit?.obstacles ?? [Obstacle(cause: "it is counting copies", remedy: "ask again")]
        if audit?.view.isInCluster == false {
            againstRemoval.append(Obstacle(cause: "it is cut off from its cluster", remedy: "see its problems"))
        } else if isRefilling {
            againstRemoval.append(Obstacle(cause: "it is refilling", remedy: "wait for it"))
        }
        #if MUTANTS
        if RuntimeMutant.neededDiskApproved.isEnabled { return }
        #endif
        guard let audit, case let view = audit.view else { return }
        if admins.contains(view.own), !view.running.contains(where: admins.contains) {
            let remedy: String = "start one, or add a key to \"admins\" in the settings of every node"
            againstRemoval.append(Obstacle(cause: "no other admin is running", remedy: remedy, needsOnlyKey: true))
        }
        let named: [NodeID] = audit.counts.flatMap { $0.silent }
        let absent: [NodeID] = view.members.filter { !view.running.contains($0) && !named.contains($0) }
        if isByzantine {
            let cause: String = "with Byzantine consensus, it cannot start without its log"
            againstNewDisk = [Obstacle(cause: cause, remedy: "replace the whole node with \"mesh voters\"")]
        } else if !absent.isEmpty {
            let cause: String = "with a new disk, it would wait for \(CopyCount.list(absent))"
            againstNewDisk = [Obstacle(cause: cause, remedy: "start or remove each member that is down")]
        }
    }

    package var canLoseNode: Bool { againstRemoval.isEmpty }

    package var canLoseDisk: Bool { againstNewDisk.isEmpty && againstRemoval.allSatisfy { $0.needsOnlyKey } }

    package var obstacles: [Obstacle] { againstRemoval + againstNewDisk }
}
