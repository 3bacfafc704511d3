import MeshCore
import Scenarios
import Simulator
import Testing

/// Runs a timeline on three healthy Raft nodes, against these expectations.
private func verdict(_ timeline: String, expect: String, duration: String = "8s") throws -> Verdict {
    try run(
        "duration \(duration)\ncluster\n  nodes 3\n  run raft\ntimeline\n\(timeline)\nexpect\n\(expect)\n"
    ).verdictOfTestedLines
}

@Suite("What a line of the timeline means")
struct TimelineTests {
    @Test(
        "A target in an event means the nodes as they were when it happened",
        arguments: [
            ("crash leader for 1s", "leader crashed"), ("pause leader for 1s", "leader paused"),
            ("crash follower for 1s", "follower crashed"), ("crash n1 for 1s", "random 1 crashed"),
            ("crash follower for 1s", "all but leader crashed"), ("crash leader for 1s", "{leader, n1..n3} crashed"),
            ("crash n1 for 1s", "crashed restarted"), ("pause n1 for 1s", "paused resumed"),
            ("restart leader", "leader crashed"),
        ])
    func momentOfEvents(action: String, event: String) throws {
        #expect(try verdict("  at 2s \(action)", expect: "  never \(event)") == .broken)
        #expect(try verdict("  at 2s \(action)", expect: "  within 1s after \(event): no leader") != .unknown)
        let reaction = "  at 2s \(action)\n  when \(event) set \"seen\" = \"yes\" on all"
        let report = try run(
            "duration 6s\ncluster\n  nodes 3\n  run raft, gossip\ntimeline\n\(reaction)\nexpect\n"
                + "  sometimes set \"seen\"\n")
        #expect(report.outcomes[0].occurrences == 1)
    }

    @Test(
        "A target in an event means nobody else",
        arguments: [
            ("crash follower for 1s", "leader crashed"), ("crash leader for 1s", "follower crashed"),
            ("pause follower for 1s", "leader paused"), ("crash leader for 1s", "previous leader crashed"),
            ("crash leader for 1s", "all but leader crashed"), ("crash n1 for 1s", "paused crashed"),
        ])
    func nobodyElse(action: String, event: String) throws {
        #expect(try verdict("  at 2s \(action)", expect: "  never \(event)") == .held)
    }

    @Test("The end of an old fault leaves a later one alone")
    func endsOnlyItsOwn() throws {
        let crash = "  at 1s crash n1 for 3s\n  at 2s restart n1\n  at 3s crash n1"
        #expect(try verdict(crash, expect: "  restarts == 1\n  crashes == 2") == .held)
        let pause = "  at 1s pause n1 for 3s\n  at 2s resume n1\n  at 3s pause n1"
        #expect(try verdict(pause, expect: "  never any resumed") == .broken)
        #expect(try verdict(pause + "\n  when n1 resumed after 1500ms crash n2", expect: "  crashes == 1") == .held)
        #expect(try verdict(pause + "\n  whenever n1 resumed crash n2 for 100ms", expect: "  crashes == 1") == .held)
        // The node was down before this line, which therefore has nothing to undo.
        let down = "  at 1s crash n1\n  at 2s crash n1..n2 for 1s"
        #expect(try verdict(down, expect: "  restarts == 1") == .held)
        // The slower pace holds until its own line ends.
        let slow = "  at 1s slow n1 by 2x for 6s\n  at 2s slow n1 by 10x for 1s"
        #expect(try verdict(slow, expect: "  never all clear", duration: "6s") == .held)
    }

    @Test("A restart stops a node that runs, and a start brings back one that crashed")
    func startsAgain() throws {
        let rolling = "  at 2s restart n1\n  at 3s restart n2\n  at 4s restart n3"
        #expect(try verdict(rolling, expect: "  restarts == 3\n  crashes == 3\n  at end: one leader") == .held)
        let all = "  at 2s crash n1..n3\n  at 4s start n1..n3"
        #expect(
            try verdict(all, expect: "  within 1s: one leader\n  restarts == 3\n  at end: one leader") == .held)
        #expect(try verdict("  at 2s crash leader\n  at 4s start all", expect: "  restarts == 1") == .held)
        #expect(
            try verdict("  whenever n3 crashed after 1s start n3\n  at 2s crash n3", expect: "  restarts == 1") == .held
        )
        // Nothing happened to this one before.
        #expect(try verdict("  at 2s crash all\n  at 4s start n3", expect: "  crashes == 2\n  restarts == 0") == .held)
    }

    @Test(
        "Cuts and clogs end whichever way their links are written",
        arguments: [
            ("cut n1 <-> n2", "uncut n2 <-> n1"), ("cut n1 -> n2", "uncut n1 <-> n2"),
            ("cut {n1, n2} -> n3", "uncut n1 -> n3, n2"), ("clog n1 <-> n2", "unclog n2 <-> n1"),
            ("cut n1 -> n2", "uncut all -> all"),
        ])
    func opensLinks(cut: String, uncut: String) throws {
        let clear = "  sometimes all clear"
        let isWhole = cut != "cut {n1, n2} -> n3"
        let timeline = "  at 1s \(cut)\n  at 2s \(uncut)"
        var run = try prepare(
            "duration 3s\ncluster\n  nodes 3\n  run raft\ntimeline\n\(timeline)\nexpect\n\(clear)\n")
        _ = run.advance()
        #expect(run.report.outcomes[0].occurrences == (isWhole ? 1 : 0))
        #expect(!run.simulation.network.isCut(from: 0, to: 2))
        #expect(run.simulation.network.isCut(from: 1, to: 2) == !isWhole)
    }
}
