public import MeshCore
import ScenarioLanguage
public import Simulator

/// A protocol under test: `run craq` in a scenario runs the state machines of the subject named `craq`.
///
/// Only two members are required. The others enable further features of the harness: clients, leaders, facts and custom
/// properties.
///
/// ```swift
/// enum Craq: Subject {
///     static var name: StaticString { "craq" }
///     static func makeMachine(_ plan: NodePlan<NoSettings>) -> ChainNode { ChainNode(plan.id, in: plan.nodes) }
/// }
/// ```
public protocol Subject: Sendable {
    /// The state machine that each node runs.
    associatedtype Machine: StateMachine
    /// The settings that a scenario may change, such as `craq resend 50ms`; campaigns randomize them.
    associatedtype Settings: FieldCodable = NoSettings
    /// Checks the protocol's properties, event by event.
    associatedtype PropertyChecker: Checker = NoChecker<Machine> where PropertyChecker.Machine == Machine
    /// The protocol-specific part of the scenario language; use the default.
    associatedtype Dialect: SubjectDialect = CustomDialect<Self> where Dialect.Tested == Self

    /// The name that follows `run` and that prefixes settings and message kinds.
    static var name: StaticString { get }

    /// A description of the quoted string after `run NAME`, which machines get as ``NodePlan/operand``; `nil` if there
    /// is none.
    static var operand: StaticString? { get }

    /// Makes the machine of a node, before its first start and after each crash.
    static func makeMachine(_ plan: NodePlan<Settings>) -> Machine

    /// Returns the command for a client's request, for `workload kv` and `always linearizable`; `nil` if there are no
    /// clients.
    static func command(for request: KeyValueStore.Request) -> Machine.Command?

    /// Returns the response to a client that an output contains; a reply without a result means that the request had no
    /// effect.
    ///
    /// A reply to the ``CustomOperation/number`` of an own operation tells campaigns whether it succeeded.
    static func answer(in output: Machine.Output) -> KeyValueStore.Reply?

    /// The values that the clients of a campaign may write, and whether they may retry.
    static var clientContract: ClientContract { get }

    /// The operations of `workload own`.
    static var operations: [StaticString] { get }

    /// Those of the ``operations`` from which a workload without a `mix` chooses.
    static var defaultOperations: [StaticString] { get }

    /// The command for one of ``operations``.
    static func command(for operation: CustomOperation) -> Machine.Command?

    /// Returns the term or epoch in which the machine is leader, or `nil` if it is not the leader.
    ///
    /// This defines `crash leader`, `one leader` and `leader elected`.
    static func leads(_ machine: borrowing Machine) -> UInt64?

    /// Whether a node must answer clients; return `false` for a standby or a retired node that need not.
    static func serves(_ machine: borrowing Machine) -> Bool

    /// Returns named values for reports, conditions and metrics: `at end: all epoch == 3`, `max epoch <= 9`.
    ///
    /// Every machine must return the same names, each a single word.
    static func facts(of machine: borrowing Machine) -> [Fact]

    /// The names that the machines' code passes to `outbox.fault(_:)`, for campaigns.
    static var faults: [StaticString] { get }

    /// Signs a message again with a node's key after `byzantine n4 mutates` has changed it, for protocols that sign.
    static func sign(_ message: Machine.Message, as machine: Machine) -> Machine.Message

    /// Returns the nodes that `mesh fuzz --byzantine` may choose from, for protocols that must trust some nodes.
    static func byzantineCandidates(among nodes: [NodeID], settings: Settings) -> [NodeID]

    /// Returns why the settings do not suit a cluster of this size, which makes the scenario invalid; `nil` if they do.
    static func validationError(of settings: Settings, nodeCount: Int) -> String?

    /// The message kinds of machines that reveal them only at run time, such as external programs; use the default.
    static var openKinds: DynamicMessageKinds? { get }

    /// Whether the protocol recovers from all faults with any settings, so that campaigns require each kind of
    /// operation to succeed again and check the ``Checker/eventualProperties``.
    static var recovers: Bool { get }

    /// Replaces a machine's random generator, so that a campaign can explore another branch of a run.
    static func reseed(_ machine: inout Machine, _ random: Random)

    /// Returns descriptions of the calls into machines from outside the simulation since the last call; use the
    /// default.
    ///
    /// Machines that are values cannot be reached from outside. For others, such a call, from a thread for example,
    /// makes the run irreproducible.
    ///
    /// - Parameter atEnd: Whether all runs are over, in which case the method waits briefly for late threads.
    static func takeExternalCalls(atEnd: Bool) -> [String]

    /// Runs the machines up to an instant; use the default.
    ///
    /// The compiler specialises the default for your machine in your module, so that it runs at full speed.
    static func simulate(
        _ simulation: inout Simulation<Machine>, until end: Instant, observing observers: inout RunObservers<Self>
    ) -> Bool

    /// Gives a node a command; use the default, which is specialised like that of ``simulate(_:until:observing:)``.
    static func submit(
        _ command: Machine.Command, to node: NodeID, in simulation: inout Simulation<Machine>,
        observing observers: inout RunObservers<Self>
    ) -> Bool

    // MARK: Detection of properties that nothing evaluates

    /// Inferred; ``MissingCallback`` if the subject has no `properties` of its own.
    associatedtype Declaration: PropertyDeclaration = MissingCallback
    /// The closures of ProtocolKit's `PropertySubject`; on any other subject they make every verdict unknown.
    static var properties: [Declaration] { get }
}

extension Subject {
    public static var operand: StaticString? { nil }
    /// `nil`: there are no clients.
    public static func command(for request: KeyValueStore.Request) -> Machine.Command? { nil }
    /// `nil`: no output answers a client.
    public static func answer(in output: Machine.Output) -> KeyValueStore.Reply? { nil }
    /// Values of 0 to 4,096 bytes, and no retries.
    public static var clientContract: ClientContract { ClientContract() }
    public static var operations: [StaticString] { [] }
    /// All operations.
    public static var defaultOperations: [StaticString] { operations }
    /// `nil`: there are no such operations.
    public static func command(for operation: CustomOperation) -> Machine.Command? { nil }
    /// `nil`: there are no leaders.
    public static func leads(_ machine: borrowing Machine) -> UInt64? { nil }
    /// `true`: every node that clients ask must answer.
    public static func serves(_ machine: borrowing Machine) -> Bool { true }
    public static func facts(of machine: borrowing Machine) -> [Fact] { [] }
    public static var faults: [StaticString] { [] }
    /// The message itself.
    public static func sign(_ message: Machine.Message, as machine: Machine) -> Machine.Message { message }
    /// All nodes.
    public static func byzantineCandidates(among nodes: [NodeID], settings: Settings) -> [NodeID] { nodes }
    /// `nil`: any number of nodes will do.
    public static func validationError(of settings: Settings, nodeCount: Int) -> String? { nil }
    public static var openKinds: DynamicMessageKinds? { nil }
    public static var recovers: Bool { false }
    /// Does nothing, for machines without random decisions.
    public static func reseed(_ machine: inout Machine, _ random: Random) {}
    /// Returns an empty array.
    public static func takeExternalCalls(atEnd: Bool) -> [String] { [] }

    @inlinable
    public static func simulate(
        _ simulation: inout Simulation<Machine>, until end: Instant, observing observers: inout RunObservers<Self>
    ) -> Bool { simulation.runToBreakpoint(until: end, observing: &observers) }

    @inlinable
    public static func submit(
        _ command: Machine.Command, to node: NodeID, in simulation: inout Simulation<Machine>,
        observing observers: inout RunObservers<Self>
    ) -> Bool { simulation.command(command, at: node, observing: &observers) }
}

extension Subject where Machine.Command == KeyValueStore.Request {
    /// The request itself.
    public static func command(for request: KeyValueStore.Request) -> KeyValueStore.Request? { request }
}

extension Subject where Machine.Output == KeyValueStore.Reply {
    /// The output itself.
    public static func answer(in output: KeyValueStore.Reply) -> KeyValueStore.Reply? { output }
}

/// Message kinds that are numbered when they first appear in a scenario or a run.
public struct DynamicMessageKinds: Sendable {
    /// The names so far, in the order of their numbers.
    let names: @Sendable () -> [Bytes]
    let kind: @Sendable (_ name: Bytes) -> MessageKind
    /// The operations of a workload without a `mix`, which such machines also reveal only at run time.
    package var defaultMix: @Sendable (_ operand: Bytes) -> [Scenario.CustomShare] = { _ in [] }
    /// Validates the `model` and the `consistency` of a workload.
    package var modelError: (@Sendable (Scenario.Workload) -> String?)?
    /// Whether a scenario checks the replies to its `workload own`, whose model it need not name.
    package var checksReplies: @Sendable (Scenario) -> Bool = { _ in false }
    /// The eventual property that checks those replies.
    package var replyProperty: Property?
    /// What a scenario's machines declare in place of ``Subject/clientContract``; `nil` if values are numbers.
    package var clientContract: @Sendable (Scenario) -> ClientContract? = { _ in nil }
    /// Returns a new value for ``NodePlan/run``.
    package var makeRunNumber: @Sendable () -> UInt64 = { 0 }

    package init(names: @escaping @Sendable () -> [Bytes], kind: @escaping @Sendable (Bytes) -> MessageKind) {
        self.names = names
        self.kind = kind
    }
}

/// The parameters from which a subject makes the machine of a node.
public struct NodePlan<Settings: Sendable>: Sendable {
    public var id: NodeID
    /// All nodes of the cluster, in order.
    public var nodes: [NodeID]
    /// The name of the node's region; empty without one.
    public var region: Bytes
    public var settings: Settings
    /// The node's random generator, which derives from the seed and differs for each incarnation.
    public var random: Random
    /// The quoted string after `run NAME`; empty if there is none.
    public var operand = Bytes()
    /// The ``Subject/operations`` that the scenario's clients may request.
    public var operations: [Bytes] = []
    /// Tells the runs of an external program apart, even those of one seed.
    package var run: UInt64 = 0

    public init(id: NodeID, nodes: [NodeID], region: Bytes = Bytes(), settings: Settings, random: Random) {
        self.id = id
        self.nodes = nodes
        self.region = region
        self.settings = settings
        self.random = random
    }

    /// A number that is unique to this incarnation of this node.
    public var nonce: UInt64 { random.bits(.nonce) }
}

extension Random.Purpose {
    fileprivate static var nonce: Random.Purpose { Random.Purpose(0x2006) }
}

/// A client operation of a custom protocol.
public struct CustomOperation: Sendable {
    /// One of ``Subject/operations``.
    public var name: Bytes
    public var key: Bytes
    /// A value that is unique in the run.
    public var value: Bytes
    /// The number of the client, from 0.
    public var client: Int
    /// The number of the operation, unique in the run.
    public var number: UInt64
    /// Random bits that depend only on the seed, the workload and the number of the operation.
    package var bits: UInt64
    /// The `model` and the `consistency` of its workload.
    package var model: Bytes?
    package var consistency: Bytes?
}

/// The settings type for a subject that has no settings.
public struct NoSettings: FieldCodable {
    public static var blank: NoSettings { NoSettings() }
    public init() {}
    public mutating func code(_ fields: inout FieldCoder) throws(WireError) {}
}
