import MeshCore
import Scenarios
import Simulator
import Testing

/// Runs every seed of a scenario of three nodes.
private func sweep(
    _ body: String, nodes: Int = 3, run protocols: String = "raft, gossip", seeds: ClosedRange<UInt64> = 1...2,
    format: Int = 2
) throws -> Sweep {
    let head = "scenario \"a test\"\nformat \(format)\nseeds \(seeds.lowerBound)..\(seeds.upperBound)\nduration 8s\n"
    let cluster = "cluster\n  nodes \(nodes)\n  run \(protocols)\n"
    let scenario = try Scenario.parse(Array((head + cluster + body + "\n").utf8))
    var sweep = Sweep(scenario)
    for seed in seeds {
        var run = Run(scenario, seed: seed)
        _ = run.advance()
        sweep.add(run.report)
    }
    return sweep
}

@Suite("A run holds only if it tested its expectations")
struct UntestedTests {
    @Test(
        "A line of the timeline that never had an effect gives the verdict unknown",
        arguments: [
            ("at 0s crash leader", "no node led at 0s"),
            ("at 1s crash n1\n  at 2s crash random 1 of n1", "its nodes were down or paused already at 2s"),
            ("at 2s crash n1 before sync 100000", "the disk did not come to the operation that it waits for"),
            ("at 2s failed read on n1", "the disk did not come to the operation that it waits for"),
            (
                "at 2s crash n1 before sync 100000\n  at 3s heal everything",
                "the disk did not come to the operation that it waits for"
            ),
            ("whenever snapshot installed crash n1", "\"snapshot installed\" did not happen"),
            ("at 0s transfer leadership", "no node led at 0s"),
            ("at 2s isolate all", "no node was on the other side at 2s"),
            ("at 2s promote n1", "it was refused at 2s: changes nothing"),
        ])
    func untestedLine(timeline: String, reason: String) throws {
        let sweep = try sweep("timeline\n  \(timeline)\nexpect\n  always raft-safety")
        #expect(sweep.ineffectiveLines.map(\.reason) == [reason])
        #expect(sweep.verdict(isComplete: true) == .unknown)
        #expect(sweep.verdict(isComplete: false) == .unknown)
        #expect(sweep.verdict(ofCell: true) == .held)
    }

    @Test(
        "An expectation that nothing could have broken gives the verdict unknown",
        arguments: [
            ("within 2s after crash: one leader", "\"crash\" did not happen"),
            ("within 7s after isolate: no leader", "the run ended before 7s were over"),
            ("always linearizable", "no client got an answer, so there is nothing to check"),
            ("always exactly-once", "no client got an answer, so there is nothing to check"),
            ("always gossip-safety", "no value was written"),
            ("always raft-one-change", "the Raft group did not change"),
            ("never any crashed", "no node went down"),
            ("never n1 restarted", "no node went down"),
            ("never leader paused", "no node was paused"),
            ("never any stopped", "no disk did anything wrong"),
            ("never snapshot installed", "no node took a snapshot"),
            ("never transfer", "no line of the timeline does that"),
            ("at end: converged", "no value was written"),
            ("digest 9 6d6573685f763031", "seed 9 is none of the file's seeds"),
        ])
    func untested(expectation: String, reason: String) throws {
        let sweep = try sweep("timeline\n  at 2s isolate follower for 1s\nexpect\n  \(expectation)")
        let untested = sweep.untested(isComplete: true)
        #expect(untested.map(\.reason) == [reason])
        #expect(untested.allSatisfy { $0.location.line > 0 && !$0.advice.isEmpty })
        #expect(sweep.verdict(isComplete: true) == .unknown)
        #expect(sweep.verdict(isComplete: false) == .unknown)
    }

    @Test(
        "What a faulty protocol could have broken was tested",
        arguments: [
            "always raft-safety", "always raft-settles", "never follower crashed",
            "never any refused", "within 2s after crash: one leader", "at end: caught up", "at end: one leader",
            "elections <= 9", "always gossip-safety", "never all know \"gone\" from 3s",
            "at end: nobody knows \"gone\"",
        ])
    func tested(expectation: String) throws {
        let timeline = """
            timeline
              at 1s  set "gone" = "1" on n1
              at 2s  delete "gone" on n1
              at 3s  crash leader for 500ms

            """
        let sweep = try sweep(timeline + "expect\n  \(expectation)")
        #expect(sweep.untested(isComplete: true).isEmpty)
        #expect(sweep.verdict(isComplete: true) == .held)
    }

    @Test("A key with a typo is known to nobody, which tests nothing")
    func unknownKey() throws {
        let timeline = "timeline\n  at 1s set \"session\" = \"1\" on n1\nexpect\n"
        let sweep = try sweep(timeline + "  at end: nobody knows \"sesion\"")
        #expect(sweep.untested(isComplete: true).map(\.reason) == ["no line sets \"sesion\""])
    }

    @Test("One seed that tests a line is enough, and a line may wait for what the file forbids")
    func oneSeed() throws {
        let chance = "timeline\n  at 3s crash random 1 for 1s\n  when n2 crashed pause n1 for 100ms\nexpect\n"
        let rare = chance + "  within 2s after n2 crashed: one leader"
        #expect(try sweep(rare + "\n  always raft-safety", seeds: 1...12).verdict(isComplete: true) == .held)
        // By itself, it leaves most runs without any check.
        #expect(try sweep(rare, seeds: 1...12).verdict(isComplete: true) == .unknown)
        let forbidden = "timeline\n  when snapshot installed crash n2\nexpect\n  never snapshot installed"
        let sweep = try sweep("  raft snapshot-after 5\nworkload kv\n" + forbidden, seeds: 1...1)
        #expect(sweep.verdict(isComplete: true) == .held)
    }

    @Test(
        "A condition on all running nodes is not tested when none runs",
        arguments: ["n1 dead everywhere", "n1 alive everywhere", "nobody suspects anyone"])
    func nobodyLeft(condition: String) throws {
        let sweep = try sweep("timeline\n  at 3s crash all\nexpect\n  at end: \(condition)", run: "swim")
        #expect(sweep.untested(isComplete: true).map(\.reason) == ["no node was up at the end"])
    }

    @Test("A repeated line without an effect is reported, also after clients were refused")
    func repeatedInVain() throws {
        let timeline = "timeline\n  at 2s crash n1\n  every 1s from 3s until 5s crash n1\nexpect\n  always raft-safety"
        let sweep = try sweep("workload propose\n  rate 50/s\n" + timeline, run: "raft")
        #expect(sweep.ineffectiveLines.map(\.reason) == ["its nodes were down or paused already at 3s"])
    }

    @Test("Links that a line opens in part count as opened")
    func openedInPart() throws {
        let timeline = "timeline\n  at 2s cut n1 -> n2, n3\n  at 4s uncut n1 -> n3\nexpect\n  always raft-safety"
        #expect(try sweep(timeline).ineffectiveLines.isEmpty)
    }

    // MARK: - Verdicts of lines that people write

    @Test(
        "Lines that people write mean what they say",
        arguments: [
            ("at 2s crash n1..n3\n  at 4s start n1..n3", "restarts == 3\n  at end: one leader", Verdict.held),
            ("at 2s restart n1\n  at 3s restart n2\n  at 4s restart n3", "crashes == 3\n  restarts == 3", .held),
            ("at 1s crash n1\n  at 2s crash random 1", "crashes == 2", .held),
            ("at 0s crash leader", "within 2s after crash: one leader", .unknown),
            ("at 0s crash leader\n  at 3s crash n1 for 1s", "within 2s after crash: one leader", .unknown),
            ("at 2s crash leader", "never leader crashed", .broken),
            ("at 3s crash n1, n2\n  at 4s propose \"x\" on n3", "at end: progress", .broken),
            ("at 3s partition n1 | n2 | n3", "within 1ns after partition: one leader", .broken),
            ("at 3s isolate leader", "within 50ms after isolate: one leader", .broken),
            ("at 2s pause leader for 1s", "never leader paused", .broken),
            ("at 2s crash follower", "never follower crashed", .broken),
            ("at 2s crash n2", "never random 1 crashed", .broken),
            ("at 2s crash follower", "never leader crashed", .held),
            ("at 2s crash leader\n  when leader crashed pause n1..n3 for 9ms", "sometimes any paused", .held),
            ("at 1s crash n1 for 4s\n  at 2s restart n1\n  at 3s crash n1", "restarts == 1", .held),
            ("at 1s cut n1 <-> n2\n  at 2s uncut n2 <-> n1", "sometimes all clear", .held),
        ])
    func meaning(timeline: String, expectations: String, verdict: Verdict) throws {
        let sweep = try sweep("timeline\n  \(timeline)\nexpect\n  \(expectations)", run: "raft")
        #expect(
            sweep.verdict(isComplete: true) == verdict, "\(sweep.ineffectiveLines) \(sweep.untested(isComplete: true))")
    }

    // MARK: - Within

    @Test(
        "In format 2 a condition must last or come back after the event; in format 1 it may just have been true",
        arguments: [
            // Nobody can elect.
            ("partition n1, n2 | n3, n4 | n5", "within 3s after partition: one leader", Verdict.broken, Verdict.held),
            ("partition {leader, follower} | rest", "within 3s after partition: one leader", .held, .held),
            ("partition leader | rest for 500ms", "within 3s after partition: one leader", .held, .held),
            ("isolate follower", "within 3s after isolate: one leader", .held, .held),
            ("crash leader", "within 2s after crash: one leader", .held, .held),
            ("crash random 3", "within 2s after crash: no leader", .held, .held),
        ])
    func recovery(action: String, expectation: String, verdict: Verdict, before: Verdict) throws {
        let text = "workload kv\n  rate 50/s\ntimeline\n  at 2s \(action)\nexpect\n  \(expectation)"
        #expect(try sweep(text, nodes: 5, run: "raft").verdict(isComplete: true) == verdict)
        #expect(try sweep(text, nodes: 5, run: "raft", format: 1).verdict(isComplete: true) == before)
    }

    @Test("The deadline for recovering from a later fault starts at that fault")
    func laterFault() throws {
        let late = "timeline\n  at 2s isolate follower for 100ms\n  at 3900ms crash leader\nexpect\n"
        #expect(try sweep(late + "  within 2s after isolate: one leader").verdict(isComplete: true) == .held)
        let lost = "timeline\n  at 2s isolate follower for 100ms\n  at 3s crash n1..n2\nexpect\n"
        #expect(try sweep(lost + "  within 2s after isolate: one leader").verdict(isComplete: true) == .broken)
        let chaos = "timeline\n  chaos crashes every 1s lasting 300ms from 1s until 5s\nexpect\n"
        #expect(try sweep(chaos + "  within 2s after crash: one leader").verdict(isComplete: true) == .held)
    }

    // MARK: - Workloads

    @Test("Clients that wait for answers miss their rate, and the report says by how much and why")
    func pace() throws {
        let slow = "network\n  latency 50ms\nworkload kv\n  rate 1000/s\n  from 1s until 6s\n"
        let pace = try #require(try sweep(slow, run: "raft").throughputs.first)
        #expect(pace.askedRate.description == "1000/s")
        #expect(pace.reachedRate.millihertz < 12_000)
        let shortfall = try #require(pace.shortfall)
        #expect(shortfall.reason == "its client waits for an answer before the next operation")
        let enough = "network\n  latency 1ms\nworkload kv\n  clients 4  rate 50/s\n  from 1s\n"
        #expect(try sweep(enough, run: "raft").throughputs.allSatisfy { $0.shortfall == nil })
    }
}
