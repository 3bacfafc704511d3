package import MeshCore

/// The options of `mesh test`.
///
/// Source: the names and defaults are those of Maelstrom's `core.clj` and Jepsen's `cli.clj`.
package struct TestOptions: Sendable {
    package enum Distribution: String, CaseIterable, Sendable { case constant, uniform, exponential }

    package var workload: String = "lin-kv"
    /// The shell command that starts a node.
    package var command: String = ""
    package var nodes: [String] = []
    package var timeLimit: Interval = .seconds(60)
    package var testCount: Int = 1
    package var rate: Double = 5
    package var clientCount: Int = 1
    /// The mean latency in milliseconds.
    package var latency: Double = 0
    package var distribution: Distribution = .constant
    package var loss: Double = 0
    package var faults: [TestFault.Kind] = []
    package var faultInterval: Interval = .seconds(10)
    package var topology: TestTopology = .grid
    package var limits: WorkloadLimits = WorkloadLimits(keyCount: 10, transactionLength: 4, writesPerKey: 16)
    /// Empty for the workload's default.
    package var consistencyModels: [String] = []
    /// The fraction of requests that must succeed; `nil` for no requirement.
    package var availability: Double?
    package var recovery: Interval = .seconds(10)
    /// The seed of the first test.
    package var seed: UInt64 = 1
    package var showsErrors: Bool = false
    package var showsSent: Bool = false
    package var showsReceived: Bool = false
    package var isJSON: Bool = false
    package var out: String?

    /// How long a client waits for a reply.
    var requestTimeout: Interval = .seconds(5)
    /// How long each kind of request has to succeed again after the time limit.
    var progressLimit: Interval = .seconds(10)

    package init() {}

    /// Sets the limits that follow from the other options.
    ///
    /// A short ``recovery`` must still leave time for an election after a fault (Maelstrom's Raft takes up to 4 s for
    /// one), and for dozens of round trips.
    package mutating func deriveLimits() {
        requestTimeout = workload == "lin-kv" ? .milliseconds(Int64(max(10 * latency, 1_000))) : .seconds(5)
        let election = Interval.seconds(faults.isEmpty && loss == 0 ? 2 : 10)
        progressLimit = max(recovery, election, .milliseconds(Int64(100 * latency)))
    }

    /// Whether all nodes have names such as `n1`, which are the only ones that a diagram can show.
    package var hasNumberedNodes: Bool { nodes.allSatisfy { Self.isNumbered($0, after: "n") } }

    package static func isNumbered(_ name: String, after letter: Character) -> Bool {
        name.first == letter && UInt32(name.dropFirst()) != nil
    }
}
