public import MeshCore

/// A way in which a node of any protocol can be Byzantine, without help from its code.
public enum ByzantineBehavior: UInt8, Sendable, CaseIterable {
    /// A second copy of the machine runs under the node's identity.
    ///
    /// The twin starts from the node's disk. While no link of the node is cut, both copies talk to every node.
    /// Otherwise the twin talks to exactly the nodes from which the original is cut off. It gets a copy of half
    /// of the commands. Its outputs are discarded, and only `Observer.twinDidStep` reports its steps.
    ///
    /// Source: Bano et al., "Twins: BFT Systems Made Robust", OPODIS 2021.
    case twins
    /// The node is silent towards each peer for half of the time, and omits an eighth of its other messages.
    case withholds
    /// The node accompanies half of its messages with an earlier one, which may have been meant for another peer.
    case replays
    /// The node changes one field in a quarter of its messages; see `NetworkMessage.mutated(by:)`.
    case mutates

    /// The word for the behaviour in a scenario.
    var name: Bytes {
        switch self {
        case .twins: "twins"
        case .withholds: "withholds"
        case .replays: "replays"
        case .mutates: "mutates"
        }
    }
}

/// The state of a node that is or was Byzantine.
@usableFromInline
struct ByzantineNode<Machine: StateMachine>: Sendable {
    let host: Int
    var behaviors: [ByzantineBehavior] = []
    /// The number of messages that each behaviour has added, changed or withheld, by raw value.
    var messageCounts: [UInt64] = ByzantineBehavior.allCases.map { _ in 0 }
    /// Signs a mutated message again, given the sender's machine.
    var sign: (@Sendable (Machine.Message, Machine) -> Machine.Message)?
    /// A sample of the node's messages, for replays.
    var sentMessages: [Machine.Message] = []
    var twin: Machine?
    /// The number of twins that have started.
    var twinCount: UInt64 = 0
    /// The twin's future inputs and its messages in flight, ordered by time and then by creation.
    var twinEvents: [(time: Int64, event: TwinEvent)] = []
    /// The messages to and from the twin that wait for a clogged link, in the order of their arrival.
    var cloggedEvents: [TwinEvent] = []
    /// The queues of the twin's links, which it does not share with the original.
    var twinLinks = LinkQueues()

    enum TwinEvent: Sendable {
        case restarted
        case command(Machine.Command)
        case timer(Machine.Timer)
        case persisted(Ticket)
        case receive(Machine.Message, from: Int)
        /// A message of the twin reaches a node; `cause` is the event after which it was sent.
        case deliver(Machine.Message, to: Int, cause: UInt64)

        /// The link of a message to or from the twin of this host; `nil` for other events.
        func link(of host: Int) -> (from: Int, to: Int)? {
            switch self {
            case .receive(_, let from): from == host ? nil : (from, host)
            case .deliver(_, let to, _): (host, to)
            case .restarted, .command, .timer, .persisted: nil
            }
        }
    }
}

extension Random.Purpose {
    static var withholding: Random.Purpose { Random.Purpose(0x1010) }
    static var replay: Random.Purpose { Random.Purpose(0x1011) }
    static var mutation: Random.Purpose { Random.Purpose(0x1012) }
    /// The random faults and latency of a message to or from a twin.
    static var twinLink: Random.Purpose { Random.Purpose(0x1013) }
    static var twinCommand: Random.Purpose { Random.Purpose(0x1014) }
}
