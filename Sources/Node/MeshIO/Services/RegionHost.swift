import MeshCore
import MeshServices
import Synchronization

/// Passes the regions in force to the DHT and the vault, and runs the audits that ``Regions/Node`` asks for.
final class RegionHost: Sendable {
    /// The seconds of delay after which the node warns; a small cluster has moved by then.
    private static let warningDelay: Int = 5

    private struct State {
        /// `nil` until the stored one has been read.
        var layout: Regions.Layout? = Regions.Layout()
        var copies: CopyKeeper?
        var audit: (move: UInt64, task: Task<Void, Never>)?
    }

    private let state: Mutex<State> = Mutex(State())

    var layout: Regions.Layout? { state.withLock { $0.layout } }

    func open(hasLog: Bool, _ copies: CopyKeeper) {
        state.withLock { $0 = State(layout: hasLog ? nil : Regions.Layout(), copies: copies) }
    }

    func close() { state.withLock { exchange(&$0, with: State()) }.audit?.task.cancel() }

    /// Called on the service's thread.
    func observe(_ node: Regions.Node, on host: ServiceHost) {
        if state.withLock({ exchange(&$0.layout, with: node.layout) }) != node.layout { host.wakeServices() }
        state.withLock { state in
            guard state.audit?.move != node.dueAudit, let copies = state.copies else { return }
            state.audit?.task.cancel()
            state.audit = node.dueAudit.map { move in
                (move, Task.detached { await self.audit(for: move, copies, host) })
            }
        }
        let problems: ProblemRegistry = host.configuration.problems
        guard let delay = node.delay else { return problems.clear(.regionsPending) }
        if node.delayCount >= Self.warningDelay {
            problems.raise(.regionsPending, severity: .warning, Self.text(of: delay))
        }
    }

    /// After a failure, the machine's next step starts another audit; it has one every second.
    private func audit(for move: UInt64, _ copies: CopyKeeper, _ host: ServiceHost) async {
        var isInPlace: Bool = host.existingService(.dht) == nil && host.existingService(.vault) == nil
        if !isInPlace {
            let result: Audit.Result? = try? await copies.audit(
                isThorough: true, timeout: host.configuration.operationTimeout)
            let counts: [CopyCount] = result?.counts.filter { $0.kind == .dht || $0.kind == .vault } ?? []
            isInPlace = counts.count == 2 && counts.allSatisfy { $0.lacking.isEmpty && $0.silent.isEmpty }
        }
        guard !Task.isCancelled else { return }
        guard isInPlace else { return state.withLock { if $0.audit?.move == move { $0.audit = nil } } }
        host.existingService(.regions)?.post(.audited(move))
    }

    private static func text(of delay: Regions.Node.Delay) -> String {
        func names(_ nodes: [NodeID]) -> String { nodes.map(\.description).joined(separator: ", ") }
        let cause: String =
            switch delay {
            case .unknown(let nodes): "start or upgrade \(names(nodes))"
            case .auditing(let nodes): "they move once \(names(nodes)) and all other members have every copy in place"
            case .guests(let nodes): "tabs know no regions, and \(names(nodes)) serves a room"
            }
        return "the replicas of the DHT, the vault and channels are not spread over the regions as set; \(cause)"
    }
}

extension Mesh.Problem.Kind {
    /// The replicas of the DHT and the vault have yet to move to the regions that the members' settings name.
    public static let regionsPending: Self = Self("regions-pending")
}
