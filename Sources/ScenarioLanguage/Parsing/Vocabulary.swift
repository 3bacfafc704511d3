public import MeshCore

extension Scenario {
    /// The names that a scenario may refer to, in addition to the language's keywords.
    ///
    /// The scenario runner supplies them, so a new checker, metric or message kind needs no change to the grammar.
    public struct Vocabulary: Sendable {
        /// The checkers that `always` and `failure` may name.
        public var checkers: [Checker]

        /// The metrics that `expect`, `measure` and `when` may name.
        public var metrics: [MetricName]

        /// The message kinds that `of` may name, such as `raft.vote`; empty allows any.
        public var kinds: [Bytes]

        /// The application's custom protocol, if any.
        public var custom: CustomProtocol?

        public init(checkers: [Checker], metrics: [MetricName], kinds: [Bytes]) {
            self.checkers = checkers
            self.metrics = metrics
            self.kinds = kinds
        }

        /// The name of a checker, with the protocols that it checks.
        public struct Checker: Sendable {
            public var name: Bytes

            /// The protocols that it checks; one of them must run.
            public var needs: [ProtocolName]

            public init(_ name: Bytes, needs: [ProtocolName]) {
                self.name = name
                self.needs = needs
            }
        }

        /// The name of a metric, with its unit.
        public struct MetricName: Sendable {
            /// The metric's name, with its words separated by single spaces.
            public let name: Bytes

            package let words: [Bytes]

            public var unit: MetricUnit

            /// Whether the metric has many samples per run, as `p99` and other statistics require.
            public var isSampled: Bool

            public init(_ name: Bytes, _ unit: MetricUnit, isSampled: Bool = false) {
                self.name = name
                self.words = name.words
                self.unit = unit
                self.isSampled = isSampled
            }
        }
    }

    /// The name of a protocol after `run`.
    public typealias ProtocolName = MeshNode.ProtocolName

    /// The unit of a metric.
    public enum MetricUnit: UInt8, Equatable, Sendable, CaseIterable {
        /// A plain number.
        case count

        case time

        /// An amount of data.
        case size

        case share
    }
}

extension Scenario.Vocabulary {
    /// The checkers, metrics and message kinds of the built-in simulator.
    public static let standard = Scenario.Vocabulary(
        checkers: checkers.flatMap { row in row.names.map { Checker($0, needs: row.needs) } },
        metrics: metrics.flatMap { row in row.names.map { MetricName($0, row.unit, isSampled: row.isSampled) } },
        kinds: MeshNode.Message.names)

    /// The checkers, grouped by the protocols of which at least one must be running.
    private static let checkers: [(needs: [Scenario.ProtocolName], names: [Bytes])] = [
        (
            [.raft],
            [
                "raft-safety", "raft-election-safety", "raft-leader-append-only", "raft-log-matching",
                "raft-leader-completeness", "raft-state-machine-safety", "raft-monotonic", "raft-durability",
                "raft-single-vote", "raft-vote-persisted", "raft-quorum-commit", "raft-one-change",
                "raft-committed-stays", "raft-order", "raft-match", "raft-no-lost-write", "raft-no-storm",
                "raft-settles", "raft-stability",
            ]
        ),
        ([.swim, .heartbeat], ["membership-safety", "swim-safety", "swim-transitions", "swim-incarnations"]),
        ([.raft, .own], ["linearizable"]),
        ([.raft], ["exactly-once"]),
        ([.raft, .gossip, .broadcast, .plumtree, .own], ["cluster-recovers"]),
        ([.swim, .heartbeat], ["swim-completeness", "swim-accuracy", "swim-stability"]),
        (
            [.swim],
            [
                "swim-no-resurrection", "swim-contradiction", "swim-silence", "swim-metadata", "swim-copies",
                "swim-patience",
            ]
        ),
        (
            [.gossip],
            [
                "gossip-safety", "gossip-one-value", "gossip-monotonic", "gossip-durability", "gossip-no-resurrection",
                "gossip-convergence", "gossip-no-lost-write", "gossip-stability",
            ]
        ),
        ([.broadcast, .plumtree], ["broadcast-safety", "broadcast-once", "broadcast-sent"]),
        ([.broadcast], ["broadcast-path", "broadcast-hops", "broadcast-direct"]),
        ([.broadcast, .plumtree], ["broadcast-reaches-all", "broadcast-stability"]),
        ([.plumtree], ["plumtree-tree"]),
    ]

    /// The metrics, grouped by unit and by whether they have many samples per run.
    private static let metrics: [(unit: Scenario.MetricUnit, isSampled: Bool, names: [Bytes])] = [
        (
            .count, false,
            [
                "elections", "leader changes", "transfers", "membership changes", "refused changes", "term", "commit",
                "proposals", "committed", "snapshots", "messages", "lost messages",
            ]
        ),
        (.share, false, ["far share"]),
        (.size, false, ["bytes"]),
        (
            .count, false,
            [
                "events", "crashes", "restarts", "suspicions", "false suspicions", "deaths", "writes", "busy refusals",
                "storage faults", "withheld faults", "storage failures", "refused starts",
            ]
        ),
        (.time, false, ["leaderless time", "recovery time"]),
        (.time, true, ["commit latency", "election time", "detection time", "convergence time"]),
        (
            .count, false,
            [
                "broadcasts", "deliveries", "payload copies", "ended messages", "overlay parts", "direct messages",
                "confirmed messages", "undeliverable messages",
            ]
        ),
        (.count, true, ["duplicates", "reach", "last hop"]),
        (.time, true, ["delivery time", "last delivery time"]),
        (.count, true, ["raft log length", "raft uncommitted entries", "gossip entries", "swim rumors"]),
    ]
}
