package import MeshCore

/// The folder of a stopped node, which is read as it is.
package struct StoppedNode {
    let key: PublicKey
    package let folder: String
    let storage: Storage.Settings
    let gossip: Gossip.Node?
    /// What the operator calls the node.
    package var name: String

    package init(
        key: PublicKey, folder: String, storage: Storage.Settings = Storage.Settings(), gossip: Gossip.Node? = nil
    ) {
        (self.key, self.folder, self.storage, self.gossip, name) = (key, folder, storage, gossip, "\(key.id)")
    }

    package var id: NodeID { key.id }

    /// Says what other nodes have and this one lacks, each as a clause that follows its name.
    ///
    /// - Parameter survivors: The nodes whose folders can be read; of the others, only their announcements count.
    package func gaps(among survivors: [StoppedNode]) -> [String] {
        let others: [StoppedNode] = survivors.filter { $0.folder != folder }
        return ask { try $0.gaps(of: self, among: others) }
    }

    /// Says for what else the node needs others, if the cluster continues with it alone.
    package var dependencies: [String] { ask { try $0.dependencies(of: self) } }

    private func ask(_ question: (any ReplicatedData.Type) throws -> [String]) -> [String] {
        DataKind.allCases.flatMap { kind in
            do { return try question(kind.implementation) } catch {
                return ["may lack data (\(kind.name)), which cannot be compared: \(error)"]
            }
        }
    }

    /// Reads the log of a service, which is empty if the node has never used it.
    func stable<Stable: StableState>(of log: ServiceLog) throws -> Stable {
        guard ServiceLog.all(in: folder).contains(log) else { return Stable() }
        return try OfflineBackup.recover("\(folder)/\(log.rawValue)", ServiceThread.logSettings(storage))
    }

    /// The clause for some items that this node has and another lacks, unless there are none.
    func gap(of count: Int, _ kind: DataKind) -> String? {
        count > 0 ? "lacks \(kind.describe(count: count)) (on \(name))" : nil
    }
}
