import MeshCore
import Scenarios
import Simulator
import Testing

/// Runs a gossip scenario that requires one property.
private func run(
    _ property: String, _ body: String, nodes: Int = 3, duration: String = "80s"
) throws -> (verdict: Verdict, violation: Violation?) {
    let head = "scenario \"a test\"\nformat 2\nduration \(duration)\ncluster\n  nodes \(nodes)\n  run gossip\n"
    let scenario = try Scenario.parse(Array("\(head)\(body)\nexpect\n  always \(property)\n".utf8))
    var run = Run(scenario, seed: 1)
    _ = run.advance()
    var sweep = Sweep(scenario)
    sweep.add(run.report)
    return (sweep.verdict(isComplete: true), run.report.violation)
}

private let writers = "workload gossip\n  clients 6  rate 10/s  until 3s\n"

@Suite("The properties of gossip")
struct GossipPropertyTests {
    @Test(
        "A value that returns after its tombstone was compacted breaks gossip-safety",
        arguments: ["", "  at 110s crash n1..n2 for 1s\n"],
        ["delete \"k\" on n2", "set \"k\" = \"2\" expires 1s on n2"])
    func resurrection(restart: String, removal: String) throws {
        let timeline = "timeline\n  at 1s set \"k\" = \"1\" on n1\n  at 5s isolate n3 for 115s\n  at 6s \(removal)\n"
        let broken = try run("gossip-safety", "  gossip retention 90s\n" + timeline + restart, duration: "130s")
        #expect(broken.violation?.property == GossipProperties.noResurrection)
        #expect(broken.violation?.text.contains("gossip retention") == true)
        #expect(try run("gossip-safety", timeline + restart, duration: "130s").verdict == .held)
    }

    @Test("A deletion whose tombstone was compacted is not a lost write")
    func compactedDeletion() throws {
        let body = "  gossip retention 70s\ntimeline\n  at 1s set \"k\" = \"1\" on n1\n  at 2s delete \"k\" on n2"
        #expect(try run("gossip-no-lost-write", body).verdict == .held)
    }

    @Test(
        "No property holds if nothing is written or no node takes a write",
        arguments: ["gossip-safety", "gossip-convergence", "gossip-no-lost-write", "gossip-stability"],
        ["", writers + "timeline\n  at 0s crash all for 4s"])
    func nothingHappens(property: String, body: String) throws {
        #expect(try run(property, body).verdict == .unknown)
    }

    @Test(
        "No property that compares nodes holds if no message arrives",
        arguments: ["gossip-convergence", "gossip-no-lost-write", "gossip-stability"])
    func nothingArrives(property: String) throws {
        #expect(try run(property, "network\n  loss 100%\n" + writers).verdict == .unknown)
    }

    @Test(
        "Writes that never leave a node which is down at the end decide nothing",
        arguments: ["gossip-convergence", "gossip-no-lost-write"])
    func unseenWrites(property: String) throws {
        let body = "timeline\n  at 1s isolate n3\n  at 2s set \"k\" = \"1\" on n3\n  at 3s crash n3\n  at 4s heal"
        #expect(try run(property, body).verdict == .unknown)
    }

    @Test(
        "Correct gossip is stable under any steady conditions",
        arguments: [
            writers, "  gossip push off\n" + writers, "  gossip fanout 1  comparisons 4\n" + writers,
            "network\n  latency exponential min 5ms mean 20ms\n  loss 10%  duplicate 20%\n" + writers,
            "timeline\n  at 1s set \"a\" = \"1\" on n1\n  at 2s set \"a\" = \"2\" on n2",
        ])
    func stable(body: String) throws {
        #expect(try run("gossip-stability", body, nodes: 5, duration: "130s").verdict == .held)
    }

    @Test(
        "Stability is unknown without a long fault-free period or with clocks that disagree",
        arguments: ["every 10s crash n1 for 1s", "at 1s clock n1 jump +2h", "at 1s isolate n1"])
    func unsteady(fault: String) throws {
        #expect(try run("gossip-stability", writers + "timeline\n  \(fault)").verdict == .unknown)
    }
}
