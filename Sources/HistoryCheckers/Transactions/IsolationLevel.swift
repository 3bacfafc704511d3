/// An isolation level that the checker decides exactly.
///
/// Source: Adya, "Weak Consistency", 1999; for snapshot isolation, Cerone and Gotsman, "Analysing Snapshot Isolation",
/// 2016; for monotonic atomic view, Bailis et al., "Highly Available Transactions", 2013.
struct IsolationLevel: Equatable {
    /// Which cycles are forbidden; each case implies those before it.
    enum Base: Int, CaseIterable {
        case readUncommitted, readCommitted, monotonicAtomicView, snapshotIsolation, serializable

        var name: String {
            switch self {
            case .readUncommitted: "read-uncommitted"
            case .readCommitted: "read-committed"
            case .monotonicAtomicView: "monotonic-atomic-view"
            case .snapshotIsolation: "snapshot-isolation"
            case .serializable: "serializable"
            }
        }
    }

    /// Which order of the clients counts as a dependency; each case implies those before it.
    enum Order: Int, CaseIterable {
        case any, session, realTime

        var prefix: String { self == .any ? "" : self == .session ? "strong-session-" : "strong-" }
        var suffix: String { self == .any ? "" : self == .session ? "-process" : "-realtime" }
    }

    var base: Base
    var order: Order

    init(_ base: Base, _ order: Order = .any) { (self.base, self.order) = (base, order) }

    /// All levels; none implies a later one.
    static var all: [IsolationLevel] {
        Order.allCases.flatMap { order in Base.allCases.map { IsolationLevel($0, order) } }
    }

    static var strictSerializable: IsolationLevel { IsolationLevel(.serializable, .realTime) }

    var name: String { self == .strictSerializable ? "strict-serializable" : order.prefix + base.name }

    /// Whether the level's graph contains the anti-dependencies.
    var hasAntiDependencies: Bool { implies(IsolationLevel(.snapshotIsolation)) }

    /// The kinds of edges of which the forbidden cycles consist, as a mask of `DependencyGraph.Kind.bit`.
    var edgeKinds: UInt8 {
        var kinds: [DependencyGraph.Kind] = [.ww, .link]
        if base != .readUncommitted { kinds.append(.wr) }
        if base == .monotonicAtomicView { kinds.append(.monotonic) }
        if hasAntiDependencies { kinds.append(.rw) }
        if order != .any { kinds.append(.process) }
        if order == .realTime { kinds.append(.realTime) }
        return kinds.reduce(0) { $0 | $1.bit }
    }

    /// Whether every history that meets this level also meets `other`.
    func implies(_ other: IsolationLevel) -> Bool {
        base.rawValue >= other.base.rawValue && order.rawValue >= other.order.rawValue
    }
}

/// A consistency model that a user can name, described by the levels between which it lies.
struct TransactionModel {
    let name: String
    /// The model implies this level.
    let lower: IsolationLevel
    /// This level implies the model.
    let upper: IsolationLevel
    /// The anomalies that the model forbids in addition to those of `lower`.
    var alsoForbidden: [String] = []

    /// The models under their usual names; none implies a later one, except an equivalent one.
    static var all: [TransactionModel] {
        var models: [TransactionModel] = []
        for level in IsolationLevel.all {
            if level == IsolationLevel(.snapshotIsolation) { models += intermediate }
            // Repeatable read differs from serializability only in predicate reads, which these workloads lack.
            if level.base == .serializable {
                models.append(
                    TransactionModel(name: level.order.prefix + "repeatable-read", lower: level, upper: level))
            }
            models.append(TransactionModel(name: level.name, lower: level, upper: level))
        }
        return models
    }

    /// The models of Elle's hierarchy that lie between two levels.
    private static var intermediate: [TransactionModel] {
        func model(_ name: String, _ lower: IsolationLevel.Base, _ forbidden: [String]) -> TransactionModel {
            TransactionModel(
                name: name, lower: IsolationLevel(lower), upper: IsolationLevel(.snapshotIsolation),
                alsoForbidden: forbidden)
        }
        let single = ["internal", "lost-update", "G-single"]
        return [
            model("cursor-stability", .readCommitted, ["lost-update"]),
            model("monotonic-view", .readCommitted, []),
            model("monotonic-snapshot-read", .readCommitted, []),
            model("read-atomic", .monotonicAtomicView, ["internal"]),
            model("causal-cerone", .monotonicAtomicView, ["internal"]),
            model("prefix", .monotonicAtomicView, ["internal"]),
            model("update-atomic", .monotonicAtomicView, ["internal", "lost-update"]),
            model("consistent-view", .monotonicAtomicView, single),
            model("forward-consistent-view", .monotonicAtomicView, single),
            model("parallel-snapshot-isolation", .monotonicAtomicView, single),
            TransactionModel(
                name: "update-serializable", lower: IsolationLevel(.monotonicAtomicView),
                upper: IsolationLevel(.serializable), alsoForbidden: single),
        ]
    }

    /// The usual name for one of Adya's or Elle's other names.
    static func usualName(_ name: String) -> String {
        switch name {
        case "PL-1": "read-uncommitted"
        case "PL-2": "read-committed"
        case "PL-CS": "cursor-stability"
        case "PL-2L": "monotonic-view"
        case "PL-MSR": "monotonic-snapshot-read"
        case "PL-2+": "consistent-view"
        case "PL-FCV": "forward-consistent-view"
        case "PL-SI": "snapshot-isolation"
        case "PL-2.99": "repeatable-read"
        case "PL-3U": "update-serializable"
        case "PL-3", "conflict-serializable", "view-serializable", "1SR": "serializable"
        case "PL-SS", "strong-serializable": "strict-serializable"
        case "session-serializable": "strong-session-serializable"
        case "strong-session-PL-1": "strong-session-read-uncommitted"
        case "strong-session-PL-2": "strong-session-read-committed"
        case "strong-PL-1": "strong-read-uncommitted"
        case "strong-PL-2": "strong-read-committed"
        case _: name
        }
    }

    /// Whether a history with this finding cannot meet the model.
    func forbids(_ finding: TransactionFinding) -> Bool {
        if lower.implies(finding.level) || alsoForbidden.contains(finding.name) { return true }
        // The models that demand internal consistency also demand that a transaction is seen entirely or not at all.
        let kinds = finding.cycles.joined().prefix(3).map { $0.kind }
        return alsoForbidden.contains("internal") && (kinds == [.wr, .rw] || kinds == [.rw, .wr])
    }
}

extension History {
    /// Explains why one of these names is no consistency model for transactions; `nil` if all are.
    public static func transactionModelError(_ names: [String]) -> String? {
        let known = TransactionModel.all.map { $0.name }
        guard let name = names.first(where: { !known.contains(TransactionModel.usualName($0)) }) else { return nil }
        switch name {
        case "linearizable":
            return "\"\(name)\" is a model for single objects; for transactions, use strict-serializable"
        case "sequential", "causal", "PRAM", "monotonic-reads", "monotonic-writes", "read-your-writes",
            "writes-follow-reads":
            return "\"\(name)\" is a model for single objects; for transactions, strong-session-serializable implies it"
        case _:
            let plain = known.filter { !$0.utf8.starts(with: "strong-".utf8) }.joined(separator: ", ")
            return "\"\(name)\" is not a consistency model for transactions; the models are \(plain), and the "
                + "strong-session- and strong- variants of read-uncommitted, read-committed, monotonic-atomic-view, "
                + "snapshot-isolation, repeatable-read and serializable"
        }
    }
}
