import MeshCore
import Scenarios
import Simulator
import Testing

@Suite("The failure that shrinking preserves")
struct FailureIdentityTests {
    /// Reports a violation at 3 s, from one line if a node has crashed and from another if none has.
    struct TwoChecks: HostChecker, InputChecker {
        typealias Machine = Relay

        static var properties: [Property] { [Property("two-checks", "neither check fails")] }
        private(set) var violations: [Violation] = []
        private var crashes = 0

        mutating func didChange(_ change: HostChange, at node: NodeID, in simulation: borrowing Simulation<Relay>) {
            if case .crashed = change { crashes += 1 }
        }

        mutating func willStep(_ input: Input<Relay>, at node: NodeID, in simulation: borrowing Simulation<Relay>) {
            guard violations.isEmpty, simulation.now >= .zero + .seconds(3) else { return }
            let evidence = [simulation.eventContext(at: node).evidence("it is late")]
            if crashes > 0 {
                let text = "crashes: " + String(repeating: "x", count: crashes)
                violations.append(Violation(Self.properties[0], text, evidence: evidence))
            } else {
                violations.append(Violation(Self.properties[0], "crashes: xxx", evidence: evidence))
            }
        }
    }

    enum Tested: Subject {
        typealias PropertyChecker = TwoChecks

        static var name: StaticString { "relay" }
        static func makeMachine(_ plan: NodePlan<RelaySettings>) -> Relay { Relay(plan) }
        static var operations: [StaticString] { ["poke"] }
        static func command(for operation: CustomOperation) -> Relay.Command? { .poke }
    }

    @Test("A smaller run counts if the same check fails with another text, but not if another check has the same text")
    func siteAndNotText() throws {
        let text = """
            scenario "Three crashes"
            duration 5s
            cluster
              nodes 3
              run relay
            workload own
              rate 2/s
            timeline
              at 500ms  crash n1 for 100ms
              at 1s     crash n2 for 100ms
              at 2s     crash n3 for 100ms
            expect
              always two-checks
            """
        let scenario = try Scenario.parse(Array(text.utf8), knowing: Tested.vocabulary)
        var counter = ShrinkTests.Counter()
        let shrunk = try #require(Tested.shrink(scenario, seed: 1, budget: 300, observing: &counter))
        #expect(shrunk.scenario.timeline.count == 1)
        #expect(shrunk.report.violation?.text == "crashes: x")
        #expect(shrunk.signature == FailureSignature(shrunk.report))
    }

    @Test("An expectation that fails only because its write is gone is another failure")
    func keepsTheWrite() throws {
        let text = """
            scenario "An isolated node"
            duration 10s
            cluster nodes 4 run gossip
            timeline
              at 1s  isolate n4
              at 2s  set "k" = "v" on n1
            expect at end: all know "k"
            """
        var counter = ShrinkTests.Counter()
        let scenario = try Scenario.parse(Array(text.utf8))
        let shrunk = try #require(MeshSubject.shrink(scenario, seed: 1, budget: 300, observing: &counter))
        #expect(shrunk.scenario.description.contains("set \"k\"") && shrunk.scenario.description.contains("isolate"))
    }
}
