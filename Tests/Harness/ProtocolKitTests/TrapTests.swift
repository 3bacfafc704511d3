import MeshCodable
import MeshCore
import MeshTesting
import Scenarios
import Testing

/// Nodes that greet n1, which traps if n3 is the first.
private struct Picky: StateMachine, Subject {
    enum Message: CodableMessage { case hello }

    let id: NodeID
    var isGreeted = false

    static var name: StaticString { "picky" }

    static func makeMachine(_ plan: NodePlan<NoSettings>) -> Picky { Picky(id: plan.id) }

    mutating func step(_ input: consuming Input<Picky>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted: if id != NodeID(1) { outbox.send(.hello, to: NodeID(1)) }
        case .receive(_, from: let sender):
            precondition(isGreeted || sender != NodeID(3), "n3 came first")
            isGreeted = true
        case .timer, .command, .persisted: break
        }
    }
}

#if os(Linux)
@Suite("Traps in tests")
struct TrapTests {
    private let text = """
        scenario "Greetings"
        format 2
        duration 1s
        cluster
          nodes 3
          run picky
        network
          latency uniform 1ms..50ms
        """

    private func expectTrap(_ body: () throws -> Void) throws {
        try withKnownIssue {
            try body()
        } matching: {
            $0.description.contains(/no-trap: .*n3 came first at TrapTests.swift:22/)
        }
    }

    @Test("A trap in a simulation is an issue with its message and line")
    func simulation() throws { try expectTrap { try simulate(Picky.self, text, seeds: 1...20) } }

    @Test("A trap in a campaign is an issue with its message and line")
    func campaign() throws { try expectTrap { try fuzz(Picky.self, seeds: 1...20) } }

    @Test("A trap in an exhaustive search is an issue with its message and line")
    func search() throws { try expectTrap { try explore(Picky.self, text, memoryBytes: .max) } }
}
#endif
