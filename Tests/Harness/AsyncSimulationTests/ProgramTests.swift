import AsyncSimulation
import Foundation
import MeshCore
import Scenarios
import Simulator
import Synchronization
import Testing

@Suite("Async programs on simulated nodes")
struct ProgramTests {
    private func scenario(_ lines: String = "duration 2s") throws -> Scenario {
        let text = "scenario \"t\"\nformat 2\ncluster\n  nodes 3\n  run rumour\nnetwork\n  latency 1ms..5ms\n\(lines)\n"
        return try Scenario.parse([UInt8](text.utf8), knowing: RumorProgram.vocabulary)
    }

    private func report(_ scenario: Scenario, seed: UInt64) -> Report {
        var run = BasicRun<RumorProgram>(scenario, seed: seed)
        while !run.advance() {}
        return run.report
    }

    @Test("The same seed gives the same run, and a different seed a different run")
    func seeds() throws {
        let scenario = try scenario()
        let reports = [1, 1, 2].map { report(scenario, seed: $0) }
        #expect(reports[0].events > 50)
        #expect(reports[0].digest == reports[1].digest)
        #expect(reports[0].digest != reports[2].digest)
    }

    @Test("Scenarios can refer to the values that a program exposes, and can crash its nodes")
    func facts() throws {
        let crash = "duration 5s\ntimeline\n  at 1s  crash n2 for 1s\n"
        let lines = crash + "expect\n  at end: n1 known >= 6\n  at end: n2 known < 9"
        #expect(report(try scenario(lines), seed: 1).verdict == .held)
    }

    @Test("The debugger steps backward although tasks cannot be copied")
    func back() throws {
        var debugger = BasicDebugger<RumorProgram>(try scenario(), seed: 1)
        _ = debugger.step(60)
        let digest = debugger.run.simulation.digest
        let known = debugger.run.simulation[NodeID(1)].facts
        _ = debugger.step(30)
        debugger.back(30)
        #expect(debugger.run.simulation[NodeID(1)].facts == known)
        #expect(debugger.run.simulation.digest == digest)
        debugger.finish()
        #expect(debugger.run.simulation.digest == report(try scenario(), seed: 1).digest)
    }
}

@Suite("Crashes of async programs")
struct ProgramCrashTests {
    @Test("A program's log lines are in the trace with their node and virtual time")
    func logLines() throws {
        let text = "scenario \"t\"\nformat 2\ncluster\n  nodes 2\n  run diary\ntimeline\n  at 1s  crash n2 for 2s\n"
        let scenario = try Scenario.parse([UInt8](text.utf8), knowing: DiaryProgram.vocabulary)
        var run = BasicRun<DiaryProgram>(scenario, seed: 1, trace: .jsonLines)
        while !run.advance() {}
        let lines = try Exports.records(of: run.takeTrace()).filter {
            $0.content == .note("log: has 0 lines", cause: nil)
        }
        #expect(lines.map { "\($0.node) \($0.time)" } == ["n1 0s", "n2 0s", "n2 3s"])
    }

    private func report(_ lines: String, seed: UInt64 = 1) throws -> Report {
        let text = "scenario \"t\"\nformat 2\nduration 5s\ncluster\n  nodes 1\n  run diary\n\(lines)\n"
        var run = BasicRun<DiaryProgram>(
            try Scenario.parse([UInt8](text.utf8), knowing: DiaryProgram.vocabulary), seed: seed)
        while !run.advance() {}
        return run.report
    }

    @Test("A program recovers what it wrote before a crash")
    func disk() throws {
        let writes = "disk\n  fsync 1ms\nworkload diary\n  rate 1/s\ntimeline\n  at 4500ms  crash n1 for 100ms\n"
        let report = try report(writes + "expect\n  always empty-diary")
        #expect(report.verdict == .broken)
        #expect(report.violation?.text.hasSuffix("lines") == true)
    }

    @Test("An external thread is detected even if it resumes a task after the run")
    func threads() throws {
        _ = try report("  diary dispatch on")
        let externalCalls = DiaryProgram.takeExternalCalls(atEnd: true)
        #expect(externalCalls == ["n1: a thread outside of the simulation resumes a task"])
        #expect(DiaryProgram.takeExternalCalls(atEnd: true).isEmpty)
    }
}

@Suite("Long sleeps in async programs")
struct LongSleepTests {
    private struct Sleeper: Program {
        static var name: StaticString { "sleeper" }
        static var facts: [StaticString] { ["woken"] }

        struct Message: NetworkMessage, FieldListable {
            func list<Sink: FieldSink>(into sink: inout Sink) {}
        }

        func run(on node: Node) async throws {
            // The sum of the clock and the delay overflows only after some time has passed.
            try await Task.sleep(for: .seconds(1))
            for length in [Duration.seconds(Int64.max), .nanoseconds(Int64.max) + .nanoseconds(1)] {
                Task {
                    try await Task.sleep(for: length)
                    node.show("woken", 3)
                }
            }
            node.show("woken", 2)
            for await _ in node.messages {}
        }
    }

    @Test("A sleep beyond the end of time neither traps nor ends")
    func saturation() throws {
        let text = "scenario \"t\"\nformat 2\nduration 5s\ncluster\n  nodes 1\n  run sleeper\n"
        var run = BasicRun<Sleeper>(try Scenario.parse([UInt8](text.utf8), knowing: Sleeper.vocabulary), seed: 1)
        while !run.advance() {}
        #expect(run.report.verdict != .broken)
        #expect(run.simulation[NodeID(1)].facts == [Fact("woken", 2)])
    }

    @Test("A timer beyond the end of time saturates on a slow clock")
    func slowClock() {
        var clock = NodeClock()
        clock.drift(by: -1_000, at: .zero)
        #expect(clock.virtualLength(of: Interval(nanoseconds: .max)) == Interval(nanoseconds: .max))
    }
}

@Suite("Pending replies of async programs")
struct PendingRepliesTests {
    private final class Counter: Sendable {
        private let count = Atomic<Int>(0)
        func next() -> Int { count.add(1, ordering: .relaxed).newValue }
    }

    @Test("A reply that arrives before the caller suspends is not missed")
    func soon() async {
        let answers = PendingReplies<Int, String>()
        #expect(await answers.ask(1) { answers.give("yes", for: 1) } == "yes")
    }

    @Test("All tasks that wait for the same key get the reply")
    func shared() async {
        let answers = PendingReplies<Int, String>()
        let requests = Counter()
        let replies = await withTaskGroup(of: String?.self) { group in
            for _ in 1...2 {
                group.addTask {
                    await answers.ask(1) { if requests.next() == 2 { answers.give("yes", for: 1) } }
                }
            }
            return await group.reduce(into: []) { $0.append($1) }
        }
        #expect(replies == ["yes", "yes"])
    }
}
