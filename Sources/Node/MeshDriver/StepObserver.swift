public import MeshCore

/// Observes every step of a driver's machine.
public protocol StepObserver<Machine>: Sendable {
    /// The observed machine.
    associatedtype Machine: StateMachine

    /// Called before the machine handles an input.
    func willStep(_ input: Input<Machine>, at now: ClockReading)

    /// Called after the machine has handled an input, with the effects that it emitted.
    func didStep(_ effects: borrowing Outbox<Effect<Machine>>)

    /// Called before the effects of the steps so far become durable or leave the node.
    func willCommit()
}
