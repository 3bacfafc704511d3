public import MeshCore
import Simulator

extension BasicDebugger {
    /// The time, the number of events, and a line for each node.
    public var overview: [String] {
        let digest = run.simulation.digest
        var lines = ["\(run.now), event \(run.eventCount), digest \(digest)\(run.isOver ? ", the run is over" : "")"]
        for node in run.simulation.nodes { lines.append("  \(summary(of: node))") }
        return lines
    }

    private func summary(of node: NodeID) -> String {
        let state: String? = run.unlessTrapping { Tested.Dialect.summary(of: node, in: run) }
        return "\(node) \(run.simulation.status(of: node).word)" + (state ?? ", reading its facts traps")
    }

    /// The complete state of a node; `nil` for an unknown one.
    public func details(of node: NodeID) -> [String]? {
        guard run.simulation.nodes.contains(node) else { return nil }
        var lines = [summary(of: node)]
        let unsynced = run.simulation.unsynced(of: node)
        lines.append("  disk: \(unsynced.sectors) sectors and \(unsynced.names) names not durable")
        lines += Tested.Dialect.details(of: node, in: run)
        return lines
    }

    /// The last entries of a node's log, oldest first; `nil` if it has no log.
    public func log(of node: NodeID, last count: Int = 20) -> [String]? {
        guard run.simulation.nodes.contains(node) else { return nil }
        return Tested.Dialect.log(of: node, last: count, in: run)
    }

    /// The messages in flight, in the order of arrival.
    public var messages: [String] {
        run.simulation.messagesInFlight.map { message in
            let arrival = message.arrival.map { "in \($0 - run.now)" } ?? "held back"
            return "  \(arrival)  \(message.from) -> \(message.to)  \(message.message)"
        }
    }
}

extension HostStatus {
    var word: StaticString {
        switch self {
        case .absent: "not started"
        case .running: "running"
        case .paused: "paused"
        case .crashed: "crashed"
        }
    }
}
