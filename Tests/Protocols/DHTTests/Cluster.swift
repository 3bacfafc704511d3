import DHTSimulation
import MeshCore
import MeshCryptography
import MeshDHT
import Scenarios
import Simulator

/// Simulated nodes to which a test makes requests.
struct Cluster {
    /// Records what the nodes tell their applications.
    struct Outputs: Observer {
        typealias Machine = SimulatedDHT

        var outcomes: [UInt64: DHT.Outcome] = [:]
        var changes: [String] = []
        /// The locations that nodes have asked each other for.
        var targets: [Hash256] = []
        var awaited: [UInt64] = []

        var wantsStop: Bool { !awaited.isEmpty && awaited.allSatisfy { outcomes[$0] != nil } }

        mutating func willRelease(
            _ effect: borrowing Effect<SimulatedDHT>, at node: NodeID, in simulation: borrowing Simulation<SimulatedDHT>
        ) {
            switch copy effect {
            case .output(.done(let id, let outcome)): outcomes[id] = outcome
            case .output(.changed(_, let record)): changes.append(record?.value?.description ?? "absent")
            case .output(.interrupted): changes.append("interrupted")
            case .send(.find(let find), to: _): targets.append(find.target)
            default: break
            }
        }
    }

    static let timeout: Interval = .seconds(3)

    var simulation: Simulation<SimulatedDHT>
    private(set) var outputs = Outputs()
    private var lastID: UInt64 = 0

    init(_ count: UInt64, seed: UInt64 = 1, _ configure: (inout DHT.Settings) -> Void = { _ in }) {
        var settings = SimulatedDHT.Settings()
        configure(&settings.node)
        let nodes = (1...count).map { NodeID($0) }
        simulation = Simulation(
            seed: seed, conditions: LinkConditions(latency: .uniform(.milliseconds(1), .milliseconds(5))))
        simulation.addNodes(in: nodes.map { _ in 0 }) { [settings] id, random in
            SimulatedDHT.makeMachine(NodePlan(id: id, nodes: nodes, settings: settings, random: random))
        }
        for node in nodes { simulation.start(node) }
        wait(.milliseconds(100))
    }

    mutating func wait(_ interval: Interval) {
        _ = simulation.run(until: simulation.now + interval, observing: &outputs)
    }

    /// Starts a request on each of the nodes at once, and returns how they ended.
    mutating func request(on nodes: [UInt64], _ command: (UInt64) -> DHT.Command) -> [DHT.Outcome?] {
        let ids = nodes.indices.map { lastID + 1 + UInt64($0) }
        lastID += UInt64(nodes.count)
        for (id, node) in zip(ids, nodes) {
            simulation.command(.direct(command(id)), at: NodeID(node), observing: &outputs)
        }
        outputs.awaited = ids
        wait(Self.timeout * 2)
        outputs.awaited = []
        return ids.map { outputs.outcomes[$0] }
    }

    @discardableResult
    mutating func write(_ write: DHT.Write, on node: UInt64) -> String {
        Self.text(request(on: [node]) { .write(id: $0, write, timeout: Self.timeout) }[0])
    }

    mutating func get(_ key: DHT.Key, on node: UInt64, isStale: Bool = false) -> String {
        let command = isStale ? DHT.Command.getStale : DHT.Command.get
        return Self.text(request(on: [node]) { command($0, key, Self.timeout) }[0])
    }

    /// The running nodes that hold the value of a key.
    func holders(of key: DHT.Key) -> [NodeID] {
        simulation.nodes.filter {
            simulation.status(of: $0) == .running && simulation[$0].node.store[key.location]?.value != nil
        }
    }

    /// Gives these nodes a list of members that has only them.
    mutating func setMembers(_ nodes: [NodeID]) {
        for node in nodes { simulation.command(.direct(.members(nodes.map(SimulatedDHT.contact))), at: node) }
    }

    /// All nodes, the closest to a key first.
    func ranked(for key: DHT.Key) -> [NodeID] {
        simulation.nodes.sorted {
            key.location.isCloser(SimulatedDHT.contact(of: $0).id, than: SimulatedDHT.contact(of: $1).id)
        }
    }

    /// The first running node.
    var survivor: UInt64 { simulation.nodes.first { simulation.status(of: $0) == .running }?.rawValue ?? 1 }

    static func text(_ outcome: DHT.Outcome?) -> String {
        switch outcome {
        case .stored(let record, let replicas)?: "stored \(record.sequence) on \(replicas.count)"
        case .found(let record)?: record.value?.description ?? ""
        case .missing?: "missing"
        case .failed(let failure)?: failure.description
        default: outcome?.description ?? "no outcome"
        }
    }
}
