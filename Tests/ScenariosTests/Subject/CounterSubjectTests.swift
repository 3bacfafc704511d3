import MeshCore
import Scenarios
import Simulator
import Testing

/// A machine of a few lines: each node counts, and remembers its number across crashes.
private struct Counter: StateMachine {
    enum Timer: String, Traceable { case next, lastOfAll = "last of all" }

    struct Message: NetworkMessage, FieldListable {
        func list<Sink: FieldSink>(into sink: inout Sink) {}
        var description: String { "message" }
    }

    typealias Output = UInt64
    typealias Stable = LastRecord<UInt64>

    var number: UInt64 = 0

    mutating func restore(_ stable: LastRecord<UInt64>) { number = stable.value ?? 0 }

    mutating func step(_ input: consuming Input<Counter>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted, .timer:
            number += 1
            outbox.persist(number)
            outbox.output(number)
            outbox.setTimer(.next, at: now + .milliseconds(100))
        case .receive, .command, .persisted: break
        }
    }
}

extension Counter: Subject {
    static var name: StaticString { "counter" }
    static func makeMachine(_ plan: NodePlan<NoSettings>) -> Counter { Counter() }

    struct PropertyChecker: OutputChecker {
        typealias Machine = Counter

        static let small = Property("small-numbers", "no node counts beyond 30")
        static var properties: [Property] { [small] }
        private(set) var violations: [Violation] = []

        mutating func didOutput(_ number: UInt64, _ eventContext: EventContext) {
            guard number > 30 else { return }
            violations.append(
                Violation(Self.small, "\(number) is too much", evidence: [eventContext.evidence("\(number)")]))
        }
    }
}

struct CounterSubjectTests {
    private func report(_ lines: String) throws -> Report {
        let text = "scenario \"t\"\nformat 2\ncluster\n  nodes 2\n  run counter\n\(lines)"
        var run = BasicRun<Counter>(try Scenario.parse([UInt8](text.utf8), knowing: Counter.vocabulary), seed: 1)
        while !run.advance() {}
        return run.report
    }

    @Test("A checker sees the outputs that leave the nodes")
    func checkerSeesOutputs() throws {
        let report = try report("duration 10s\nexpect\n  always small-numbers")
        #expect(report.verdict == .broken)
        #expect(report.violation?.text == "31 is too much")
        #expect(report.violation?.evidence.map { $0.time } == [.zero + .seconds(3)])
    }

    @Test("A record without a ticket survives a crash, and outputs wait for it")
    func recordsWithoutTicket() throws {
        let crash = "disk fsync 1ms\ntimeline\n  at 1s crash n1 losing unsynced for 1s\n"
        let report = try report("duration 3500ms\n\(crash)expect\n  always small-numbers")
        #expect(report.verdict == .broken)
        #expect(report.violation?.evidence.map { $0.node } == [NodeID(2)])
        #expect(report.violation?.evidence.map { $0.time } == [.zero + .milliseconds(3_001)])
    }

    @Test("Generated scenarios for machines without leaders never target a leader")
    func leaderless() throws {
        var struck = 0
        for seed in 1...40 as ClosedRange<UInt64> {
            let generated = try Counter.fuzzed(seed: seed).description
            #expect(!generated.contains("leader"))
            if generated.contains("nodes hit") { struck += 1 }
        }
        #expect(struck > 0)
    }

    @Test("Timers with names are shown and told apart by them")
    func namedTimers() {
        #expect("\(Counter.Timer.lastOfAll)" == "last of all")
        var digests: [Digest] = []
        for timer in [Counter.Timer.next, .lastOfAll] {
            var digest = Digest()
            timer.digest(into: &digest)
            digests.append(digest)
        }
        #expect(digests[0] != digests[1])
    }
}
