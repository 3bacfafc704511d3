import MeshCore

/// Asks the voters whether they run, as long as a member is to be removed.
///
/// Failure detection takes seconds to suspect a frozen process or a machine without power. A removal that counts on
/// such a voter leaves a group that can decide nothing, and cannot be taken back.
struct RollCall: Sendable {
    /// How long an answer counts, 1 s.
    private static let validity = Interval.seconds(1)

    private var answers: [NodeID: Instant] = [:]
    /// The messages to send; the caller empties it.
    var calls: [(message: MeshNode.Message, to: NodeID)] = []

    /// Any message is an answer.
    mutating func noteMessage(from peer: NodeID, at now: Instant) { answers[peer] = now }

    /// Lets only later answers count.
    mutating func begin() { answers = [:] }

    /// Calls the other voters, and returns those without a recent answer; none without membership.
    mutating func call(_ voters: [NodeID], from node: borrowing MeshNode, at now: Instant) -> [NodeID] {
        guard let swim = node.swim, !swim.hasLeft else { return [] }
        // No probe has the number 0, so that membership passes over the answers.
        let ping = Swim.Message(.ping(sequence: 0, requester: nil), sender: Swim.Claim(.alive, swim.incarnation))
        let others = voters.filter { $0 != swim.id }
        for voter in others { calls.append((.swim(ping), voter)) }
        return others.filter { answers[$0].map { now - $0 > Self.validity } ?? true }
    }
}
