import MeshCore
import Scenarios

/// Begins and ends the ``Audit`` of a line `audit`, which only adds reads to the history.
extension ClientDriver {
    mutating func beginInterimAudit(at now: Instant) {
        endInterimAudit(at: now)
        audit = Audit(request: .interim, stage: .interim(start: now), lastProgress: now)
        for index in clients.indices where !clients[index].isFrozen {
            clients[index].goals = reads(of: clients[index])
            if clients[index].call == nil { clients[index].due = now }
        }
    }

    /// Whether it has nothing left to read, or a new fault needs the workloads.
    func isInterimAuditOver(_ faults: FaultPeriods) -> Bool {
        guard case .interim(let start)? = audit?.stage else { return false }
        return clients.allSatisfy(\.goals.isEmpty) || (faults.isActive && faults.lastChange > start)
    }

    mutating func endInterimAudit(at now: Instant) {
        guard audit?.isInterim == true else { return }
        audit = nil
        for index in clients.indices where !clients[index].isFrozen {
            clients[index].goals = []
            clients[index].failures = 0
            clients[index].call?.isAudit = false
            if clients[index].call == nil { resume(index, at: now) }
        }
    }

    /// Lets a client give up once all its nodes have failed it; sooner if others serve, as its own may be standbys.
    mutating func dropInterimGoals(of index: Int, at now: Instant) {
        guard let audit, clients[index].failures >= Set(clients[index].goals.map(\.node)).count else { return }
        let waitLimit: Interval = audit.observations.isEmpty ? audit.request.limit : audit.request.limit / 4
        if now >= audit.lastProgress + waitLimit { clients[index].goals = [] }
    }
}
