import MeshCore
import Scenarios
import Simulator
import Testing
import TrapHandling

/// Counts the steps at which copy-on-write would have to copy its state.
private struct CopyCounter: StateMachine, Subject {
    final class Storage: Sendable {}

    typealias Message = Echo.Message
    typealias Timer = Echo.Timer
    typealias Command = KeyValueStore.Request
    typealias Output = KeyValueStore.Reply

    var storage = Storage()
    var copies = 0

    static var name: StaticString { "copies" }

    static func makeMachine(_ plan: NodePlan<NoSettings>) -> CopyCounter { CopyCounter() }

    static func facts(of machine: borrowing CopyCounter) -> [Fact] { [Fact("shared", machine.copies)] }

    mutating func step(_ input: consuming Input<CopyCounter>, at now: Instant, into outbox: inout Effects) {
        if !isKnownUniquelyReferenced(&storage) { (storage, copies) = (Storage(), copies + 1) }
        switch input {
        case .restarted, .timer:
            outbox.setTimer(.tick, at: now + .milliseconds(20))
            outbox.send(Message(), to: NodeID(1))
        case .command(let request): outbox.output(KeyValueStore.Reply(to: request, nil))
        case .receive, .persisted: break
        }
    }
}

@Suite("The ownership of a run's state")
struct OwnershipTests {
    @Test("A run copies its machines once for a call or a fork, and never for clients, faults or conditions")
    func copiesOnlyForForks() throws {
        let text = """
            scenario "copies"
            format 2
            duration 10s
            cluster
              nodes 3
              run copies
            workload kv
            timeline
              every 300ms  pause random 1 for 50ms
              every 700ms  isolate random 1 for 100ms
            expect
              never messages > 1000000
            """
        let scenario = try Scenario.parse(Array(text.utf8), knowing: CopyCounter.vocabulary)
        TrapHandling.install()
        var run = BasicRun<CopyCounter>(scenario, seed: 1)
        func copies(in run: BasicRun<CopyCounter>) -> [Int] { run.simulation.nodes.map { run.simulation[$0].copies } }
        let initial = copies(in: run)
        _ = run.advance(events: 1_000)
        // Each call keeps one copy, to which a trap returns.
        let advanced = copies(in: run)
        #expect(run.eventCount >= 1_000 && advanced == initial.map { $0 + 1 })
        let fork = run
        _ = run.advance()
        #expect(copies(in: run) == advanced.map { $0 + 1 })
        #expect(copies(in: fork) == advanced)
    }
}
