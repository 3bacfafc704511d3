public import MeshCore
public import ScenarioLanguage
public import Simulator

/// A kind of machines that scenarios run: `run craq` in a file stands for the machines of the subject `craq`.
///
/// Two members are enough. Every other one opens more of the harness: clients, leaders, facts, promises of your own.
///
/// ```swift
/// enum Craq: Subject {
///     static var name: StaticString { "craq" }
///     static func makeMachine(_ plan: NodePlan<NoSettings>) -> ChainNode { ChainNode(plan.id, in: plan.nodes) }
/// }
/// ```
public protocol Subject: Sendable {
    /// The machine of a node.
    associatedtype Machine: StateMachine
    /// The settings that a scenario may change, such as `craq resend 50ms`; campaigns draw them.
    associatedtype Settings: FieldCodable = NoSettings
    /// Judges the promises of the machines, event by event.
    associatedtype Judge: PromiseJudge = NoJudge<Machine> where Judge.Machine == Machine
    /// What the language says about the machines; leave it to the default.
    associatedtype Dialect: SubjectDialect = OwnDialect<Self> where Dialect.Tested == Self

    /// The word behind `run`, in front of settings and of kinds of messages.
    static var name: StaticString { get }

    /// The meaning of a text in quotes behind `run NAME`, which ``NodePlan/operand`` gives to machines; `nil` without
    /// one.
    static var operand: StaticString? { get }

    /// Makes the machine of a node, before its first start and after each crash.
    static func makeMachine(_ plan: NodePlan<Settings>) -> Machine

    /// The command for a request of a client, for `workload kv` and `always linearizable`; `nil` without clients.
    static func command(for request: KeyValueStore.Request) -> Machine.Command?

    /// The answer to a client in an output; a reply without a result means that the request has no effect.
    static func answer(in output: Machine.Output) -> KeyValueStore.Reply?

    /// The same as a pair, for outputs that have no `KeyValueStore.Reply`.
    static func answer(in output: Machine.Output) -> (request: UInt64, result: KeyValueStore.Result?)?

    /// The operations of `workload own`.
    static var operations: [StaticString] { get }

    /// The command for one of ``operations``.
    static func command(for operation: OwnOperation) -> Machine.Command?

    /// The number of the term or epoch that the machine leads; `nil` if it does not lead.
    ///
    /// It gives `crash leader`, `one leader` and `leader elected` their meaning.
    static func leads(_ machine: borrowing Machine) -> UInt64?

    /// Values that people are shown, and that conditions and metrics use: `at end: all epoch == 3`, `max epoch <= 9`.
    ///
    /// Every machine has the same names, of one word each.
    static func facts(of machine: borrowing Machine) -> [Fact]

    /// The names that the machines' code passes to `outbox.fault(_:)`, for campaigns.
    static var faults: [StaticString] { get }

    /// The kinds of messages of machines whose words only a run shows, such as programs; leave it to the default.
    static var openKinds: OpenKinds? { get }

    /// Whether the machines recover from all faults with any settings, so that campaigns demand the
    /// ``PromiseJudge/eventualPromises`` too.
    static var recovers: Bool { get }

    /// Gives a machine another generator, with which a campaign tries another future of a run.
    static func reseed(_ machine: inout Machine, _ random: Random)

    /// What reached machines from outside since the last call, such as a thread; leave it to the default.
    ///
    /// Machines that are values are out of reach. Runs of others cannot be repeated after that.
    ///
    /// - Parameter atEnd: Whether nothing runs from now on; then it waits a moment for threads that are late.
    static func takeIntrusions(atEnd: Bool) -> [String]

    /// Runs the machines up to an instant; leave it to the default.
    ///
    /// The compiler specialises the default for your machine in your module, so that it runs at full speed.
    static func simulate(
        _ simulation: inout Simulation<Machine>, until end: Instant, observing observers: inout RunObservers<Self>
    ) -> Bool
}

extension Subject {
    public static var operand: StaticString? { nil }
    /// `nil`: there are no clients.
    public static func command(for request: KeyValueStore.Request) -> Machine.Command? { nil }
    /// `nil`: no output answers a client.
    public static func answer(in output: Machine.Output) -> KeyValueStore.Reply? { nil }
    /// The request and the result of the reply.
    @inlinable
    public static func answer(in output: Machine.Output) -> (request: UInt64, result: KeyValueStore.Result?)? {
        let reply: KeyValueStore.Reply? = answer(in: output)
        return reply.map { ($0.request, $0.result) }
    }
    public static var operations: [StaticString] { [] }
    /// `nil`: there are no such operations.
    public static func command(for operation: OwnOperation) -> Machine.Command? { nil }
    /// `nil`: nobody leads.
    public static func leads(_ machine: borrowing Machine) -> UInt64? { nil }
    public static func facts(of machine: borrowing Machine) -> [Fact] { [] }
    public static var faults: [StaticString] { [] }
    public static var openKinds: OpenKinds? { nil }
    public static var recovers: Bool { false }
    /// Does nothing, for machines without random decisions.
    public static func reseed(_ machine: inout Machine, _ random: Random) {}
    /// None.
    public static func takeIntrusions(atEnd: Bool) -> [String] { [] }

    @inlinable
    public static func simulate(
        _ simulation: inout Simulation<Machine>, until end: Instant, observing observers: inout RunObservers<Self>
    ) -> Bool { simulation.run(until: end, observing: &observers) }
}

extension Subject where Machine.Command == KeyValueStore.Request {
    /// The request itself.
    public static func command(for request: KeyValueStore.Request) -> KeyValueStore.Request? { request }
}

extension Subject where Machine.Output == KeyValueStore.Reply {
    /// The output itself.
    public static func answer(in output: KeyValueStore.Reply) -> KeyValueStore.Reply? { output }

    /// The request and the result of the output.
    public static func answer(
        in output: KeyValueStore.Reply
    ) -> (request: UInt64, result: KeyValueStore.Result?)? { (output.request, output.result) }
}

/// Kinds of messages that get their numbers when they first appear, in a scenario or in a run.
public struct OpenKinds: Sendable {
    /// The names so far, in the order of their numbers.
    let names: @Sendable () -> [Bytes]
    let kind: @Sendable (_ name: Bytes) -> MessageKind

    package init(names: @escaping @Sendable () -> [Bytes], kind: @escaping @Sendable (Bytes) -> MessageKind) {
        self.names = names
        self.kind = kind
    }
}

/// The data for the machine of a node.
public struct NodePlan<Settings: Sendable>: Sendable {
    public var id: NodeID
    /// All nodes of the cluster, in order.
    public var nodes: [NodeID]
    /// The name of the node's region; empty without one.
    public var region: Bytes
    public var settings: Settings
    /// Random bits of the node's own, others at each start; the seed determines them.
    public var random: Random
    /// The text in quotes behind `run NAME`; empty without one.
    public var operand = Bytes()
    /// Those of ``Subject/operations`` that clients of the scenario ask for.
    public var operations: [Bytes] = []

    public init(id: NodeID, nodes: [NodeID], region: Bytes = Bytes(), settings: Settings, random: Random) {
        self.id = id
        self.nodes = nodes
        self.region = region
        self.settings = settings
        self.random = random
    }

    /// A number that no other start of any node has.
    public var nonce: UInt64 { random.bits(.nonce) }
}

extension Random.Purpose {
    fileprivate static var nonce: Random.Purpose { Random.Purpose(0x2006) }
}

/// A value of a node.
public struct Fact: Equatable, Sendable {
    public var name: Bytes
    public var value: Scenario.FactValue

    /// A number.
    public init(_ name: StaticString, _ number: Int64) {
        self.name = Bytes(stringLiteral: name)
        self.value = .number(number)
    }

    /// A number of any type; a larger one counts as the greatest that fits 64 bits.
    public init<Number: BinaryInteger>(_ name: StaticString, _ number: Number) {
        self.init(name, Int64(clamping: number))
    }

    /// A word, such as `head`.
    public init(_ name: StaticString, _ word: Bytes) {
        self.name = Bytes(stringLiteral: name)
        self.value = .word(word)
    }

    /// A word, such as `head`.
    public init(_ name: StaticString, _ word: String) { self.init(name, Bytes(word)) }

    /// The word of a case: `enum Role: String { case head, tail }`.
    public init<Word: RawRepresentable>(_ name: StaticString, _ word: Word) where Word.RawValue == String {
        self.init(name, Bytes(word.rawValue))
    }

    /// `yes` or `no`.
    public init(_ name: StaticString, _ isTrue: Bool) { self.init(name, isTrue ? "yes" as Bytes : "no") }

    /// Whether a scenario means this value, as `epoch` or as `state.epoch`.
    func isCalled(_ word: Bytes) -> Bool {
        guard word.count > name.count else { return word == name }
        return word.storage == Scenario.OwnProtocol.factPrefix.storage + name.slice
    }
}

/// An operation of a client of one's own protocol.
public struct OwnOperation: Sendable {
    /// One of ``Subject/operations``.
    public var name: Bytes
    public var key: Bytes
    /// A value that is unique in the run.
    public var value: Bytes
    /// The number of the client, from 0.
    public var client: Int
    /// The number of the operation, unique in the run.
    public var number: UInt64
}

/// The settings of a subject without any.
public struct NoSettings: FieldCodable {
    public static var blank: NoSettings { NoSettings() }
    public init() {}
    public mutating func code(_ fields: inout FieldCoder) throws(WireError) {}
}

/// An observer that judges promises.
public protocol PromiseJudge: Observer {
    init()
    /// The promises that it judges; `always craq-order` demands one, `always craq-safety` demands all.
    static var promises: [Promise] { get }
    /// Those of them that every scenario demands, whether it names them or not.
    static var constantPromises: [Promise] { get }
    /// Promises that hold only after a quiet time, such as that all nodes agree; judged once, at the end of the run.
    static var eventualPromises: [Promise] { get }
    /// The time without faults and operations that they need; 10 s.
    static var settlingTime: Interval { get }
    /// Faults in the code that need not end for them, on however many nodes; the judge asks who has one.
    static var outlastedFaults: [StaticString] { get }
    /// The broken promises, each with the events that broke it.
    var violations: [Violation] { get }

    /// How one of ``eventualPromises`` is broken at the end of a run; `nil` if it is kept.
    func violation(of promise: Promise, atEndOf simulation: borrowing Simulation<Machine>) -> Violation?

    /// An output leaves a node: all that many judges need to see. `Observer` has the other events.
    mutating func didOutput(_ output: Machine.Output, _ occasion: Occasion)
}

extension PromiseJudge {
    public static var constantPromises: [Promise] { [] }
    public static var eventualPromises: [Promise] { [] }
    /// 10 s.
    public static var settlingTime: Interval { .seconds(10) }
    /// None.
    public static var outlastedFaults: [StaticString] { [] }
    /// `nil`: there are no eventual promises.
    public func violation(of promise: Promise, atEndOf simulation: borrowing Simulation<Machine>) -> Violation? { nil }
    /// Does nothing.
    @inlinable public mutating func didOutput(_ output: Machine.Output, _ occasion: Occasion) {}
}

/// A judge without promises.
public struct NoJudge<Machine: StateMachine>: PromiseJudge {
    @inlinable public init() {}
    public static var promises: [Promise] { [] }
    @inlinable public var violations: [Violation] { [] }
}
