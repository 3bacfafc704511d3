import MeshCore
import Scenarios
import Simulator
import Testing

@Suite("The playground")
struct PlaygroundTests {
    private static let text = """
        # Kept as it is written.
        scenario "a run to play with"
        seeds 1..20

        cluster
          nodes 3..5   # drawn
          run raft, gossip

        network
          latency 1ms..5ms
          loss 0%..4%

        workload kv
          clients 2
          rate 50/s

        timeline
            at 1s  partition random 1 | rest for 300ms

            # A line about the next one.
            when leader elected after 700ms crash random follower losing unsynced for 1s

        expect
          always raft-safety
        """

    /// A run of a string from the beginning to the end.
    private static func replay(_ source: [UInt8], seed: UInt64, cell: Int = 0) throws -> Report {
        var run = Run(try Scenario.parse(source).cells[cell].scenario, seed: seed)
        _ = run.advance()
        return run.report
    }

    /// Plays a run to the end in slices, doing something at each of these milliseconds.
    private static func play(
        _ text: String, seed: UInt64, cell: Int = 0, _ actions: [(at: Int64, what: String)]
    ) throws -> Playground {
        var playground = try Playground(Array(text.utf8), seed: seed, cell: cell)
        for action in actions {
            while playground.run.now < .zero + .milliseconds(action.at) {
                let next = playground.run.now + .milliseconds(16)
                _ = playground.debugger.go(to: min(next, .zero + .milliseconds(action.at)))
            }
            _ = try playground.perform(action.what)
        }
        playground.debugger.finish()
        return playground
    }

    private static let actions: [(at: Int64, what: String)] = [
        (900, "crash leader"), (901, "cut n1 <-> n2"), (1_000, "pause n3"), (1_400, "partition halves for 200ms"),
        (2_000, "resume n3"), (2_000, "restart crashed"), (2_500, "uncut n1 <-> n2"), (9_990, "crash random follower"),
    ]

    @Test("A playground session replays from its text to the same digest and verdict", arguments: 1...6)
    func replays(seed: UInt64) throws {
        let playground = try Self.play(Self.text, seed: seed, Self.actions)
        let replayed = try Self.replay(playground.source, seed: seed)
        #expect(playground.run.report.digest == replayed.digest)
        #expect(playground.run.report.events == replayed.events && playground.run.report.end == replayed.end)
        #expect(playground.run.report.checkedVerdict == replayed.checkedVerdict)
        let untouched = try Self.replay(Array(Self.text.utf8), seed: seed)
        #expect(replayed.digest != untouched.digest)
    }

    @Test("A cell of a table, a first start and a disk fault replay as well")
    func rareLines() throws {
        let text = Self.text + "\n\nvary loss 0%, 5%\n"
        let actions: [(at: Int64, what: String)] = [(700, "failed fsync on n2 for 100ms"), (800, "crash n1")]
        let playground = try Self.play(text, seed: 2, cell: 1, actions)
        #expect(playground.run.report.digest == (try Self.replay(playground.source, seed: 2, cell: 1).digest))
        var other = try Playground(Array(Self.text.utf8), seed: 2)
        _ = other.debugger.go(to: .zero + .seconds(1))
        // It would not have been there from the beginning.
        #expect(throws: Debugger.Failure.self) { try other.perform("start n2") }
    }

    @Test("An action is appended to the timeline at a round time, and the rest of the text is unchanged")
    func textStays() throws {
        var playground = try Playground(Array(Self.text.utf8), seed: 3)
        _ = playground.debugger.go(to: .zero + .milliseconds(1_234))
        let line = try playground.perform("crash n2")
        var rows = String(decoding: playground.source, as: UTF8.self).split(
            separator: "\n", omittingEmptySubsequences: false)
        let added = rows.remove(at: line - 1)
        #expect(rows.joined(separator: "\n") == Self.text)
        #expect(line == 22 && added.hasPrefix("    at 1.23") && added.hasSuffix("s crash n2") && added.count < 28)
        var bare = try Playground(Array("scenario \"bare\"\ncluster\n  nodes 3\n  run raft\n\n".utf8))
        #expect(try bare.perform("crash n1") == 7)
        let expected = "scenario \"bare\"\ncluster\n  nodes 3\n  run raft\n\ntimeline\n  at "
        #expect(String(decoding: bare.source, as: UTF8.self).hasPrefix(expected))
    }

    @Test("Going back keeps earlier actions, and new actions replay too")
    func back() throws {
        var playground = try Playground(Array(Self.text.utf8), seed: 4)
        _ = playground.debugger.go(to: .zero + .seconds(2))
        _ = try playground.perform("pause n1")
        let digest = playground.run.simulation.digest
        let time = playground.run.now
        _ = playground.debugger.go(to: .zero + .seconds(6))
        playground.debugger.back(to: .zero + .seconds(1))
        #expect(playground.run.now == .zero + .seconds(1))
        _ = playground.debugger.go(to: time)
        #expect(playground.run.simulation.digest == digest)
        _ = try playground.perform("resume n1")
        playground.debugger.finish()
        #expect(playground.run.report.digest == (try Self.replay(playground.source, seed: 4).digest))
    }

    @Test("A page receives each error with its position, and the state of the run")
    func page() throws {
        let wrong = Playground.check(Array("scenario \"a\"\nclutser\n  nodes 3\n".utf8)).text
        #expect(wrong.contains(#"{"line":2,"column":1,"length":7,"#) && wrong.contains(#""suggestion":"cluster""#))
        let right = Playground.check(Array(Self.text.utf8)).text
        #expect(right.contains(#""seed":"1","cells":[""],"kinds":["raft."#) && right.hasSuffix(#"],"errors":[]}"#))
        var playground = try Playground(Array(Self.text.utf8), seed: 3)
        _ = playground.debugger.go(to: .zero + .milliseconds(900))
        _ = try playground.perform("cut n1 -> n2")
        let frame = playground.frame.text
        #expect(frame.contains(#""role":"leader""#) && frame.contains(#""cuts":[[1,2]]"#))
        #expect(frame.contains(playground.run.simulation.digest.description))
        #expect(Playground.messageKinds.contains("raft.vote") && Playground.messageKinds.contains("gossip.summary"))
        #expect(playground.inspect(NodeID(1)).text.contains("in term"))
    }
}
