import MeshCore

/// The times from which a run decides whether a lack of `progress` is the protocol's fault.
struct ProposalActivity: Sendable {
    /// When a proposal was last due, whether or not a client could make it.
    var lastDue: Instant?
    /// When a proposal was last sent to a node.
    var lastMade: Instant?
    /// When a proposal was last skipped because every client was waiting for an earlier one.
    var lastSkipped: Instant?
    /// When the youngest committed entry was written, which may be a no-op.
    var youngestCommit: Instant?

    /// Returns whether the group had the chance to commit a proposal since a time, given that it committed none.
    ///
    /// A no-op entry shows that there is a new leader. It cannot be blamed if the clients gave it nothing to commit,
    /// for example because they still wait for requests that its predecessor lost.
    func offeredWork(since start: Instant) -> Bool {
        guard let lastDue, lastDue >= start else { return false }
        guard let noOp = youngestCommit, noOp >= start else { return true }
        return lastMade.map { $0 > noOp } == true && lastSkipped.map { $0 > noOp } != true
    }
}
