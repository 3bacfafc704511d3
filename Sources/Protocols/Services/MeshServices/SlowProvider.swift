package import MeshCore
package import MeshCryptography

/// A timer of a simulated service, or that of its ``SlowProvider``.
package enum SimulatedServiceTimer<Timer: Traceable & Hashable>: Hashable, Traceable {
    case node(Timer)
    /// The provider gives its delayed answers.
    case cryptography

    @inlinable
    package func digest(into digest: inout Digest) {
        if case .node(let timer) = self { timer.digest(into: &digest) } else { digest.mix(true) }
    }

    package var description: String { if case .node(let timer) = self { timer.description } else { "cryptography" } }
}

/// Holds back a simulated provider's answers under the fault `slow cryptography`, and then reverses their order.
package struct SlowProvider: Sendable {
    private let delay: Interval
    private var answers: [Cryptography.Answer] = []

    package init(delay: Interval) { self.delay = delay }

    /// Returns the answer, unless the node has the fault.
    package mutating func pass<Host: StateMachine, Timer>(
        _ answer: Cryptography.Answer, at now: Instant, _ outbox: inout Outbox<Effect<Host>>
    ) -> Cryptography.Answer? where Host.Timer == SimulatedServiceTimer<Timer> {
        guard outbox.fault("slow cryptography") else { return answer }
        if answers.isEmpty { outbox.setTimer(.cryptography, at: now + delay) }
        answers.append(answer)
        return nil
    }

    package mutating func takeAnswers() -> [Cryptography.Answer] {
        defer { answers = [] }
        return answers.reversed()
    }
}
