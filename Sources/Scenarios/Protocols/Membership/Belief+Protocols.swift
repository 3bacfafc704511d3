import MeshCore
import Simulator

/// A node's new belief about another node's liveness.
typealias BeliefChange = (belief: Belief, subject: NodeID)

extension Belief {
    /// Converts a SWIM status, where `nil` stands for a member that the node does not know.
    init(_ status: Swim.Status?) {
        switch status {
        case .alive: self = .alive
        case .suspect: self = .suspect
        case .dead: self = .dead
        case .left: self = .left
        case nil: self = .unknown
        }
    }

    var word: StaticString {
        switch self {
        case .alive: "alive"
        case .suspect: "suspect"
        case .dead: "dead"
        case .left: "left"
        case .unknown: "unknown"
        }
    }
}

extension Swim.Output {
    /// The change of belief that the output reports, if any.
    var beliefChange: BeliefChange? {
        switch self {
        case .alive(let subject): (.alive, subject)
        case .suspect(let subject): (.suspect, subject)
        case .dead(let subject): (.dead, subject)
        case .left(let subject): (.left, subject)
        case .refuted, .ignored, .described: nil
        }
    }
}

extension Heartbeat.Output {
    /// The change of belief that the output reports, if any.
    var beliefChange: BeliefChange? {
        switch self {
        case .connected(let subject), .recovered(let subject): (.alive, subject)
        case .suspect(let subject): (.suspect, subject)
        case .dead(let subject): (.dead, subject)
        case .disconnected(let subject): (.left, subject)
        case .ignored: nil
        }
    }
}

extension MeshNode {
    /// Whether the node's failure detector has announced its departure; meaningful only while the node is up.
    var hasLeftMembership: Bool { swim?.hasLeft == true || heartbeat?.isStopped == true }
}
