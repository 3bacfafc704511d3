import MeshCore
import Scenarios

/// What the lines `ready` and `leader` have shown of the nodes, and so which node a client may use.
struct NodeDirectory: Sendable {
    struct Entry: Sendable {
        /// Whether it has become ready since its last start.
        var isReady: Bool
        var isPaused: Bool = false
        /// The number of its claim to lead, among those of all nodes; `nil` if it makes none.
        var term: UInt64?
        /// What an audit must know of the host; ``ProcessCluster/currentDirectory`` fills these in.
        var isDown: Bool = false
        var isShuttingDown: Bool = false
        var isDamaged: Bool = false
        var refusesToRun: Bool = false
    }

    var entries: [Entry]
    private var lastTerm: UInt64 = 0

    init(nodeCount: Int, areReady: Bool) { entries = [Entry](repeating: Entry(isReady: areReady), count: nodeCount) }

    subscript(node: NodeID) -> Entry { entries[Int(node.rawValue) - 1] }

    /// The running node with the newest claim; a deposed leader may not have noticed yet.
    var leader: NodeID? {
        entries.indices.filter { entries[$0].term != nil && !entries[$0].isPaused }
            .max { entries[$0].term ?? 0 < entries[$1].term ?? 0 }.map { NodeID(UInt64($0 + 1)) }
    }

    /// Notes whether a node says that it leads; an old claim counts as a new one once all later ones have ended.
    mutating func note(leads: Bool, at index: Int) {
        guard leads else { return entries[index].term = nil }
        if let term = entries[index].term, term == lastTerm || leader != NodeID(UInt64(index + 1)) { return }
        lastTerm += 1
        entries[index].term = lastTerm
    }

    /// Returns the node for the client at a position in its workload; `nil` if the client must wait.
    func node(for target: Scenario.Target?, among nodes: [NodeID], position: Int) -> NodeID? {
        var nodes = nodes
        if target == .leader || target == .followers {
            guard let leader else { return nil }
            nodes = target == .leader ? [leader] : nodes.filter { $0 != leader }
        }
        guard !nodes.isEmpty else { return nil }
        let node = nodes[position % nodes.count]
        return isReady(node) ? node : nil
    }

    func reasonToWait(for target: Scenario.Target?, among nodes: [NodeID]) -> String {
        if let node = nodes.first(where: { !isReady($0) }) {
            return "the line \"ready\" is not true of \(node), whose lines \"mesh replay --output\" shows"
        }
        guard target == .leader || target == .followers else { return "its time was over before a node was ready" }
        return leader == nil ? "the line \"leader\" is true of no node" : "there is no follower"
    }

    private func isReady(_ node: NodeID) -> Bool { self[node].isReady }
}

extension ProcessCluster {
    var currentDirectory: NodeDirectory {
        var current: NodeDirectory = directory
        for index in 0..<nodeCount {
            current.entries[index].isDown = hosts[index].service == nil
            current.entries[index].isShuttingDown = hosts[index].service?.shutdownStart != nil
            current.entries[index].isDamaged = hosts[index].isDamaged
            current.entries[index].refusesToRun = hosts[index].refusesToRun
        }
        return current
    }
}
