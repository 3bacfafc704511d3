import MeshCore
import Scenarios
import Simulator
import Testing

@Suite("Broadcasts under steady conditions")
struct BroadcastStabilityTests {
    private func outcome(
        _ name: String, cluster: String = "", network: String = "latency 20ms",
        timeline: String = "", property: String = "broadcast-stability"
    ) throws -> Outcome {
        try run(
            """
            duration 60s
            cluster
              nodes 5
              run \(name)
              \(cluster)
            network
              \(network)
            workload broadcast
              rate 10/s  from 5s until 25s
            \(timeline.isEmpty ? "" : "timeline\n  " + timeline)
            expect
              always \(property)

            """
        ).outcomes[0]
    }

    @Test(
        "Correct nodes are stable on any steady network", arguments: ["broadcast", "plumtree"],
        [
            "latency 1ms..60ms  duplicate 30%", "latency exponential min 5ms mean 10ms", "bandwidth 8KiB/s",
            "latency 20ms\n  link n1 <-> any latency 90ms",
        ])
    func holds(name: String, network: String) throws {
        #expect(try outcome(name, network: network).holds)
    }

    @Test(
        "Nodes that deliver nothing or refuse everything do not pass",
        arguments: [
            ("broadcast", "broadcast-stability"), ("broadcast", "broadcast-reaches-all"),
            ("plumtree", "broadcast-stability"), ("plumtree", "broadcast-reaches-all"), ("plumtree", "plumtree-tree"),
        ])
    func idle(name: String, property: String) throws {
        #expect(try outcome(name, network: "loss 100% of \(name)", property: property).holds == false)
        let refusing = try outcome(
            name, cluster: "\(name) payload-limit 1B", property: property)
        #expect(refusing.untested != nil)
    }

    @Test("Nothing is concluded from conditions under which repairs are legitimate")
    func untested() throws {
        for (outcome, word) in [
            (try outcome("plumtree", network: "latency 20ms  loss 10%"), "loses messages"),
            (try outcome("plumtree", network: "latency 300ms"), "graft timeout"),
            (try outcome("plumtree", timeline: "every 5s until 25s  pause n2 for 100ms"), "without a fault"),
            (try outcome("plumtree", cluster: "plumtree seen-limit 1  keep-limit 1"), "evict"),
        ] {
            #expect(outcome.untested?.reason.contains(word) == true, "\(word)")
        }
    }

    @Test("Messages that only crashed nodes had are no evidence that broadcasts reach all nodes")
    func allLost() throws {
        let outcome = try outcome("plumtree", timeline: "at 26s  crash all for 1s", property: "broadcast-reaches-all")
        #expect(outcome.untested != nil)
    }
}

extension Outcome {
    fileprivate var holds: Bool { if case .holds = result { true } else { false } }
}
