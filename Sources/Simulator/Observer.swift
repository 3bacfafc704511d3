public import MeshCore

/// Receives callbacks from a simulation; checkers, traces and workloads are observers.
///
/// The run loop is specialised for its observer, so a method without an implementation costs nothing. An observer is a
/// value, so that a simulation can be copied together with the observations so far.
public protocol Observer<Machine>: Sendable {
    /// The state machine of the observed simulation.
    associatedtype Machine: StateMachine

    /// Whether the run should stop before its next event.
    var wantsStop: Bool { get }

    /// A machine is about to take an input.
    mutating func willStep(
        _ input: borrowing Input<Machine>, at node: NodeID, in simulation: borrowing Simulation<Machine>)

    /// A machine has taken an input and written these effects; none has been performed yet.
    mutating func didStep(
        _ effects: borrowing Outbox<Effect<Machine>>, at node: NodeID, in simulation: borrowing Simulation<Machine>)

    /// A send or an output leaves the node: all records written before it are durable.
    mutating func willRelease(
        _ effect: borrowing Effect<Machine>, at node: NodeID, in simulation: borrowing Simulation<Machine>)

    /// The records that a node has written so far became durable.
    mutating func didPersist(at node: NodeID, in simulation: borrowing Simulation<Machine>)

    /// A node started, crashed, paused or resumed, or failed to start.
    mutating func didChange(_ change: HostChange, at node: NodeID, in simulation: borrowing Simulation<Machine>)

    /// A message was lost, and why.
    mutating func didLose(
        _ reason: LossReason, from: NodeID, to: NodeID, in simulation: borrowing Simulation<Machine>)

    /// A Byzantine node sends a message that its machine did not: a replayed or mutated one, or one of its twin.
    mutating func willInject(
        _ message: Machine.Message, by behavior: ByzantineBehavior, from: NodeID, to: NodeID,
        in simulation: borrowing Simulation<Machine>)

    /// The twin of a Byzantine node has written these effects, of which only messages and timers are performed.
    mutating func twinDidStep(
        _ effects: borrowing Outbox<Effect<Machine>>, at node: NodeID, in simulation: borrowing Simulation<Machine>)

    /// Calls ``willRelease(_:at:in:)`` for a send; use the default.
    ///
    /// It lets the observers of a scenario read a message without the copy that an effect around it needs.
    mutating func forwardRelease(
        of message: Machine.Message, to peer: NodeID, at node: NodeID, in simulation: borrowing Simulation<Machine>)

    /// Calls ``willRelease(_:at:in:)`` for an output; use the default.
    mutating func forwardRelease(
        of output: Machine.Output, at node: NodeID, in simulation: borrowing Simulation<Machine>)
}

/// An event that concerns a whole node.
public enum HostChange: Hashable, Sendable {
    /// The node runs, for the first time or again.
    case started
    /// The node is down until it is started again.
    case crashed(CrashMode)
    /// The node is frozen; its inputs wait.
    case paused
    /// The node resumes and takes the inputs that waited.
    case resumed
    /// The node's disk failed; the node crashes, and can be started again.
    case storageFailed(Storage.Failure)
    /// The node could not start, because its disk lacks records that it had reported as durable.
    case refused(Storage.Failure)
    /// The node's disk was found damaged; the node is about to start from the readable part.
    case salvaged(Storage.SalvageReport)
}

/// The reason why a message did not arrive.
public enum LossReason: Hashable, Sendable {
    /// Random loss, a cut at the time of sending, a full queue, a build without the message, or a Byzantine sender.
    case network
    /// A cut at the time of arrival, or a downgrade while the message was in flight.
    case cutInFlight
    /// The receiver was down.
    case receiverDown
    /// The receiver's checks dropped a damaged frame.
    case damaged
}

extension Observer {
    @inlinable public var wantsStop: Bool { false }
    @inlinable
    public mutating func willStep(
        _ input: borrowing Input<Machine>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) {}
    @inlinable
    public mutating func didStep(
        _ effects: borrowing Outbox<Effect<Machine>>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) {}
    @inlinable
    public mutating func willRelease(
        _ effect: borrowing Effect<Machine>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) {}
    @inlinable
    public mutating func didPersist(at node: NodeID, in simulation: borrowing Simulation<Machine>) {}
    @inlinable
    public mutating func didChange(
        _ change: HostChange, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) {}
    @inlinable
    public mutating func didLose(
        _ reason: LossReason, from: NodeID, to: NodeID, in simulation: borrowing Simulation<Machine>
    ) {}
    @inlinable
    public mutating func willInject(
        _ message: Machine.Message, by behavior: ByzantineBehavior, from: NodeID, to: NodeID,
        in simulation: borrowing Simulation<Machine>
    ) {}
    @inlinable
    public mutating func twinDidStep(
        _ effects: borrowing Outbox<Effect<Machine>>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) {}
    @inlinable
    @inline(__always)
    public mutating func forwardRelease(
        of message: Machine.Message, to peer: NodeID, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) { willRelease(.send(message, to: peer), at: node, in: simulation) }
    @inlinable
    @inline(__always)
    public mutating func forwardRelease(
        of output: Machine.Output, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) { willRelease(.output(output), at: node, in: simulation) }
}

/// An observer that watches nothing.
public struct NoObserver<Machine: StateMachine>: Observer {
    @inlinable
    public init() {}
}
