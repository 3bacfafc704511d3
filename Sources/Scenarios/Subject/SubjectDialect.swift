public import MeshCore
public import ScenarioLanguage
public import Simulator

/// The protocol-specific part of the scenario language: actions, conditions, metrics and properties.
///
/// The built-in protocols use ``MeshCheckers``. Custom subjects share ``CustomDialect`` and need no dialect of their
/// own. An instance observes the machines of one run.
public protocol SubjectDialect<Tested>: Sendable {
    /// The subject to which the dialect belongs.
    associatedtype Tested: Subject
    typealias View = Simulation<Tested.Machine>.View

    /// Prepares to observe a run before any node has started.
    init(_ scenario: Scenario, _ simulation: Simulation<Tested.Machine>)

    /// The words that scenarios may use.
    static var vocabulary: Scenario.Vocabulary { get }
    /// The kinds of messages that match a filter such as `raft` or `raft.vote`.
    static func kinds(of filter: Bytes) -> MessageKinds
    /// The filter that matches one kind of messages.
    static func filter(of kind: MessageKind) -> Bytes

    /// Returns the factory for the nodes' machines.
    static func machines(
        for scenario: Scenario, on layout: NodeLayout
    ) -> @Sendable (NodeID, Random) -> Tested.Machine

    /// Whether machines get a new random generator after each crash.
    static var renewsRandom: Bool { get }

    // MARK: Events

    /// A machine is about to take an input.
    mutating func willStep(_ input: Input<Tested.Machine>, at node: NodeID, _ simulation: borrowing View)
    /// A machine has taken an input and written these effects.
    mutating func didStep(
        _ effects: borrowing Outbox<Effect<Tested.Machine>>, _ context: EventContext, _ simulation: borrowing View,
        _ recorder: inout RunRecorder)
    /// A send or an output leaves its node.
    mutating func willRelease(
        _ effect: Effect<Tested.Machine>, _ context: EventContext, _ simulation: borrowing View,
        _ recorder: inout RunRecorder)
    /// Like ``willRelease(_:_:_:_:)`` for a send, which it calls by default; it needs no view and no effect.
    mutating func willSend(
        _ message: Tested.Machine.Message, to peer: NodeID, _ context: EventContext,
        in simulation: borrowing Simulation<Tested.Machine>, _ recorder: inout RunRecorder)
    /// Like ``willRelease(_:_:_:_:)`` for an output, which it calls by default.
    mutating func willOutput(
        _ output: Tested.Machine.Output, _ context: EventContext, in simulation: borrowing Simulation<Tested.Machine>,
        _ recorder: inout RunRecorder)
    /// A node started, crashed, paused or resumed.
    mutating func didChange(
        _ change: HostChange, at node: NodeID, _ simulation: borrowing View, _ recorder: inout RunRecorder)
    /// A client sends a request.
    mutating func asked(_ request: UInt64, _ context: EventContext)
    /// A client accepts a response.
    mutating func acknowledged(_ request: UInt64, _ result: KeyValueStore.Result, _ context: EventContext)
    /// The timeline set the clock of a node.
    mutating func clockWasSet(of node: NodeID, at time: Instant)
    /// When a host that the dialect runs by itself acts next; `nil` if there is none.
    var nextHostTime: Instant? { get }

    // MARK: Properties

    /// Returns the properties that a name denotes, or none for an unknown name.
    static func promises(named name: Bytes) -> [Property]
    /// Prepares to check properties that a scenario requires.
    mutating func demand(_ properties: [Property], nodeCount: Int)
    /// All violations, including those of properties that the scenario does not require.
    var violations: [Violation] { get }
    /// The number of violations, which must be cheap enough to read after every event.
    var violationCount: Int { get }
    /// Performs the end-of-run checks.
    mutating func judgeEnd(_ simulation: borrowing View)
    /// Returns whether a property can be checked only after a fault-free period.
    static func needsQuiet(_ property: Property) -> Bool
    /// Checks a property that must hold only after a fault-free period.
    static func judge(_ property: Property, after faultFreeTime: Interval, in run: BasicRun<Tested>) -> CheckResult

    // MARK: Statements of the language

    /// Performs an action that concerns the protocols rather than their environment.
    static func perform(_ action: Scenario.Action, statement: Int, in run: inout BasicRun<Tested>)
    /// Performs a client operation that expects no response.
    static func operate(workload: Int, client: Int, at node: NodeID, in run: inout BasicRun<Tested>)
    /// Returns the command for a client's request, using the workload's read path.
    static func command(
        for request: KeyValueStore.Request, by path: Scenario.ReadPath
    ) -> Tested.Machine.Command?
    /// Evaluates a condition; `progress` counts only what happened from `since` on.
    static func isTrue(_ condition: Scenario.Condition, since: Instant, in run: BasicRun<Tested>) -> Bool
    /// The value of a metric in its smallest unit; `nil` without one.
    static func value(
        of metric: Bytes, _ statistic: Scenario.Statistic?, in run: BasicRun<Tested>
    ) -> Int64?
    /// The samples of a metric that has them.
    static func samples(of metric: Bytes, in run: BasicRun<Tested>) -> Samples?
    /// Adds the values that only the checkers know.
    func complete(_ metrics: inout Metrics)
    /// Returns whether the scenario's protocols have a leader.
    static func hasLeaders(_ scenario: Scenario) -> Bool
    /// Returns why a run did not test a condition, or `nil` if it did.
    static func obstacle(to condition: Scenario.Condition, in run: BasicRun<Tested>) -> UntestedReason?
    /// Returns why a run did not test a property, or `nil` if it did.
    static func obstacle(to property: Property, in run: BasicRun<Tested>) -> UntestedReason?
    /// Returns the facts that explain why a condition is false.
    static func circumstances(against condition: Scenario.Condition, in run: BasicRun<Tested>) -> [FailureContext]
    /// Returns the facts that explain why a property is violated.
    static func circumstances(against property: Property, in run: BasicRun<Tested>) -> [FailureContext]

    // MARK: Coverage and presentation

    /// Returns the signature of the current state; see ``StateSet``.
    func signature(_ simulation: borrowing View) -> UInt64
    /// Prepares to record the state of nodes for the diagram.
    mutating func beginFacts(nodeCount: Int)
    /// The whole state of a node.
    mutating func firstFacts(of node: NodeID, _ simulation: borrowing View) -> [Diagram.Fact]
    /// The changes in the state of a node that has taken a step.
    mutating func changedFacts(
        _ effects: borrowing Outbox<Effect<Tested.Machine>>, of node: NodeID, _ simulation: borrowing View
    ) -> [Diagram.Fact]
    /// Returns a one-line summary of a node's state, to follow its name and status.
    static func summary(of node: NodeID, in run: BasicRun<Tested>) -> String
    /// Adds a node's state for the playground: `role`, `term`, `facts` and any other fields that the page knows.
    static func describe(_ node: NodeID, in run: BasicRun<Tested>, to object: inout JSONObject)
    /// Further lines about the state of a node.
    static func details(of node: NodeID, in run: BasicRun<Tested>) -> [String]
    /// The end of a node's log, oldest first; `nil` without one.
    static func log(of node: NodeID, last count: Int, in run: BasicRun<Tested>) -> [String]?

    // MARK: Only for the built-in protocols

    /// Prepares a run that replays recorded nodes or writes a protocol-specific trace.
    mutating func prepare(_ roll: NodeTable?, writesTrace: Bool)
    /// Removes and returns the protocol-specific trace.
    mutating func takeTrace() -> [UInt8]?
    /// Processes recorded events up to an instant.
    static func replay(until end: Instant, in run: inout BasicRun<Tested>) -> Bool
    /// Reacts to a change of voters, which may change the disk fault budget.
    static func didChangeVoters(in run: inout BasicRun<Tested>)
    /// Returns those of the nodes that belong to the group which serves the clients.
    static func members(among nodes: [NodeID], in run: BasicRun<Tested>) -> [NodeID]
}

extension SubjectDialect {
    public static var renewsRandom: Bool { true }
    public static func samples(of metric: Bytes, in run: BasicRun<Tested>) -> Samples? { nil }
    @inlinable
    public mutating func willStep(
        _ input: Input<Tested.Machine>, at node: NodeID, _ simulation: borrowing View
    ) {}
    @inlinable
    public mutating func willRelease(
        _ effect: Effect<Tested.Machine>, _ context: EventContext, _ simulation: borrowing View,
        _ recorder: inout RunRecorder
    ) {}
    @inlinable
    public mutating func willSend(
        _ message: Tested.Machine.Message, to peer: NodeID, _ context: EventContext,
        in simulation: borrowing Simulation<Tested.Machine>, _ recorder: inout RunRecorder
    ) { willRelease(.send(message, to: peer), context, simulation.view, &recorder) }
    @inlinable
    public mutating func willOutput(
        _ output: Tested.Machine.Output, _ context: EventContext, in simulation: borrowing Simulation<Tested.Machine>,
        _ recorder: inout RunRecorder
    ) { willRelease(.output(output), context, simulation.view, &recorder) }
    public mutating func asked(_ request: UInt64, _ context: EventContext) {}
    public mutating func acknowledged(_ request: UInt64, _ result: KeyValueStore.Result, _ context: EventContext) {}
    public mutating func clockWasSet(of node: NodeID, at time: Instant) {}
    public var nextHostTime: Instant? { nil }
    public mutating func demand(_ properties: [Property], nodeCount: Int) {}
    public mutating func judgeEnd(_ simulation: borrowing View) {}
    public static func needsQuiet(_ property: Property) -> Bool { ScenarioProperties.isEventual(property) }
    public static func judge(
        _ property: Property, after faultFreeTime: Interval, in run: BasicRun<Tested>
    ) -> CheckResult { .holds }
    public static func perform(_ action: Scenario.Action, statement: Int, in run: inout BasicRun<Tested>) {}
    public func complete(_ metrics: inout Metrics) {}
    public static func hasLeaders(_ scenario: Scenario) -> Bool { true }
    public static func log(of node: NodeID, last count: Int, in run: BasicRun<Tested>) -> [String]? { nil }
    public mutating func prepare(_ roll: NodeTable?, writesTrace: Bool) {}
    public mutating func takeTrace() -> [UInt8]? { nil }
    public static func replay(until end: Instant, in run: inout BasicRun<Tested>) -> Bool { true }
    public static func members(among nodes: [NodeID], in run: BasicRun<Tested>) -> [NodeID] {
        nodes.filter { Tested.serves(run.simulation[$0]) }
    }
    public static func didChangeVoters(in run: inout BasicRun<Tested>) {}
}
