package import MeshCore

/// Decides whether a node that has stopped accepting writes may leave its cluster.
///
/// The node first refills, because one that has lost files does not know what depends on it. It then hands over all
/// kinds of data at once. A forced departure finally hands over a warning of whatever may be lost.
package struct Departure: Procedure {
    /// How a departure ends.
    package enum Outcome: Equatable, Sendable {
        /// The node may leave; the texts say what a forced departure has overridden.
        case cleared(warnings: [String])
        /// The node has a problem that would end with it.
        case damaged(String)
        case refused([Obstacle])
    }

    private let isForced: Bool
    private var hasStarted: Bool = false
    private var refillObstacles: [Obstacle] = []
    /// By the raw value of their kind; `nil` until its hand-over ends.
    private var obstacles: [[Obstacle]?] = DataKind.allCases.map { _ in nil }
    /// What the remaining nodes are being warned of.
    private var warnings: [String] = []
    package private(set) var outcome: Outcome?

    package init(isForced: Bool) { self.isForced = isForced }

    package var deadline: Instant? { nil }

    package var isFinished: Bool { outcome != nil }

    package mutating func advance(at now: Instant) -> [DataAction] {
        guard !exchange(&hasStarted, with: true) else { return [] }
        #if MUTANTS
        if RuntimeMutant.departureBeforeRefill.isEnabled { return handle(.done, of: .awaitRefill, at: now) }
        #endif
        return [.awaitRefill]
    }

    package mutating func handle(_ result: DataResult, of action: DataAction, at now: Instant) -> [DataAction] {
        var found: [Obstacle] = if case .obstacles(let list) = result { list } else { [] }
        switch action {
        case .awaitRefill:
            refillObstacles = found
            return DataKind.allCases.map { .handOver($0, isForced: isForced) }
        case .handOver where !warnings.isEmpty:
            let doubt: String = "no remaining node has confirmed that it will warn of this"
            outcome = .cleared(warnings: warnings + (found.isEmpty ? [] : [doubt]))
        case .handOver(let kind, _):
            if case .failure(let reason) = result {
                found = [Obstacle(cause: "its \(kind.name) could not be handed over: \(reason)", remedy: "")]
            }
            obstacles[Int(kind.rawValue)] = found
            // A hand-over may itself find damage.
            if obstacles.allSatisfy({ $0 != nil }) { return [.listDamage] }
        case .listDamage:
            let all: [Obstacle] = obstacles.flatMap { $0 ?? [] } + refillObstacles
            if all.isEmpty, found.isEmpty {
                outcome = .cleared(warnings: [])
            } else if isForced {
                warnings = (all + found).map { $0.cause }
                return [.warn(causes: warnings)]
            } else {
                outcome = found.first.map { .damaged($0.cause) } ?? .refused(all)
            }
        case .warn: return [.handOver(.gossip, isForced: false)]
        case _: break
        }
        return []
    }
}
