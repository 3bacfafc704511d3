import MeshCore
import MeshRuntime
import SimulationCommands

/// Tells the operator who continues from one stopped node what only other nodes have.
enum DiscardedDataWarning {
    /// Warns of the data of all kinds that a node lacks, and returns whether there is any.
    ///
    /// - Parameter survivors: The other nodes whose folders can be read.
    @discardableResult
    static func print(for node: StoppedNode, in folder: NodeFolder, survivors: [StoppedNode] = []) -> Bool {
        let gaps: [String] = node.gaps(among: survivors)
        for gap in gaps { Terminal.error("mesh: warning: \(folder.path) \(gap)") }
        return !gaps.isEmpty
    }

    /// Warns of what a node cannot use by itself, and of the members whose parts cannot be compared.
    static func printDependencies(
        of node: StoppedNode, in folder: NodeFolder, members: [NodeID], survivors: [StoppedNode] = []
    ) {
        for text in node.dependencies { Terminal.error("mesh: warning: \(folder.path) \(text)") }
        let unread = members.filter { member in member != node.id && !survivors.contains { $0.id == member } }
        let used = Set(([node] + survivors).flatMap { ServiceLog.all(in: $0.folder) })
        for service in ServiceLog.allCases where used.contains(service) && !unread.isEmpty {
            Terminal.error("mesh: warning: \(service.loss(without: CopyCount.list(unread)))")
        }
    }
}
