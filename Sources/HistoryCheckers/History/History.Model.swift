extension History {
    /// A built-in data type or workload, with elle-cli's name where it has one.
    public enum Model: CaseIterable, Sendable {
        /// A register with `read`, `write` and `cas`.
        case casRegister
        /// A store with `get`, `put`, `append`, `cas` and `delete` on each key.
        case keyValue
        /// Registers that each `txn` reads and writes atomically, as in Knossos.
        case multiRegister
        /// A lock with `acquire` and `release`.
        case mutex
        /// A counter with `add` and `read`.
        case counter
        /// An eventually consistent counter, of which only the final reads are checked.
        case pnCounter
        /// A set with `add` and `read`, of which only the final reads are checked.
        case set
        /// A set with `add` and `read`, of which every read is checked.
        case setFull
        /// A queue with `enqueue`, `dequeue` and `drain` that must deliver every element, in any order.
        case totalQueue
        /// A first-in, first-out queue with `enqueue` and `dequeue`.
        case fifoQueue
        /// A queue with `enqueue` and `dequeue` that may return any of its elements.
        case unorderedQueue
        /// Accounts with `transfer` and `read`, whose total must not change.
        case bank
        /// Transactions that write one key once or read several keys.
        case longFork
        /// A generator of identifiers, with `generate`.
        case uniqueIDs
        /// A service whose `echo` returns its argument.
        case echo
        /// Append-only logs with `send` and `poll`.
        case kafka
        /// Transactions that append to lists and read them.
        case listAppend
        /// Transactions that write and read registers.
        case rwRegister

        /// The name on the command line.
        public var name: String {
            switch self {
            case .casRegister: "cas-register"
            case .keyValue: "kv"
            case .multiRegister: "multi-register"
            case .mutex: "mutex"
            case .counter: "counter"
            case .pnCounter: "pn-counter"
            case .set: "set"
            case .setFull: "set-full"
            case .totalQueue: "total-queue"
            case .fifoQueue: "fifo-queue"
            case .unorderedQueue: "unordered-queue"
            case .bank: "bank"
            case .longFork: "long-fork"
            case .uniqueIDs: "unique-ids"
            case .echo: "echo"
            case .kafka: "kafka"
            case .listAppend: "list-append"
            case .rwRegister: "rw-register"
            }
        }

        /// Finds a model by its name, or by a name that elle-cli or Maelstrom has for it.
        public init?(name: String) {
            var name = name
            for tool in ["knossos-", "jepsen-", "elle-", "txn-"] where name.utf8.starts(with: tool.utf8) {
                name = String(decoding: name.utf8.dropFirst(tool.utf8.count), as: UTF8.self)
            }
            switch name {
            case "register", "lin-kv": self = .casRegister
            case "g-counter": self = .pnCounter
            case "g-set", "broadcast": self = .setFull
            case "queue": self = .totalQueue
            case _:
                guard let model = Self.allCases.first(where: { $0.name == name }) else { return nil }
                self = model
            }
        }
    }

    /// The settings of a check.
    public struct Options: Sendable {
        /// The consistency models to check, such as `sequential` or `snapshot-isolation`; empty for the default.
        public var consistencyModels: [String]
        /// The initial value of each register, key or counter, or the initial balances or total of a bank.
        public var initial: Datum?
        /// Whether values are `[key value]`, with an independent object for each key; `nil` infers it.
        public var hasIndependentKeys: Bool?
        /// Whether the accounts of a bank may be overdrawn.
        public var allowsNegativeBalances: Bool
        /// Whether the verdict is `unknown` unless every kind of operation succeeded at least once, as in Jepsen.
        public var requiresSuccessOfEveryKind: Bool
        /// Whether the verdict is also `unknown` if a kind of operation, node, key or client stopped being served.
        public var requiresProgress: Bool = false
        /// Whether each final read must succeed, rather than one of them.
        package var requiresFinalReads: Bool = false
        /// When the last fault of a simulated run ended, in nanoseconds; `Int64.max` if one is still active.
        package var calmSince: Int64?

        /// Creates options.
        public init(
            consistencyModels: [String] = [], initial: Datum? = nil, hasIndependentKeys: Bool? = nil,
            allowsNegativeBalances: Bool = false, requiresSuccessOfEveryKind: Bool = false
        ) {
            self.consistencyModels = consistencyModels
            self.initial = initial
            self.hasIndependentKeys = hasIndependentKeys
            self.allowsNegativeBalances = allowsNegativeBalances
            self.requiresSuccessOfEveryKind = requiresSuccessOfEveryKind
        }
    }
}
