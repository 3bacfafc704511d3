public import MeshCore

extension Scenario {
    /// A group of clients, with their operations and the time in which they are active.
    public struct Workload: Equatable, Sendable {
        /// The service that the clients use.
        public var kind: WorkloadKind

        /// The number of clients, each with one outstanding operation; `nil` means 1.
        public var clients: Setting<Int64>?

        /// The rate of operations of all clients together; `nil` means 10/s.
        public var rate: Setting<Rate>?

        /// The keys operations choose from; `nil` means 10, all equally likely.
        public var keys: Keys?

        /// The percentages of the operations, which add up to 100%; empty selects the workload's default mix.
        public var mix: [MixShare] = []

        /// The percentages of a custom protocol's operations, which add up to 100%; empty means equal percentages.
        public var customMix: [CustomShare] = []

        /// The size of a value, or `nil` for the workload's default.
        public var valueSize: Setting<Size>?

        /// The share of the writes of `workload kv` whose value is empty.
        package var emptyValues: Setting<Ratio>?

        /// The path by which a `get` is answered; `nil` means through the log.
        public var reads: ReadPath?

        /// Whether each client opens a session, in which a repeated write takes effect once.
        public var sessions: Bool?

        /// The timeout after which a client retries, possibly on another node; `nil` means never.
        public var retry: Setting<Interval>?

        /// The nodes that clients send requests to; `nil` means all.
        public var target: Target?

        /// The time at which the clients begin; `nil` means at once.
        public var from: Setting<Interval>?

        /// The time at which the clients stop; `nil` means at the end of the run.
        public var until: Setting<Interval>?

        /// The shell command that each client runs, if the clients are processes.
        package var command: Bytes?

        /// What Mesh generates, if the command is an adapter; `nil` if the command chooses its operations.
        package var generated: GeneratedWorkload?

        /// How long a client waits for a reply; the clients of `workload own` never wait.
        package var timeout: Setting<Interval>?

        /// For how long at most the audit waits for the nodes to agree.
        package var settle: Setting<Interval>?

        /// The model that an external program's own operations are checked against, such as `mutex`.
        package var model: Bytes?

        /// The consistency model that an external program's replies must satisfy, such as `serializable`.
        package var consistency: Bytes?

        /// The operations that take place, numbered from 1 in the order in which they are due; empty means all.
        package var only: [SeedRange] = []

        public var location = Location.none

        public init(_ kind: WorkloadKind) {
            self.kind = kind
        }
    }

    /// The service that a workload uses.
    public enum WorkloadKind: UInt8, Equatable, Sendable, CaseIterable {
        /// A key-value store over Raft: `put`, `get`, `cas` and `delete`.
        case kv

        /// Bare proposals to Raft.
        case propose

        /// The gossip state: `set` and `delete`.
        case gossip

        /// Messages: `broadcast` to all nodes and `send` to one node.
        case broadcast

        /// The operations of a custom protocol.
        case own
    }

    /// How a client's `get` is served.
    public enum ReadPath: UInt8, Equatable, Sendable, CaseIterable {
        /// The read is appended to the log like a write.
        case log

        /// The read uses ReadIndex, or the leader's lease if `raft lease-drift` enables one.
        case index
    }

    /// The number of keys, and the way operations choose among them.
    public struct Keys: Equatable, Sendable {
        public var count: Setting<Int64>

        public var choice: KeyChoice

        public init(count: Setting<Int64>, choice: KeyChoice = .uniform) {
            self.count = count
            self.choice = choice
        }
    }

    /// The distribution by which operations choose keys.
    public enum KeyChoice: UInt8, Equatable, Sendable, CaseIterable {
        /// All keys are equally likely.
        case uniform

        /// The k-th key is chosen in proportion to 1/k.
        case zipf
    }

    /// The fraction of a workload taken by one operation.
    public struct MixShare: Equatable, Sendable {
        public var operation: Operation

        public var share: Ratio

        public init(_ operation: Operation, _ share: Ratio) {
            self.operation = operation
            self.share = share
        }
    }

    /// An operation of a client.
    public enum Operation: UInt8, Equatable, Sendable, CaseIterable {
        /// Writes a value to a key of the key-value store.
        case put

        /// Reads a key of the key-value store.
        case get

        /// Writes a value to a key if it still holds what the client read last.
        case cas

        /// Removes a key.
        case delete

        /// Sets a key of the gossip state.
        case set

        /// Sends a message to all nodes.
        case broadcast

        /// Sends a message to one node.
        case send
    }
}
