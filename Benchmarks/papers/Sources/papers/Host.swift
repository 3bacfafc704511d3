import MeshHarness

/// What a node knows about itself and its cluster.
struct Host {
    let id: NodeID
    let nodes: [NodeID]
    private let random: Random
    private var draws: UInt64 = 0

    init<Settings>(_ plan: NodePlan<Settings>) {
        (id, nodes, random) = (plan.id, Array(plan.nodes), plan.random)
    }

    var peers: [NodeID] { nodes.filter { $0 != id } }
    var majority: Int { nodes.count / 2 + 1 }

    /// Returns new random bits, which also differ from those before a restart.
    mutating func draw() -> UInt64 {
        draws += 1
        return random.bits(1, draws)
    }

    /// Returns a random time for which to wait for other nodes.
    mutating func timeout() -> Interval { Random.interval(.milliseconds(200), .milliseconds(400), from: draw()) }
}
