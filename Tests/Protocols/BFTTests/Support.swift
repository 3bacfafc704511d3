import BFTSimulation
import Foundation
import MeshBFT
import MeshCore
import MeshCryptography
import ScenarioLanguage
import Scenarios
import Simulator

/// Returns the size of a test, which an environment variable may raise.
func size(_ variable: String, default fallback: Int) -> Int {
    ProcessInfo.processInfo.environment[variable].flatMap { Int($0) } ?? fallback
}

extension Subject {
    /// Parses the sections that follow a scenario's heading.
    static func scenario(_ body: String) throws -> Scenario {
        try Scenario.parse(Array(("scenario \"test\"\nformat 2\n" + body + "\n").utf8), knowing: vocabulary)
    }

    static func report(of scenario: Scenario, seed: UInt64 = 1) -> Report {
        var run = BasicRun<Self>(scenario, seed: seed)
        while !run.advance() {}
        return run.report
    }
}

extension Report {
    var brokenProperties: [String] {
        ([violation].compactMap { $0 } + outcomes.compactMap { $0.failure }).map { $0.property.description }
    }
}

func contact(_ number: UInt64) -> KeyedNode {
    KeyedNode(NodeID(number), key: SimulatedCryptography.key(of: NodeID(number)))
}

/// A simulated group whose outputs, messages and records are kept.
struct Group {
    struct Recorder: Observer {
        typealias Machine = SimulatedBFT

        var outputs: [(node: NodeID, output: BFT.Output)] = []
        var messages: [(from: NodeID, to: NodeID, message: BFT.Message)] = []
        var records: [BFT.Record] = []

        mutating func didStep(
            _ effects: borrowing Outbox<Effect<Machine>>, at node: NodeID, in simulation: borrowing Simulation<Machine>
        ) {
            effects.forEach { effect in
                if case .output(let output) = effect { outputs.append((node, output)) }
                if case .send(let message, let peer) = effect { messages.append((node, peer, message)) }
                if case .persist(let record, _) = effect { records.append(record) }
            }
        }
    }

    var simulation = Simulation<SimulatedBFT>(seed: 1)
    var recorder = Recorder()
    private var lastID: UInt64 = 0

    init(nodes count: UInt64 = 4, voters: Int = 4, checkpointBytes: Int = 1 << 20, storeBytes: Int = 1 << 20) {
        var settings = BFTSubject.Settings().node
        (settings.checkpointBytes, settings.storeBytes) = (checkpointBytes, storeBytes)
        let nodes = (1...count).map { NodeID($0) }
        simulation.addNodes(in: nodes.map { _ in 0 }) { [settings] id, random in
            SimulatedBFT(id, of: nodes, voterCount: voters, settings: settings, random: random)
        }
        for node in nodes { simulation.start(node) }
    }

    subscript(number: UInt64) -> BFT.Node { simulation[NodeID(number)].node }

    mutating func run(for interval: Interval) {
        _ = simulation.run(until: simulation.now + interval, observing: &recorder)
    }

    /// Submits an entry, and returns its ID.
    @discardableResult
    mutating func submit(_ entry: BFT.Entry, at number: UInt64) -> UInt64 {
        lastID += 1
        _ = simulation.command(.submit(id: lastID, entry), at: NodeID(number), observing: &recorder)
        return lastID
    }

    /// Submits an entry, and returns the reply that has come after two seconds.
    @discardableResult
    mutating func decide(_ entry: BFT.Entry, at number: UInt64) -> KeyValueStore.Reply? {
        let id = submit(entry, at: number)
        run(for: .seconds(2))
        return replies.first { $0.request == id }
    }

    @discardableResult
    mutating func ask(_ operation: KeyValueStore.Operation, in stamp: Sessions.CommandID? = nil, at number: UInt64)
        -> KeyValueStore.Result?
    {
        decide(.request(KeyValueStore.Request(id: 0, operation, in: stamp)), at: number)?.result
    }

    var replies: [KeyValueStore.Reply] {
        recorder.outputs.compactMap { if case .reply(let reply, _) = $0.output { reply } else { nil } }
    }
}
