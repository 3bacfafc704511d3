import MeshCore
import Scenarios
import Simulator
import Testing

@Suite("Conditions and windows hold neither by chance nor vacuously")
struct VacuousConditionTests {
    private let split: String = """
        duration 4s
        cluster nodes 5 run gossip
        timeline
          at 100ms partition {n1, n2} | rest
          at 1s set "two" = "v" on n1
          at 1s set "three" = "v" on n3
        expect
        """

    @Test(
        "A random target in a condition is a least number of nodes",
        arguments: [
            ("at end: 40% of nodes know \"two\"", "held"), ("never 40% of nodes know \"two\"", "broken"),
            ("never 60% of nodes know \"two\"", "held"), ("at end: majority know \"three\"", "held"),
            ("at end: majority know \"two\"", "broken"), ("at end: random 2 know \"two\"", "held"),
            ("at end: random 2 of n2..n5 know \"two\"", "broken"), ("at end: {n1, random 1} know \"two\"", "held"),
            ("at end: {n1, random 2} know \"two\"", "broken"),
            ("never minority know \"other\"", "unknown: \"minority\" is a random choice"),
            ("never n1 knows \"typo\"", "unknown: no line sets"),
            ("never n1 knows \"two\" = \"typo\"", "unknown: no line sets"), ("never n1 knows \"three\"", "held"),
            ("at end: converged among n3", "unknown: fewer than two"), ("at end: converged among n3, n4", "held"),
            ("within 1s after set: gossip converged among n3", "unknown: fewer than two"),
        ])
    func counting(expectation: String, expected: String) throws {
        #expect(try verdictAndReasons(split + " " + expectation).hasPrefix(expected))
    }

    @Test(
        "A choice of nodes that cannot be counted is untested, whichever nodes the seed picks",
        arguments: ["at end:", "within 1s after set:"], ["minority", "all but random 3"])
    func uncountable(claim: String, target: String) throws {
        for seed: UInt64 in 1...6 {
            let text = try verdictAndReasons("\(split) \(claim) \(target) know \"three\"", seed: seed)
            #expect(text.hasPrefix("unknown") && text.contains("is a random choice"), "seed \(seed)")
        }
    }

    @Test("The suspicion timeout holds only in the clusters in which it is checked", arguments: [3, 10, 11, 30])
    func suspicionTimeout(nodes: Int) throws {
        let scenario = "duration 30s\ncluster nodes \(nodes) run swim\ntimeline at 5s crash n2\n"
        let expected = nodes <= 10 ? "held" : "unknown: the timeout is not checked"
        #expect(try verdictAndReasons(scenario + "expect always swim-patience").hasPrefix(expected))
    }

    @Test(
        "A gossip workload excuses only the keys that it uses",
        arguments: [("k2", "broken"), ("k3", "unknown: no line sets"), ("k02", "unknown: no line"), ("kye", "unknown")])
    func workloadKeys(key: String, expected: String) throws {
        let scenario = "duration 4s\ncluster nodes 3 run gossip\nworkload gossip clients 2 rate 20/s keys 3\n"
        #expect(try verdictAndReasons(scenario + "expect never n1 knows \"\(key)\"").hasPrefix(expected))
    }

    @Test(
        "Progress needs a proposal, and a new leader's no-op entry is none",
        arguments: [
            ("", "leader for 1s", "unknown: nothing was proposed"),
            ("workload kv until 1s", "leader for 1s", "unknown: nothing was proposed"),
            ("workload kv until 1s", "follower for 1s", "unknown: nothing was proposed"),
            ("workload kv", "leader for 1s", "unknown: nothing was proposed"),
            ("workload kv retry 200ms", "leader for 1s", "held"), ("workload kv", "n1, n2", "broken"),
        ], ["within 2s after crash:", "at end:"])
    func progress(_ run: (clients: String, crash: String, expected: String), claim: String) throws {
        let scenario = "duration 6s\ncluster nodes 3 run raft\n\(run.clients)\ntimeline at 3s crash \(run.crash)\n"
        #expect(try verdictAndReasons(scenario + "expect \(claim) progress").hasPrefix(run.expected))
    }

    @Test(
        "Nodes that never took part are no evidence",
        arguments: [
            ("raft raft voters n1..n3", "workload kv until 5s", "at end: caught up among n4", "n4 is not a member"),
            ("raft", "workload kv on n1\ntimeline at 3s remove n4", "at end: caught up among n4", "n4 is not a member"),
            (
                "raft", "workload kv on n1\ntimeline at 3s remove n4", "at end: converged among n1, n4",
                "n4 is not a member"
            ),
            ("raft", "timeline at 1s crash all", "never leader changes from 3s until 9s", "none of the nodes"),
            ("raft", "timeline at 1s crash all", "never leader elected after crash", "none of the nodes"),
            ("raft", "", "never progress", "nothing was proposed"),
            ("swim", "network loss 100%", "never n1 dead", "no message arrived"),
            ("swim", "network loss 100%", "at end: nobody suspects anyone", "no message arrived"),
            ("heartbeat", "network loss 100%", "within 5s: n1 dead nowhere", "no message arrived"),
            ("raft", "network loss 100%", "leader changes == 0", "no node was elected"),
            ("broadcast", "network loss 100%\nworkload broadcast", "max duplicates < 1", "no message arrived"),
            (
                "gossip", "timeline\n at 1s isolate n1\n at 2s set \"k\" = \"v\" on n1\n at 3s crash all",
                "within 5s after set: converged", "none of the nodes"
            ),
            ("swim", "network loss 100%", "deaths == 0", "no message arrived"),
            ("swim", "timeline at 0s partition n1 | rest", "never n1 dead", "no node ever heard of n1"),
            (
                "gossip", "timeline\n at 1s partition n1, n2 | rest\n at 2s set \"k\" = \"v\" on n1",
                "at end: converged among n3, n4", "no write reached"
            ),
        ])
    func bystanders(run: String, body: String, expectation: String, reason: String) throws {
        let scenario = "duration 40s\ncluster nodes 4 run \(run)\n\(body)\nexpect \(expectation)"
        #expect(try verdictAndReasons(scenario).hasPrefix("unknown: \(reason)"))
    }

    @Test(
        "A condition is about nodes that exist, and in an event, any is one of them",
        arguments: [
            ("never any knows \"k\"", "broken"), ("never any dead everywhere", "broken"),
            ("sometimes any dead somewhere", "held"), ("never paused dead everywhere", "unknown"),
            ("at end: paused dead everywhere", "unknown: it named no node"),
            ("at end: crashed dead everywhere", "held"),
        ])
    func targets(expectation: String, expected: String) throws {
        let timeline = "timeline\n at 3s isolate n1\n at 4s set \"k\" = \"v\" on n1\n at 5s crash n1\n"
        let scenario = "duration 40s\ncluster nodes 3 run swim, gossip\n\(timeline)expect \(expectation)"
        #expect(try verdictAndReasons(scenario).hasPrefix(expected))
    }

    @Test(
        "What clients did before a window does not count in it",
        arguments: [
            ("", "never clients get answers after crash", "held"),
            ("", "sometimes clients get answers after crash", "broken"),
            ("until 2s", "never progress after crash", "unknown: nothing was proposed"),
            ("reads index mix get 100%", "within 1s: progress", "unknown: nothing was proposed"),
        ])
    func beforeWindow(clients: String, expectation: String, expected: String) throws {
        let scenario = "duration 6s\ncluster nodes 3 run raft\nworkload kv \(clients)\ntimeline at 3s crash n1, n2\n"
        #expect(try verdictAndReasons(scenario + "expect \(expectation)").hasPrefix(expected))
    }

    @Test("A leader that steps down after its successor's election is lost too")
    func deposedLeader() throws {
        let scenario = "duration 8s\ncluster nodes 3 run raft\ntimeline at 3s isolate leader for 3s\n"
        #expect(try verdictAndReasons(scenario + "expect never leader lost").hasPrefix("broken"))
    }

    @Test("Nodes that start with empty states have not yet met a deadline")
    func emptyStart() throws {
        let timeline = "timeline\n at 1s isolate n1\n at 2s set \"k\" = \"v\" on n1\n"
        let scenario = "duration 9s\ncluster nodes 3 run gossip\n\(timeline)expect within 5s: converged among n1, n2"
        #expect(try verdictAndReasons(scenario).hasPrefix("broken"))
    }

    @Test(
        "Progress in a window needs a proposal that was made in it",
        arguments: [
            ("never progress from 3s", "held"), ("never progress from 1500ms", "broken"),
            ("never progress after n2 crashed", "held"),
        ])
    func progressInWindow(expectation: String, expected: String) throws {
        let scenario = """
            duration 4s
            cluster nodes 3 run raft
            workload kv clients 2 rate 20/s
            timeline
              at 500ms crash n1 for 100ms
              at 2s crash n2, n3
            expect
            """
        #expect(try verdictAndReasons(scenario + " " + expectation).hasPrefix(expected))
    }

    @Test(
        "A single running node has nothing to converge with",
        arguments: ["gossip", "broadcast", "plumtree"], ["at end:", "within 1s after crash:"])
    func loneNode(name: String, claim: String) throws {
        let workload = name == "gossip" ? "gossip" : "broadcast"
        let scenario = """
            duration 4s
            cluster nodes 3 run \(name)
            workload \(workload) rate 5/s from 1500ms until 2s
            timeline at 1s crash n2, n3
            expect \(claim) converged
            """
        #expect(try verdictAndReasons(scenario).hasPrefix("unknown: fewer than two"))
    }

    @Test(
        "Gossip that is slow because its interval is no longer than a round trip is not broken",
        arguments: [(16, "unknown: "), (30, "held")])
    func shortGossipInterval(seconds: Int, expected: String) throws {
        let scenario = """
            duration \(seconds)s
            cluster nodes 12 run gossip
              gossip interval 50ms push off
            network latency constant 50ms
            workload gossip from 12s until 14500ms
            expect always gossip-convergence
            """
        let verdict = try verdictAndReasons(scenario)
        #expect(verdict.hasPrefix(expected))
        #expect(verdict.contains("round trip") == (expected != "held"))
    }

    @Test(
        "A share that cannot be counted is refused",
        arguments: [
            ("at end: converged among 20% of nodes", "which nodes to ask"),
            ("at end: converged among majority", "which nodes to ask"),
            ("never n1 dead among random 2", "which nodes to ask"), ("never 50% of nodes crashed", "one node"),
            ("at end: leader is 40% of nodes", "cannot be counted"),
            ("at end: all but 40% of nodes know \"k\"", "cannot be counted"),
        ])
    func refusal(expectation: String, hint: String) {
        let text = "scenario \"t\"\nformat 2\ncluster nodes 5 run raft, swim, gossip\nexpect \(expectation)\n"
        let failure = #expect(throws: Scenario.ParseFailure.self) { try Scenario.parse(Array(text.utf8)) }
        #expect(failure?.errors.first?.message.contains(hint) == true)
    }

    @Test(
        "An overlay is connected only by links that pass messages",
        arguments: [
            ("partition {n1, n2} | rest", "within 5s after partition: hyparview converged", "broken"),
            ("partition {n1, n2} | rest for 100ms", "within 5s after partition: hyparview converged", "held"),
            ("partition {n1, n2} | rest", "at end: hyparview converged among n3..n5", "held"),
            ("loss 100%", "within 5s after degrade: hyparview converged", "broken"),
        ])
    func overlay(fault: String, expectation: String, expected: String) throws {
        let body = "duration 8s\ncluster nodes 5 run hyparview\ntimeline at 2s \(fault)\nexpect \(expectation)"
        #expect(try verdictAndReasons(body).hasPrefix(expected))
    }

    @Test(
        "Observers must run long enough, and a state that lasts into a window counts",
        arguments: [
            ("at 0s crash n2", "never n1 dead among n2", "unknown: none of the nodes"),
            ("at 1s pause n2", "never n1 dead among n2", "unknown: the nodes that it asks ran for only 1 s"),
            ("at 0s crash n2, n3", "never n1 dead", "unknown: no node ever heard"),
            ("at 1s pause n2 for 100ms", "never n3 dead among n2", "held"),
            ("at 1s crash n2", "never n2 knows \"k\"", "unknown: none of the nodes"),
            ("at 1s isolate n2", "never n2 knows \"k\"", "held"),
            ("at 1s isolate n1", "never n1 dead from 18s until 19s", "broken"),
            ("at 1s isolate n1", "never n1 dead among n2 from 18s", "broken"),
            ("at 1s isolate n1", "never n2 dead among n3 from 18s until 19s", "held"),
            ("at 1s crash n2", "sometimes n2 crashed from 5s", "held"),
            ("at 1s crash n2 for 1s", "never n2 crashed from 5s", "held"),
            ("at 3s crash n2, n3", "never n2 crashed after n3 crashed", "broken"),
            ("at 3s crash n2, n3", "never n3 crashed after n2 crashed", "broken"),
            ("at 3s crash n2", "never any crashed after n2 crashed", "held"),
        ])
    func observers(fault: String, expectation: String, expected: String) throws {
        let body = """
            duration 20s
            cluster nodes 3 run swim, gossip
            timeline
              \(fault)
              at 2s set "k" = "v" on n1
            expect \(expectation)
            """
        #expect(try verdictAndReasons(body).hasPrefix(expected))
    }

    @Test(
        "Answers at the end must follow the last fault, and a window includes what its event causes",
        arguments: [
            ("at 2s crash n1, n2", "at end: clients get answers", "broken"),
            ("at 3900ms crash all", "at end: clients get answers", "broken"),
            ("at 2s crash leader", "at end: clients get answers", "held"),
            ("at 2s crash leader", "at end: clients of majority get answers", "held"),
            ("at 2s crash leader", "never leader lost after crash", "broken"),
            ("at 2s crash follower", "never leader lost after crash", "held"),
        ])
    func raft(fault: String, expectation: String, expected: String) throws {
        let body = "duration 4s\ncluster nodes 3 run raft\nworkload kv rate 20/s retry 200ms\ntimeline \(fault)"
        #expect(try verdictAndReasons(body + "\nexpect \(expectation)").hasPrefix(expected))
    }

    @Test(
        "Non-members have not caught up, and clients that stopped before the fault say nothing",
        arguments: [
            ("never caught up among n3 after 3s", "unknown"),
            ("at end: caught up among n2, n3", "unknown"),
            ("at end: caught up among n1, n2", "held"),
            ("sometimes caught up among n3 after 3s", "broken"),
            ("sometimes caught up among n2 after 3s", "held"),
            ("at end: clients get answers", "unknown"),
        ])
    func removedMember(expectation: String, expected: String) throws {
        let body = "duration 5s\ncluster nodes 3 run raft\nworkload kv rate 20/s until 1s\ntimeline at 2s remove n3"
        #expect(try verdictAndReasons(body + "\nexpect \(expectation)").hasPrefix(expected))
    }

    @Test(
        "Empty states have not converged",
        arguments: [("", "broken"), ("timeline at 1s set \"k\" = \"v\" on n1\n", "held")])
    func emptyStates(timeline: String, expected: String) throws {
        let body = "duration 3s\ncluster nodes 3 run gossip\n\(timeline)expect sometimes converged"
        #expect(try verdictAndReasons(body).hasPrefix(expected))
    }

    @Test("A report names the forbidden event, and clients that do not retry")
    func report() throws {
        let text = """
            scenario "t"
            format 2
            duration 6s
            cluster nodes 5 run raft
            workload kv clients 3 rate 20/s keys 2
            timeline at 3s crash leader
            expect
              within 2s after crash: clients get answers
              never leader lost after crash

            """
        var run = Run(try Scenario.parse(Array(text.utf8)), seed: 1)
        _ = run.advance()
        let outcomes = run.report.outcomes
        #expect("\(outcomes[0])".contains("do not retry"))
        guard case .broken(let violation) = outcomes[1].result else {
            Issue.record("it held")
            return
        }
        #expect(violation.evidence.map(\.text) == ["stops leading"])
    }
}
