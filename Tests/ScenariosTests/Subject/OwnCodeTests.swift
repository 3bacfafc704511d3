import MeshCore
import MeshTesting
import Scenarios
import Simulator
import Testing

private struct NoMessage: NetworkMessage, FieldListable {
    func list<Sink: FieldSink>(into sink: inout Sink) {}
}

/// Stores the monotonic time since its start every 100 ms, in milliseconds.
private struct UptimeWriter<Stable: StableState>: StateMachine where Stable.Record == UInt64 {
    typealias Message = NoMessage
    enum Timer: String, Traceable { case tick }
    var start = Instant.zero
    var uptime: UInt64 = 0

    mutating func restore(_ stable: Stable) {}

    mutating func step(_ input: consuming Input<Self>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted: start = outbox.monotonicTime(at: now)
        case .timer:
            uptime = UInt64(clamping: (outbox.monotonicTime(at: now) - start).nanoseconds / 1_000_000)
            outbox.persist(uptime)
        case _: return
        }
        outbox.always(true, "it runs")
        outbox.setTimer(.tick, at: now + .milliseconds(100))
    }
}

private enum Uptime<Stable: StableState>: Subject where Stable.Record == UInt64 {
    static var name: StaticString { "own" }
    static func makeMachine(_ plan: NodePlan<NoSettings>) -> UptimeWriter<Stable> { UptimeWriter() }
}

private struct WholeSnapshot: StableState {
    struct Entry { var value: UInt64? }
    var entries: [UInt64: Entry] = [:]
    var records: [UInt64] { entries.keys.sorted(by: >) }
    mutating func apply(_ record: consuming UInt64) { entries[copy record] = Entry(value: copy record) }
}

private struct PartialSnapshot: StableState {
    var all: [UInt64] = []
    var records: [UInt64] { all.filter { $0 != 500 } }
    mutating func apply(_ record: consuming UInt64) { all.append(record) }
}

private struct CompactedSnapshot: StableState, Equatable {
    var all: [UInt64] = []
    var records: [UInt64] { all.suffix(1) }
    mutating func apply(_ record: consuming UInt64) { all.append(record) }
    static func == (left: Self, right: Self) -> Bool { left.all.last == right.all.last }
}

/// Evaluates a false safety property at the end; with one node, it ignores which property it is asked about.
private enum CheckedAtEnd: Subject {
    typealias Machine = UptimeWriter<LastRecord<UInt64>>
    static var name: StaticString { "own" }
    static func makeMachine(_ plan: NodePlan<NoSettings>) -> Machine { UptimeWriter() }

    struct PropertyChecker: StorageChecker {
        typealias Machine = CheckedAtEnd.Machine
        static let late = Property("late", "it is false at the end")
        static var properties: [Property] { [late] }
        static var eventualProperties: [Property] { [Property("live", "no scenario asks for it")] }
        var violations: [Violation] { [] }

        func didPersist(at node: NodeID, in simulation: borrowing Simulation<Machine>) {}

        func violation(of property: Property, atEndOf simulation: borrowing Simulation<Machine>) -> Violation? {
            let isAlone = simulation.nodeCount == 1
            return isAlone || property == Self.late ? Violation(property, "it is false", evidence: []) : nil
        }
    }
}

/// Has a snapshot, a mark and a property that nothing evaluates.
private struct Unevaluated: StateMachine, Subject {
    typealias Message = NoMessage
    typealias Stable = WholeSnapshot

    static var name: StaticString { "own" }
    static func makeMachine(_ plan: NodePlan<NoSettings>) -> Self { Self() }

    mutating func restore(_ stable: Stable) {}

    mutating func step(_ input: consuming Input<Self>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted: outbox.send(NoMessage(), to: NodeID(1))
        case .receive(_, from: NodeID(99)): outbox.sometimes(true, "a stranger calls")
        case _: break
        }
    }

    struct PropertyChecker: InputChecker {
        typealias Machine = Unevaluated
        static let neverReported = Property("never-reported", "no code reports it")
        static var properties: [Property] { [neverReported] }
        var violations: [Violation] { [] }

        func willStep(_ input: borrowing Input<Machine>, at node: NodeID, in simulation: borrowing Simulation<Machine>)
        {}
    }
}

@Suite("Each piece of the user's code is evaluated")
struct OwnCodeTests {
    private func run<Tested: Subject>(_: Tested.Type, nodes: Int = 1, _ lines: String = "") throws -> BasicRun<Tested> {
        let text =
            "scenario \"t\"\nformat 2\nduration 950ms\ncluster\n  nodes \(nodes)\n  run own\n\(lines)\n"
            + "expect\n  always own-safety"
        var run = BasicRun<Tested>(try Scenario.parse(Array(text.utf8), knowing: Tested.vocabulary), seed: 1)
        _ = run.advance()
        return run
    }

    @Test("A snapshot must rebuild an equal state, even in a run that takes none")
    func snapshots() throws {
        #expect(try run(Uptime<WholeSnapshot>.self).report.checkedVerdict == .held)
        #expect(try run(Uptime<CompactedSnapshot>.self).report.checkedVerdict == .held)
        let report = try run(Uptime<PartialSnapshot>.self).report
        #expect(report.verdict == .broken)
        #expect(report.violation?.text.hasPrefix("a snapshot of n1 would change PartialSnapshot.all") == true)
    }

    @Test("A safety property is evaluated at the end too, unless the method ignores which one it is asked about")
    func safetyAtEnd() throws {
        #expect(try run(CheckedAtEnd.self, nodes: 2).report.violation?.property == CheckedAtEnd.PropertyChecker.late)
        #expect(try run(CheckedAtEnd.self, nodes: 1).report.checkedVerdict == .held)
    }

    @Test("A campaign names the snapshot that no run evaluated")
    func unevaluated() throws {
        try withKnownIssue {
            try fuzz(Unevaluated.self, seeds: 1...1)
        } matching: { issue in
            issue.description.contains("no run tested the snapshot")
        }
    }

    @Test("The monotonic clock ignores jumps of the wall clock", arguments: ["-2s", "+1h"])
    func monotonicClock(jump: String) throws {
        let run = try run(Uptime<LastRecord<UInt64>>.self, "timeline\n  at 450ms  clock n1 jump \(jump)")
        #expect(run.simulation[NodeID(1)].uptime == 900)
    }

    @Test("A request has the key of its operation")
    func requestKey() {
        let operations: [KeyValueStore.Operation] = [
            .put(key: "a", value: "v"), .get(key: "b"), .delete(key: "c"),
            .compareAndSwap(key: "d", expected: nil, value: "v"), .openSession,
        ]
        let keys: [Bytes?] = ["a", "b", "c", "d", nil]
        #expect(operations.map { KeyValueStore.Request(id: 1, $0).key } == keys)
    }
}
