package import MeshCore

/// The rule behind every "yes" about the cluster's data: each node that matters has said so.
///
/// It has no clock. Only an answer, or the caller's decision that a node does not matter, can turn unknown into yes.
package struct RollCall: Equatable, Sendable {
    package enum Verdict: Equatable, Sendable {
        case yes
        case no
        case unknown(waitingFor: [NodeID])
    }

    private var answers: SortedMap<NodeID, Bool> = SortedMap()

    package init() {}

    package mutating func record(_ answer: Bool, from node: NodeID) { answers[node] = answer }

    /// Voids an answer that is out of date.
    package mutating func forget(_ node: NodeID) { answers[node] = nil }

    package func silent(among nodes: [NodeID]) -> [NodeID] { nodes.filter { answers[$0] == nil } }

    package func verdict(of nodes: [NodeID]) -> Verdict {
        guard !nodes.contains(where: { answers[$0] == false }) else { return .no }
        let silent: [NodeID] = silent(among: nodes)
        return silent.isEmpty ? .yes : .unknown(waitingFor: silent)
    }
}
