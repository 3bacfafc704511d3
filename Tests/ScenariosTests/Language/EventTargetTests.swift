import MeshCore
import Scenarios
import Testing

@Suite("The targets of events, and events that cannot occur")
struct EventTargetTests {
    private func verdict(_ fault: String, _ expectation: String, nodes: Int = 3) throws -> String {
        try verdictAndReasons(
            "duration 20s\ncluster nodes \(nodes) run raft, swim\ntimeline \(fault)\nexpect \(expectation)")
    }

    @Test(
        "A node keeps its role while it is down, and a follower is what gets elected",
        arguments: [
            ("crash leader", "never follower elected after 1s", "broken"),
            ("crash follower", "never follower elected after 1s", "held"),
            ("crash leader", "never leader dead", "broken"),
            ("crash leader", "never follower dead", "held"),
            ("crash follower", "never follower dead", "broken"),
            ("crash follower", "never leader dead", "held"),
            ("crash follower", "never follower crashed after 3s", "broken"),
            ("crash leader", "never follower crashed after 3s", "held"),
            ("pause leader", "never leader paused after 3s", "broken"),
            ("pause leader for 3s", "never leader resumed", "broken"),
            ("restart leader", "never leader restarted", "broken"),
            ("restart leader", "never follower restarted", "held"),
        ])
    func roles(fault: String, expectation: String, expected: String) throws {
        #expect(try verdict("at 2s \(fault)", expectation).hasPrefix(expected))
    }

    @Test(
        "An event that the scenario rules out is not tested",
        arguments: [
            ("at 2s pause n2", "never n1 paused", "no line of the timeline pauses n1"),
            ("at 2s crash n2, n3 for 1s", "never n1 restarted", "no line of the timeline crashes n1"),
            ("at 2s crash n1", "never snapshot taken", "not set to take snapshots"),
            ("at 2s crash n1", "snapshots == 0", "not set to take snapshots"),
            ("at 2s crash n1", "never asleep", "not set to quiesce"),
            ("at 2s isolate n1", "refused starts == 0", "there were no crashes"),
            ("at 0s crash all", "never term > 3", "no message arrived"),
            ("at 2s crash all", "never commit > 100 after 3s", "was running"),
        ])
    func ruledOut(fault: String, expectation: String, reason: String) throws {
        let text = try verdict(fault, expectation)
        #expect(text.hasPrefix("unknown") && text.contains(reason), "\(text)")
    }

    @Test(
        "A rate or a mean is compared with its fraction",
        arguments: [
            ("crashes per node == 0", "broken"), ("crashes per second > 0", "held"), ("crashes per node < 1", "held"),
            ("mean raft log length == 1", "broken"), ("mean raft log length > 1", "held"),
        ])
    func fractions(expectation: String, expected: String) throws {
        let faults = "\n  at 1s crash follower for 1s\n  at 3s isolate follower\n  at 4s propose \"x\" on leader"
        #expect(try verdict(faults, expectation).hasPrefix(expected))
    }

    @Test(
        "Only a write of the named key and value gives a node something to know",
        arguments: [
            ("crash n2", #"never n2 knows "b""#, "unknown"), ("crash n2", #"never n2 knows "a" = "2""#, "unknown"),
            ("isolate n2", #"never n2 knows "b" until 2500ms"#, "unknown"),
            ("isolate n2", #"never n2 knows "b""#, "held"),
        ])
    func otherWrites(fault: String, expectation: String, expected: String) throws {
        let body = """
            duration 6s
            cluster nodes 2 run gossip
            timeline
              at 1s set "a" = "1" on n1
              at 2s \(fault)
              at 3s set "b" = "1" on n1
              at 3s set "a" = "2" on n1
            expect \(expectation)
            """
        #expect(try verdictAndReasons(body).hasPrefix(expected))
    }

    @Test(
        "A run that was cut short might still have met its expectation",
        arguments: ["sometimes leader changes", "failure raft-safety"])
    func cutShort(expectation: String) throws {
        let body = "duration 6s\nbudget events 50\ncluster nodes 3 run raft\ntimeline at 2s crash leader\n"
        #expect(try verdictAndReasons(body + "expect \(expectation)").hasPrefix("unknown"))
    }

    @Test(
        "Waiting clients count against progress only if the group is not ready",
        arguments: [("isolate n3 for 2s", "unknown"), ("isolate n3 for 2s\n  at 2s crash n1, n2", "broken")])
    func waitingClients(fault: String, expected: String) throws {
        let body = "duration 6s\ncluster nodes 3 run raft\nworkload kv clients 3 rate 30/s\ntimeline at 1s \(fault)\n"
        #expect(try verdictAndReasons(body + "expect within 2s after heal: progress").hasPrefix(expected))
    }

    @Test(
        "A write that reaches no other node tests what the others know",
        arguments: [#"timeline at 2s set "k0" = "v" on n1"#, "workload gossip keys 1 on n1"])
    func isolatedWriter(writes: String) throws {
        let body = "duration 6s\ncluster nodes 2 run gossip\nnetwork loss 100%\n\(writes)\n"
        #expect(try verdictAndReasons(body + #"expect never n2 knows "k0""#).hasPrefix("held"))
    }

    @Test("A single node has no rival")
    func singleNode() throws {
        #expect(try verdict("at 2s restart n1", "never leader changes", nodes: 1).contains("only one node"))
    }
}
