import MeshCore
import MeshTesting
import Scenarios
import Simulator
import Testing

/// A node that answers `ping`, and counts each `note` without an answer; n2 miscounts once it has restarted.
private struct Notebook: StateMachine {
    typealias Message = Echo.Message
    typealias Command = KeyValueStore.Request
    typealias Output = KeyValueStore.Reply
    typealias Stable = LastRecord<UInt64>

    let isFlawed: Bool
    var hasRestarted = false
    var hasMiscounted = false

    mutating func restore(_ stable: Stable) { hasRestarted = stable.value != nil }

    mutating func step(_ input: consuming Input<Self>, at now: Instant, into outbox: inout Effects) {
        outbox.always(true, "it runs")
        if case .restarted = input { outbox.persist(1) }
        guard case .command(let request) = input else { return }
        if request.operation.isWrite {
            hasMiscounted = isFlawed && hasRestarted
        } else {
            outbox.output(KeyValueStore.Reply(to: request, .done))
        }
    }
}

private struct CountChecker: Checker {
    typealias Machine = Notebook
    static var eventualProperties: [Property] { [Property("counted", "every note is counted")] }
    static var settlingTime: Interval { .milliseconds(100) }
    var violations: [Violation] { [] }

    func violation(of property: Property, atEndOf simulation: borrowing Simulation<Notebook>) -> Violation? {
        for node in simulation.nodes where simulation[node].hasMiscounted {
            return Violation(property, "a note is lost", evidence: [])
        }
        return nil
    }
}

private enum Notes<PropertyChecker: Checker>: Subject where PropertyChecker.Machine == Notebook {
    struct Settings: CustomSettings {
        var flaw = 0
        mutating func list(into list: inout SettingList) { list.add("flaw", &flaw) }
    }

    static var name: StaticString { "notes" }
    static var recovers: Bool { true }
    static var operations: [StaticString] { ["ping", "note"] }
    static func makeMachine(_ plan: NodePlan<Settings>) -> Notebook { Notebook(isFlawed: plan.settings.flaw == 1) }
    static func command(for request: KeyValueStore.Request) -> KeyValueStore.Request? { nil }
    static func command(for operation: CustomOperation) -> KeyValueStore.Request? {
        let request: KeyValueStore.Operation = operation.name == "ping" ? .get(key: "k") : .put(key: "k", value: "v")
        return KeyValueStore.Request(id: operation.number, request)
    }
}

@Suite("The recovery of operations without replies")
struct SilentOperationTests {
    private func sweep<Tested: Subject>(_: Tested.Type, flaw: Int = 0, mix: String, _ more: String = "") throws -> Sweep
    {
        let text = """
            scenario "t"
            format 2
            duration 3s
            cluster
              nodes 2
              run notes
              notes flaw \(flaw)
            workload own rate 200/s until 1s mix \(mix)
            timeline
              at 2s crash all for 100ms
            expect
              always cluster-recovers
              \(more)
            """
        let scenario = try Scenario.parse(Array(text.utf8), knowing: Tested.vocabulary)
        var (sweep, run) = (Sweep(scenario), BasicRun<Tested>(scenario, seed: 1))
        while !run.advance() {}
        sweep.add(run.report)
        return sweep
    }

    @Test("A rare kind is made after the faults, and the eventual properties are checked after it")
    func rareKind() throws {
        let mix = "ping 97% note 3%"
        let correct = try sweep(Notes<CountChecker>.self, mix: mix, "always counted")
        #expect(correct.verdict(isComplete: true) == .held)
        #expect(correct.notes.map(\.note) == ["no reply shows that \"note\" succeeds"])
        #expect(try sweep(Notes<CountChecker>.self, flaw: 1, mix: mix, "always counted").brokenCount == 1)
    }

    @Test("Without an eventual property, a kind that has no reply prevents a pass")
    func nothingShowsIt() throws {
        #expect(try sweep(Notes<NoChecker>.self, mix: "ping 100%").verdict(isComplete: true) == .held)
        let mixed = try sweep(Notes<NoChecker>.self, mix: "ping 50% note 50%")
        #expect(mixed.verdict(isComplete: true) == .unknown)
        #expect(mixed.untested(isComplete: true).first?.reason.hasPrefix("no reply shows that \"note\"") == true)
        try withKnownIssue {
            try fuzz(Notes<NoChecker>.self, seeds: 1...2, settings: ["flaw=0"])
        } matching: {
            $0.description.contains("the recovery of \"note\"") && !$0.description.contains("\"ping\"")
        }
    }
}
