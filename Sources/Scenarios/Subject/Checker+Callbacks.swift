public import MeshCore
public import Simulator

/// The result type that marks a method which a ``Checker`` does not implement.
public struct MissingCallback: Sendable {
    /// Gives the type a size, because Embedded Swift cannot compare types.
    private let isMissing: Bool = true
}

// The witnesses for methods that a checker lacks. They are never called, and must be more specific than the ordinary
// defaults for the compiler to infer `MissingCallback` from them.

extension Checker where DidOutputResult == MissingCallback {
    /// Marks the method as missing.
    @_disfavoredOverload
    public mutating func didOutput(_ output: Machine.Output, _ context: EventContext) -> MissingCallback { .init() }
}

extension Checker where ViolationResult == MissingCallback {
    /// Marks the method as missing.
    @_disfavoredOverload
    public func violation(of property: Property, atEndOf simulation: borrowing Simulation<Machine>) -> MissingCallback {
        .init()
    }
}

extension Checker {
    /// Marks the method as missing.
    @_disfavoredOverload
    public mutating func willStep(
        _ input: borrowing Input<Machine>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) -> MissingCallback { .init() }

    /// Marks the method as missing.
    @_disfavoredOverload
    public mutating func didStep(
        _ effects: borrowing Outbox<Effect<Machine>>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) -> MissingCallback { .init() }

    /// Marks the method as missing.
    @_disfavoredOverload
    public mutating func willRelease(
        _ effect: borrowing Effect<Machine>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) -> MissingCallback { .init() }

    /// Marks the method as missing.
    @_disfavoredOverload
    public mutating func didPersist(
        at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) -> MissingCallback { .init() }

    /// Marks the method as missing.
    @_disfavoredOverload
    public mutating func didChange(
        _ change: HostChange, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) -> MissingCallback { .init() }

    /// Marks the method as missing.
    @_disfavoredOverload
    public mutating func didLose(
        _ reason: LossReason, from: NodeID, to: NodeID, in simulation: borrowing Simulation<Machine>
    ) -> MissingCallback { .init() }

    /// Marks the method as missing.
    @_disfavoredOverload
    public mutating func willInject(
        _ message: Machine.Message, by behavior: ByzantineBehavior, from: NodeID, to: NodeID,
        in simulation: borrowing Simulation<Machine>
    ) -> MissingCallback { .init() }

    /// Marks the method as missing.
    @_disfavoredOverload
    public mutating func twinDidStep(
        _ effects: borrowing Outbox<Effect<Machine>>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) -> MissingCallback { .init() }
}

extension Checker {
    /// The events for which the checker has a method of its own.
    static var observedEvents: RunActivity {
        var events: RunActivity = []
        if observesOutputs { events.insert(.output) }
        if observesInputs || observesSteps { events.insert(.step) }
        if observesReleases { events.formUnion([.send, .output]) }
        if observesStorage { events.insert(.persist) }
        if observesHosts { events.insert(.hostChange) }
        if observesLosses { events.insert(.loss) }
        return events
    }

    /// Whether the checker has its own `violation(of:atEndOf:)`.
    static var checksAtEnd: Bool { MemoryLayout<ViolationResult>.size == MemoryLayout<Violation?>.size }

    /// The properties that the checker checks event by event.
    static var safetyProperties: [Property] { properties + alwaysCheckedProperties }
}
