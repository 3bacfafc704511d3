public import MeshCore

/// An observer made of closures, which is the only kind that a driver accepts in Embedded Swift.
public struct StepCallbacks<Machine: StateMachine>: StepObserver {
    @usableFromInline let beforeStep: @Sendable (Input<Machine>, ClockReading) -> Void
    @usableFromInline let afterStep: @Sendable (borrowing Outbox<Effect<Machine>>) -> Void
    @usableFromInline let beforeCommit: @Sendable () -> Void

    /// Creates an observer with one closure for each method of ``StepObserver``.
    @inlinable
    public init(
        willStep: @escaping @Sendable (Input<Machine>, ClockReading) -> Void,
        didStep: @escaping @Sendable (borrowing Outbox<Effect<Machine>>) -> Void,
        willCommit: @escaping @Sendable () -> Void
    ) {
        beforeStep = willStep
        afterStep = didStep
        beforeCommit = willCommit
    }

    @inlinable
    public func willStep(_ input: Input<Machine>, at now: ClockReading) { beforeStep(input, now) }

    @inlinable
    public func didStep(_ effects: borrowing Outbox<Effect<Machine>>) { afterStep(effects) }

    @inlinable
    public func willCommit() { beforeCommit() }
}
