public import MeshCore
public import Simulator

/// An observer that checks the safety and liveness properties of a custom protocol.
///
/// A checker conforms to one refinement for each method that it observes events with, such as ``OutputChecker`` and
/// ``StepChecker``. It does not compile if such a method is missing or mistyped, or if the conformance is missing.
/// A violation of a property that the checker does not list breaks the run.
public protocol Checker: Observer {
    init()
    /// The safety properties that it checks; `always craq-order` requires one, and `always craq-safety` requires all.
    static var properties: [Property] { get }
    /// Those of the ``properties`` that only some scenarios can test, so that `NAME-safety` can hold without them.
    static var conditionalProperties: [Property] { get }
    /// The safety properties that apply to every scenario, whether or not it names them.
    static var alwaysCheckedProperties: [Property] { get }
    /// The liveness properties, such as convergence, which are checked once at the end of the run after a fault-free
    /// period.
    static var eventualProperties: [Property] { get }
    /// The time without faults and operations that the eventual properties need; the default is 10 s.
    static var settlingTime: Interval { get }
    /// The fault points that may stay enabled on any number of nodes while the eventual properties are checked.
    ///
    /// The list can also name Byzantine faults, such as `"twins"`; a node with one of those is never shown as paused.
    /// The checker itself must find out which nodes have them, with `Simulation.hasFault(_:at:)`.
    static var toleratedFaults: [StaticString] { get }
    /// Whether the checker ignores every node that is or was Byzantine, so that only honest nodes test it.
    ///
    /// The assertions of such a node are then ignored too. One that is still Byzantine at the end is not shown as
    /// paused, and stays active in a copy of the simulation that the checker runs on.
    static var exemptsByzantineNodes: Bool { get }
    /// Whether the ``eventualProperties`` hold on every side of a permanent partition, not only on that of a majority.
    static var isPartitionTolerant: Bool { get }
    /// The violations so far, each with the events that caused it.
    var violations: [Violation] { get }
    /// How the run has exceeded the faults that the protocol tolerates; then no property holds, not even
    /// `linearizable`, although violations are still reported.
    var excessFaultsReason: UntestedReason? { get }

    /// Returns the violation of one of the ``eventualProperties`` at the end of a run, or `nil` if it holds.
    ///
    /// It is also called for the safety properties; return `nil` for any property that it does not evaluate.
    func violation(of property: Property, atEndOf simulation: borrowing Simulation<Machine>) -> Violation?

    /// Those of the ``eventualProperties`` that define the condition `converged`.
    static var convergenceProperties: [Property] { get }

    /// Returns a cheap number that changes whenever `converged` may have changed.
    ///
    /// While a scenario waits for that condition, its properties are checked once per key instead of after every step.
    func convergenceKey(of simulation: borrowing Simulation<Machine>) -> UInt64?

    /// Observes an output that leaves a node, which is all that many checkers need.
    ///
    /// `Observer` provides the other events.
    mutating func didOutput(_ output: Machine.Output, _ context: EventContext)

    /// Returns why a run that violated nothing did not test a property, or `nil` if it did.
    func untestedReason(for property: Property) -> UntestedReason?

    /// Returns whether a run uses the feature that one of the ``conditionalProperties`` is about, so that
    /// `NAME-safety` needs a run that tests it.
    ///
    /// - Parameter operations: The kinds of own operations that clients have requested.
    func requires(_ property: Property, after operations: [Bytes]) -> Bool

    // MARK: Detection of missing methods

    // A method with a mistyped label compiles, because the requirement has a default. So each method is required a
    // second time with an open result type, which the compiler infers from the checker's own method if there is one.

    /// Whether the checker serves many subjects, so that an empty `eventualProperties` is no oversight.
    static var isGeneric: Bool { get }

    /// Inferred; ``MissingCallback`` if the checker lacks the method.
    associatedtype DidOutputResult = MissingCallback
    /// Determines `DidOutputResult`; do not implement it separately.
    @_disfavoredOverload
    mutating func didOutput(_ output: Machine.Output, _ context: EventContext) -> DidOutputResult

    /// Inferred; ``MissingCallback`` if the checker lacks the method.
    associatedtype ViolationResult = MissingCallback
    /// Determines `ViolationResult`; do not implement it separately.
    @_disfavoredOverload
    func violation(of property: Property, atEndOf simulation: borrowing Simulation<Machine>) -> ViolationResult

    /// Inferred; ``MissingCallback`` if the checker lacks the method.
    associatedtype WillStepResult = MissingCallback
    /// Determines `WillStepResult`; do not implement it separately.
    @_disfavoredOverload
    mutating func willStep(
        _ input: borrowing Input<Machine>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) -> WillStepResult

    /// Inferred; ``MissingCallback`` if the checker lacks the method.
    associatedtype DidStepResult = MissingCallback
    /// Determines `DidStepResult`; do not implement it separately.
    @_disfavoredOverload
    mutating func didStep(
        _ effects: borrowing Outbox<Effect<Machine>>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) -> DidStepResult

    /// Inferred; ``MissingCallback`` if the checker lacks the method.
    associatedtype WillReleaseResult = MissingCallback
    /// Determines `WillReleaseResult`; do not implement it separately.
    @_disfavoredOverload
    mutating func willRelease(
        _ effect: borrowing Effect<Machine>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) -> WillReleaseResult

    /// Inferred; ``MissingCallback`` if the checker lacks the method.
    associatedtype DidPersistResult = MissingCallback
    /// Determines `DidPersistResult`; do not implement it separately.
    @_disfavoredOverload
    mutating func didPersist(at node: NodeID, in simulation: borrowing Simulation<Machine>) -> DidPersistResult

    /// Inferred; ``MissingCallback`` if the checker lacks the method.
    associatedtype DidChangeResult = MissingCallback
    /// Determines `DidChangeResult`; do not implement it separately.
    @_disfavoredOverload
    mutating func didChange(
        _ change: HostChange, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) -> DidChangeResult

    /// Inferred; ``MissingCallback`` if the checker lacks the method.
    associatedtype DidLoseResult = MissingCallback
    /// Determines `DidLoseResult`; do not implement it separately.
    @_disfavoredOverload
    mutating func didLose(
        _ reason: LossReason, from: NodeID, to: NodeID, in simulation: borrowing Simulation<Machine>
    ) -> DidLoseResult

    /// Inferred; ``MissingCallback`` if the checker lacks the method.
    associatedtype WillInjectResult = MissingCallback
    /// Determines `WillInjectResult`; do not implement it separately.
    @_disfavoredOverload
    mutating func willInject(
        _ message: Machine.Message, by behavior: ByzantineBehavior, from: NodeID, to: NodeID,
        in simulation: borrowing Simulation<Machine>
    ) -> WillInjectResult

    /// Inferred; ``MissingCallback`` if the checker lacks the method.
    associatedtype TwinDidStepResult = MissingCallback
    /// Determines `TwinDidStepResult`; do not implement it separately.
    @_disfavoredOverload
    mutating func twinDidStep(
        _ effects: borrowing Outbox<Effect<Machine>>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) -> TwinDidStepResult

    /// Unavailable if the machine is a subject that has no checker; do not implement it.
    static var isAttached: Bool { get }
    /// Whether the checker conforms to ``OutputChecker``; do not implement it.
    static var observesOutputs: Bool { get }
    /// Whether the checker conforms to ``StepChecker``; do not implement it.
    static var observesSteps: Bool { get }
    /// Whether the checker conforms to ``HostChecker``; do not implement it.
    static var observesHosts: Bool { get }
    /// Whether the checker conforms to ``InputChecker``; do not implement it.
    static var observesInputs: Bool { get }
    /// Whether the checker conforms to ``ReleaseChecker``; do not implement it.
    static var observesReleases: Bool { get }
    /// Whether the checker conforms to ``StorageChecker``; do not implement it.
    static var observesStorage: Bool { get }
    /// Whether the checker conforms to ``LossChecker``; do not implement it.
    static var observesLosses: Bool { get }
    /// Whether the checker conforms to ``InjectionChecker``; do not implement it.
    static var observesInjections: Bool { get }
    /// Whether the checker conforms to ``TwinChecker``; do not implement it.
    static var observesTwins: Bool { get }
}

extension Checker {
    public static var properties: [Property] { [] }
    /// None: some run must test each property.
    public static var conditionalProperties: [Property] { [] }
    public static var alwaysCheckedProperties: [Property] { [] }
    public static var eventualProperties: [Property] { [] }
    /// 10 s.
    public static var settlingTime: Interval { .seconds(10) }
    /// No faults are tolerated.
    public static var toleratedFaults: [StaticString] { [] }
    /// `false`: all nodes are checked.
    public static var exemptsByzantineNodes: Bool { false }
    /// `nil`: the properties must hold under any faults.
    public var excessFaultsReason: UntestedReason? { nil }
    /// `false`: the checker was written for one subject.
    public static var isGeneric: Bool { false }
    /// `nil`: there are no eventual properties.
    public func violation(of property: Property, atEndOf simulation: borrowing Simulation<Machine>) -> Violation? {
        nil
    }
    /// All eventual properties.
    public static var convergenceProperties: [Property] { eventualProperties }
    /// `nil`: any step may change the condition.
    public func convergenceKey(of simulation: borrowing Simulation<Machine>) -> UInt64? { nil }
    public static var isPartitionTolerant: Bool { false }
    /// `nil`: the checker has no conditions of its own.
    public func untestedReason(for property: Property) -> UntestedReason? { nil }
    /// `false`: no run has to test a conditional property.
    public func requires(_ property: Property, after operations: [Bytes]) -> Bool { false }
    /// Does nothing.
    @inlinable public mutating func didOutput(_ output: Machine.Output, _ context: EventContext) {}
}

/// A checker that checks nothing.
public struct NoChecker<Machine: StateMachine>: Checker {
    @inlinable public init() {}
    public static var isGeneric: Bool { true }
    public static var properties: [Property] { [] }
    @inlinable public var violations: [Violation] { [] }
}
