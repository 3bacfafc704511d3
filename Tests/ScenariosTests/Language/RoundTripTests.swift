import MeshCore
import Scenarios
import Testing

@Suite("What is written reads back the same")
struct RoundTripTests {
    /// The example of the design page, without the checker of later work.
    static let example = """
        scenario "A leader cut off with the minority steps aside"
        about "The majority elects a new leader; nothing that was committed is lost when the partition heals."
        format 1
        seeds 1..20                        # every seed must pass; --seed on the command line overrides

        cluster
          nodes 5                          # n1 ... n5; groups: `nodes 3 as eu in region eu-west`
          run raft
          raft election-timeout 150ms..300ms  heartbeat 50ms

        network
          latency uniform 1ms..10ms        # constant, uniform, exponential, lognormal, bimodal, regions
          loss 1%   duplicate 0.5%   reorder 2%
          link n1 -> n2 latency 80ms       # one direction

        disk
          fsync 1ms..5ms   torn-writes on

        workload kv
          clients 3   rate 100/s   keys 10 zipf
          mix put 50%  get 40%  cas 10%
          from 1s until 18s

        timeline
          at 2s     partition {leader, random follower} | rest
          at 8s     heal
          at 10s    crash leader losing unsynced
          at 12s    restart crashed
          every 3s from 12s until 18s   pause random 1 for 400ms
          when leader elected           clog leader -> any for 200ms
          at 20s    heal everything

        expect
          always raft-safety
          within 2s after heal: one leader
          sometimes leader changes
          elections <= 12
        """

    @Test("the example of the design page")
    func example() throws {
        let scenario = try read(Self.example)
        let again = try read(scenario.description)
        #expect(again == scenario)
        #expect(again.text == scenario.text)
    }

    @Test("random scenarios that use everything the language has", arguments: sampleBlocks(4))
    func random(block: UInt64) throws {
        for seed in block * 200..<(block + 1) * 200 {
            var generator = RandomScenarioGenerator(seed: seed)
            let scenario = generator.scenario()
            let again = try read(scenario.description)
            guard again == scenario, again.text == scenario.text else {
                Issue.record("seed \(seed) reads back as\n\(again)\ninstead of\n\(scenario)")
                return
            }
        }
    }

    @Test("the example of the plan with its checker of later work is refused for that word alone")
    func laterWork() {
        let text = Self.example.replacing("always raft-safety", with: "always raft-safety\n  always serializable")
        let shown = errors(text)
        #expect(shown.hasPrefix("t.mesh:35:10: error: not supported yet: serializable"))
        #expect(shown.split(separator: "\n").filter { $0.contains("error:") }.count == 1)
    }

    @Test("what the fuzzer writes and the benchmark of the plan")
    func others() throws {
        let found = try read(
            """
            scenario "found: raft-safety broken (two leaders in term 4)"
            about "Shrunk from seed 8812 of scenarios/fuzz/raft.mesh: 231 events to 4, 5 nodes to 3."
            format 1
            seed 8812

            cluster
              nodes 3
              run raft

            timeline
              at 1.204s  cut n1 -> n2
              at 1.391s  crash n3 losing unsynced
              at 1.402s  restart n3
              at 1.660s  heal

            expect
              always raft-safety               # broken when it was found; it stays as a regression
            """)
        #expect(found.seeds == Scenario.Seeds([Scenario.SeedRange(8812, 8812)]))
        #expect(found.timeline.map(\.description).last == "at 1.66s  heal")
        let table = try read(
            """
            scenario "How long until everyone knows"
            format 1
            seeds 1..10
            cluster
              nodes 100
              run gossip
              gossip fanout 3  interval 200ms
            vary nodes 10, 100, 1000, 10000
            vary loss  0%, 5%, 20%
            network
              latency constant 1ms
            timeline
              at 1s  set "config:theme" = "dark" on random 1
            measure
              time until all know "config:theme"
              time until converged after heal
              messages per node
              bytes per node
            expect
              within 10s after set: converged
            """)
        #expect(table.variations.map(\.values.count) == [4, 3])
        #expect(table.measures.count == 4)
        for scenario in [found, table] { #expect(try read(scenario.description) == scenario) }
    }

    @Test("a location is no part of the meaning")
    func locations() throws {
        let spread = try read(Self.example)
        #expect(spread.cluster.groups[0].location.line == 7)
        #expect(spread.cluster.groups[0].location.column == 3)
        #expect(spread.cluster.groups[0] == Scenario.NodeGroup(count: .fixed(5)))
    }
}
