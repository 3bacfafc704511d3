import MeshCore
import Scenarios

/// Tells a cluster that the faults have killed before its first success from a wrong adapter or line `ready`.
///
/// The system is blamed for a kind of operation only if the adapter has confirmed one, in the run or on empty disks.
extension ClientDriver {
    /// The kind of operation at which the audit has given up, if none has succeeded in the run.
    var unconfirmedKind: String? { audit?.failedKinds.first { !confirmedKinds.contains($0) } }

    var freshStartTime: Instant? { audit?.servesAfresh == nil ? nil : audit?.lastProgress }

    /// Continues an audit that has just failed at such a kind, and returns whether the nodes must start afresh.
    mutating func beginFreshStart(at now: Instant) -> Bool {
        guard var audit, audit.request.failure != nil, audit.request.isExpectedToFinish, audit.servesAfresh == nil,
            !audit.request.isFailureExcused, unconfirmedKind != nil
        else { return false }
        (audit.stage, audit.lastProgress, audit.servesAfresh, audit.request.isOver) = (.freshStart, now, false, false)
        self.audit = audit
        for index in clients.indices where clients[index].call == nil { clients[index].due = now + .nanoseconds(1) }
        return true
    }

    mutating func endFreshStartIfOver(at now: Instant) {
        guard var audit, audit.servesAfresh == true || now >= audit.lastProgress + audit.request.limit else { return }
        if audit.servesAfresh == true, let kind = unconfirmedKind, kind != ClientOperation.emptyRead {
            let what: String = hasSucceeded ? " \"\(kind)\"" : ""
            audit.request.failure = audit.request.failure.map {
                "the cluster has never served\(what), although it does on empty disks; \($0)"
            }
        }
        (audit.stage, audit.request.isOver) = (.over, true)
        self.audit = audit
    }
}
