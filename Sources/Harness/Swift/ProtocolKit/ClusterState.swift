public import MeshCore
import Simulator

/// The machines of the nodes that are up, in the order of their IDs, and the disks of all nodes.
///
/// Paused nodes count as up for a safety property, but not for a liveness property.
public struct ClusterState<Machine: StateMachine>: RandomAccessCollection {
    /// The IDs of the nodes that are up.
    public let ids: [NodeID]
    /// The durable state of every node, including those that are down, in the order of their IDs.
    public let disks: [Machine.Stable]
    private let machines: [Machine]
    private let nodes: [NodeID]
    private let byzantineNodes: [NodeID]

    init(_ simulation: borrowing Simulation<Machine>, includingPaused: Bool) {
        var (ids, disks, machines): ([NodeID], [Machine.Stable], [Machine]) = ([], [], [])
        let nodes = simulation.nodes
        for node in nodes {
            disks.append(simulation.stable(of: node))
            let status = simulation.status(of: node)
            guard status == .running || (includingPaused && status == .paused) else { continue }
            ids.append(node)
            machines.append(simulation[node])
        }
        (self.ids, self.disks, self.machines) = (ids, disks, machines)
        (self.nodes, byzantineNodes) = (nodes, simulation.everByzantineNodes)
    }

    private init(honestPartOf all: ClusterState) {
        nodes = all.nodes.filter { !all.byzantineNodes.contains($0) }
        byzantineNodes = []
        ids = all.ids.filter { !all.byzantineNodes.contains($0) }
        machines = ids.compactMap { all[$0] }
        disks = zip(all.nodes, all.disks).filter { !all.byzantineNodes.contains($0.0) }.map { $0.1 }
    }

    /// The state without the nodes that are or were Byzantine, and without their disks.
    public var honest: ClusterState { ClusterState(honestPartOf: self) }

    /// Zero.
    public var startIndex: Int { 0 }
    /// The number of nodes that are up.
    public var endIndex: Int { machines.count }

    /// The machine at a zero-based position.
    public subscript(position: Int) -> Machine { machines[position] }

    /// The machine of a node; `nil` unless it is up.
    public subscript(id: NodeID) -> Machine? { ids.firstIndex(of: id).map { machines[$0] } }
}
