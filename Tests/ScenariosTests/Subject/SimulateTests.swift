import MeshCore
import MeshTesting
import Scenarios
import Simulator
import Testing

@Suite("Scenarios in the tests of a package")
struct SimulateTests {
    private static let text = """
        scenario "a relay"
        format 2
        duration 4s
        cluster
          nodes 3
          run relay
          relay local-reads on
        network
          latency 50ms of relay.copy
        workload kv
          clients 3  rate 50/s  keys 2
        expect
          always linearizable
        """

    @Test("A failure records an issue with the seed and the smallest scenario; a run that holds records none")
    func failure() throws {
        try simulate(RelaySubject.self, Self.text.replacing("local-reads on", with: "local-reads off"), seeds: 1...3)
        try withKnownIssue {
            try simulate(RelaySubject.self, Self.text, seeds: 1...3)
        } matching: { issue in
            issue.comments.contains {
                $0.rawValue.hasPrefix("seed 1 breaks linearizable") && $0.rawValue.contains("run relay")
            }
        }
    }

    @Test("An unknown verdict records an issue with the seed and the reason")
    func unknown() throws {
        let text = """
            scenario "Too short to judge"
            format 2
            cluster
              nodes 4
              run gossip
            workload gossip rate 5/s
            timeline
              at 2s  partition halves for 3s
            expect
              always gossip-convergence
            """
        try withKnownIssue {
            try simulate(MeshSubject.self, text, seeds: 2...4)
        } matching: { issue in
            issue.comments.contains {
                $0.rawValue.hasPrefix("seed 2 has the verdict unknown (3 of 3 runs)\nalways gossip-convergence: ")
            }
        }
    }

    @Test("A system that does nothing does not pass an expectation about its answers")
    func idle() throws {
        let text = """
            scenario "Nothing runs"
            format 2
            duration 2s
            cluster
              nodes 3
              run raft
            workload kv
              clients 2  rate 20/s
            timeline
              at 0s  crash all
            expect
              p99 commit latency <= 1s
            """
        try withKnownIssue {
            try simulate(MeshSubject.self, text, seeds: 1...2)
        } matching: { issue in
            issue.comments.contains { $0.rawValue.contains("the metric has no value") }
        }
    }

    @Test("Every cell of a parameter sweep is run")
    func cells() throws {
        let text = Self.text.replacing("local-reads on", with: "local-reads off") + "\nvary relay local-reads off, on\n"
        try withKnownIssue {
            try simulate(RelaySubject.self, text, seeds: 1...3)
        } matching: { issue in
            issue.comments.contains { $0.rawValue.hasPrefix("seed 1 breaks linearizable") }
        }
    }

    @Test("A simulation without a file is cut and healed by the names of its nodes")
    func scripting() {
        let nodes = (1...3).map { NodeID($0) }
        var simulation = Simulation<Relay>(seed: 1)
        for _ in nodes {
            simulation.addNode { id, random in
                Relay(NodePlan(id: id, nodes: nodes, settings: RelaySettings(), random: random))
            }
        }
        for node in nodes { simulation.start(node) }
        func put(_ value: Bytes, _ simulation: inout Simulation<Relay>) {
            simulation.command(.request(.init(id: 1, .put(key: "k", value: value))), at: nodes[0])
        }
        simulation.at(.seconds(1)) { simulation in
            simulation.partition([nodes[0], nodes[1]])
            put("old", &simulation)
        }
        simulation.at(.seconds(2)) { $0.healNetwork() }
        #expect(simulation[nodes[1]].values["k"] == "old")
        #expect(simulation[nodes[2]].values["k"] == nil)
        simulation.cut(from: [nodes[0]], to: [nodes[1]])
        put("new", &simulation)
        simulation.run(until: .zero + .seconds(3))
        #expect(simulation[nodes[1]].values["k"] == "old")
        #expect(simulation[nodes[2]].values["k"] == "new")
    }
}
