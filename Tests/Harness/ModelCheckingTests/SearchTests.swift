import Foundation
import MeshCore
import MeshTesting
import ModelChecking
import Scenarios
import Simulator
import Testing

@Suite("The states that a search visits, and its counterexamples")
struct SearchTests {
    @Test("Two-phase commit has the published number of states", arguments: [(3, 288), (5, 8_832)])
    func publishedCounts(resources: Int, states: Int) throws {
        let result = try TwoPhase.search(TwoPhase.scenario(resources: resources)) {
            $0.removeBounds()
            $0.isReducing = false
        }
        #expect(result.verdict == .held)
        #expect(result.statistics.states == states)
    }

    @Test("A checker that reads the nodes sees the same states, and finds the same violation")
    func inspectingChecker() throws {
        let result = try InspectedTwoPhase.search(TwoPhase.scenario(resources: 3)) { $0.removeBounds() }
        #expect(result.verdict == .held)
        #expect(result.statistics.states == 288)
        let broken = TwoPhase.scenario(resources: 2, missingVotes: 1)
        #expect(try InspectedTwoPhase.search(broken) { $0.removeBounds() }.steps?.count == 5)
        #expect(try TwoPhase.search(broken) { $0.removeBounds() }.steps?.count == 5)
    }

    @Test("Symmetry leaves one state of each class")
    func symmetry() throws {
        let result = try TwoPhase.search(TwoPhase.scenario(resources: 3)) {
            $0.removeBounds()
            ($0.isReducing, $0.symmetricNodes) = (false, nodes(2...4))
        }
        #expect(result.verdict == .held)
        #expect(result.statistics.states == 80)
    }

    @Test(
        "Each mistake in Paxos needs its fault, and gives a file that replays",
        arguments: [
            ("adopts-values off", 0, 0, 1), ("persists-promises off", 1, 0, 1), ("counts-voters-once off", 0, 2, 2),
        ])
    func paxosMistakes(setting: String, crashes: Int, duplicates: Int, acceptors: Int) throws {
        func search(_ setting: String, hasFaults: Bool) throws -> ExploreResult {
            try Paxos.search(Paxos.scenario(acceptors: acceptors, setting)) {
                ($0.crashes, $0.duplicates) = hasFaults ? (crashes, .atMost(duplicates)) : (0, .atMost(0))
            }
        }
        let counterexample = try #require(try search(setting, hasFaults: true).counterexample)
        let report = try Paxos.replay(counterexample.scenario.description)
        #expect(report.verdict == .broken)
        #expect(report.violation == counterexample.violation)
        #expect(try Paxos.parse(counterexample.scenario.description) == counterexample.scenario)
        #expect(try search("", hasFaults: true).verdict == .held)
        if crashes + duplicates > 0 { #expect(try search(setting, hasFaults: false).verdict == .held) }
    }

    @Test("A stale read is found in two steps, in which the history keeps its order")
    func linearizability() throws {
        let stale = try Replicas.search(Replicas.scenario("keys 5"))
        #expect(stale.steps == ["request n1 \"put\"", "request n2 \"get\" client 2"])
        #expect(stale.counterexample?.violation.property.description == "linearizable")
        let primary = try Replicas.search(Replicas.scenario("on n1  mix put 40% get 40% cas 20%")) { $0.requests = 3 }
        #expect(primary.verdict == .held)
    }

    @Test("A store does not pass while one operation of the mix never succeeds")
    func ignoredOperation() throws {
        let result = try Replicas.search(Replicas.scenario("on n1  mix put 40% get 40% delete 20%"))
        #expect(result.verdict == .unknown)
        #expect(result.unknownReasons.contains { $0.hasSuffix("no \"delete\" succeeded") })
    }

    @Test("Counts and counterexamples do not depend on the number of threads", arguments: ["", "adopts-values off"])
    func threads(setting: String) throws {
        let results = try [1, 3].map { jobs in
            try Paxos.search(Paxos.scenario(acceptors: 2, setting)) { ($0.jobs, $0.crashes) = (jobs, 1) }
        }
        #expect(results[0].steps == results[1].steps)
        #expect(results[0].statistics.states == results[1].statistics.states)
        #expect(results[0].statistics.executions == results[1].statistics.executions)
    }

    @Test("Raft elects a leader and commits without a violation")
    func raft() throws {
        let text = "scenario \"Raft\"\nformat 2\ncluster\n nodes 2\n run raft\nexpect\n always raft-safety"
        let result = try MeshSubject.search(text) { $0.timeouts = .atMost(1) }
        #expect(result.unknownReasons == [])
        #expect(result.verdict == .held)
    }

    @Test("From Swift Testing, a pass returns its states, and a violation or an unknown verdict is an issue")
    func swiftTesting() throws {
        let text = TwoPhase.scenario(resources: 3)
        #expect(try explore(InspectedTwoPhase.self, text, timeouts: .max, duplicates: .max, memoryBytes: .max) == 288)
        try withKnownIssue {
            try explore(Replicas.self, Replicas.scenario("keys 1"), memoryBytes: .max)
        } matching: {
            $0.description.contains("these steps break linearizable")
        }
        try withKnownIssue {
            try explore(TwoPhase.self, text, timeouts: 0, memoryBytes: .max)
        } matching: {
            $0.description.contains("the verdict is unknown")
        }
    }

    @Test(
        "The large models",
        .enabled(if: ProcessInfo.processInfo.environment["MESH_EXPLORE_JOBS"] != nil, "MESH_EXPLORE_JOBS is not set"))
    func largeModels() throws {
        let jobs = try #require(ProcessInfo.processInfo.environment["MESH_EXPLORE_JOBS"].flatMap { Int($0) })
        func measure<Tested: Subject>(_: Tested.Type, _ text: String, isReducing: Bool) throws -> Int {
            let start = ContinuousClock.now
            let result = try Tested.search(text) {
                $0.removeBounds()
                ($0.isReducing, $0.hasInstantDisks, $0.jobs) = (isReducing, true, jobs)
            }
            print(Tested.name, isReducing ? "reduced" : "unreduced", result.statistics, ContinuousClock.now - start)
            #expect(result.verdict == .held)
            return result.statistics.states
        }
        #expect(try measure(TwoPhase.self, TwoPhase.scenario(resources: 8), isReducing: false) == 1_745_408)
        let paxos = Paxos.scenario(acceptors: 3, proposers: 3)
        // SPIN finds the same numbers for the models in Tests/Harness/Promela, besides the state before its processes
        // start.
        #expect(try measure(Paxos.self, paxos, isReducing: false) == 1_712_384)
        #expect(try measure(Paxos.self, paxos, isReducing: true) < 1_712_384)
    }
}
