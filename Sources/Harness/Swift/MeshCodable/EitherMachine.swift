public import MeshCore

/// A node that runs one of two state machines, for a protocol whose nodes have different roles.
///
/// ```swift
/// static func makeMachine(_ plan: NodePlan<NoSettings>) -> EitherMachine<Server, Client> {
///     plan.id == plan.nodes[0] ? .first(Server()) : .second(Client(server: plan.nodes[0]))
/// }
/// ```
///
/// The roles share their messages, commands and outputs, and each has its own timers and durable state. Nest the type
/// for more roles. A node must get the same role after each restart, and cannot start from a damaged disk.
public struct EitherMachine<First: StateMachine, Second: StateMachine>: StateMachine
where First.Message == Second.Message, First.Command == Second.Command, First.Output == Second.Output {
    public typealias Message = First.Message
    public typealias Command = First.Command
    public typealias Output = First.Output
    public typealias Timer = EitherValue<First.Timer, Second.Timer>

    /// The machine, if the node has the first role.
    public private(set) var first: First?
    /// The machine, if the node has the second role.
    public private(set) var second: Second?

    // A step is inlinable, so that it is specialised for the roles, and cannot use the private setters.
    @usableFromInline var firstRole: First? {
        get { first }
        _modify { yield &first }
    }
    @usableFromInline var secondRole: Second? {
        get { second }
        _modify { yield &second }
    }

    /// Creates a node with the first role.
    public static func first(_ machine: First) -> Self { Self(first: machine, second: nil) }

    /// Creates a node with the second role.
    public static func second(_ machine: Second) -> Self { Self(first: nil, second: machine) }

    /// The durable state of both roles, of which a node uses one.
    public struct Stable: StableState {
        public typealias Record = EitherValue<First.Stable.Record, Second.Stable.Record>

        /// The state of the first role.
        public private(set) var first = First.Stable()
        /// The state of the second role.
        public private(set) var second = Second.Stable()
        /// Whether the records are those of the first role; `nil` on an empty disk.
        private var isFirst: Bool?

        public init() {}

        public static var keepsNothing: Bool { First.Stable.keepsNothing && Second.Stable.keepsNothing }

        public var records: [Record] {
            guard let isFirst else { return [] }
            return isFirst ? first.records.map { .first($0) } : second.records.map { .second($0) }
        }

        /// Applies the record to the state of its role.
        public mutating func apply(_ record: consuming Record) {
            switch record {
            case .first(let record):
                first.apply(record)
                isFirst = true
            case .second(let record):
                second.apply(record)
                isFirst = false
            }
        }
    }

    /// Restores the machine of the node's role.
    public mutating func restore(_ stable: Stable) {
        first?.restore(stable.first)
        second?.restore(stable.second)
    }

    /// Steps the machine of the node's role.
    @inlinable
    public mutating func step(_ input: consuming Input<Self>, at now: Instant, into outbox: inout Effects) {
        let input = copy input
        if first != nil, let inner: Input<First> = Self.translate(input, timer: { $0.first }) {
            outbox.relay {
                firstRole?.step(inner, at: now, into: &$0)
            } as: { (effect: consuming Effect<First>, outbox: inout Effects) in
                outbox.append(Self.translate(effect, timer: { .first($0) }, record: { .first($0) }))
            }
        } else if let inner: Input<Second> = Self.translate(input, timer: { $0.second }) {
            outbox.relay {
                secondRole?.step(inner, at: now, into: &$0)
            } as: { (effect: consuming Effect<Second>, outbox: inout Effects) in
                outbox.append(Self.translate(effect, timer: { .second($0) }, record: { .second($0) }))
            }
        }
    }

    @inlinable
    static func translate<Role: StateMachine>(_ input: Input<Self>, timer: (Timer) -> Role.Timer?) -> Input<Role>?
    where Role.Message == Message, Role.Command == Command {
        switch input {
        case .receive(let message, from: let peer): .receive(message, from: peer)
        case .timer(let name): timer(name).map { .timer($0) }
        case .command(let command): .command(command)
        case .persisted(let ticket): .persisted(ticket)
        case .restarted: .restarted
        }
    }

    @inlinable
    static func translate<Role: StateMachine>(
        _ effect: Effect<Role>, timer: (Role.Timer) -> Timer, record: (Role.Stable.Record) -> Stable.Record
    ) -> Effect<Self> where Role.Message == Message, Role.Output == Output {
        switch effect {
        case .send(let message, to: let peer): .send(message, to: peer)
        case .setTimer(let name, at: let instant): .setTimer(timer(name), at: instant)
        case .cancelTimer(let name): .cancelTimer(timer(name))
        case .persist(let value, let ticket): .persist(record(value), ticket)
        case .output(let output): .output(output)
        }
    }
}
