import HistoryCheckers
import MeshCore
import Simulator

extension UntestedReason {
    /// Creates a reason, such as "no value was decided", with advice on how to change the scenario.
    public init(reason: String, advice: String) { self.init(reason, advice) }
}

/// Decides whether the operations of key-value clients tested the properties that concern them.
extension BasicRun {
    /// Why no write was acknowledged; `nil` if one was.
    var untestedWritesReason: UntestedReason? {
        let tally = clients.tally(of: 0..<clients.count)
        guard tally.acknowledgedWrites == 0 else { return nil }
        let hasAnswers = recorder.metrics.committed > 0
        let reason =
            hasAnswers ? "no write was acknowledged" : "no client got an answer, so there is nothing to check"
        guard workloads.contains(where: { $0.awaitsAnswers }) else {
            return UntestedReason(reason, "add clients: \"workload kv\"")
        }
        if clients.totals.misrouted > 0, scenario.cluster.custom != nil, !hasAnswers {
            return UntestedReason(reason, "send each reply from the node that the client asked; it ignores others")
        }
        if tally.oversized > 0 { return UntestedReason(reason, WorkloadThroughput.oversizedAdvice) }
        if hasAnswers, tally.attemptedWrites == 0 { return UntestedReason(reason, "add \"put\" to \"mix\"") }
        guard scenario.cluster.custom != nil else {
            return UntestedReason(reason, "let the clients run while there is a leader")
        }
        return UntestedReason(
            reason,
            hasAnswers || tally.refusals > 0
                ? "let the clients ask a node that accepts writes"
                : "let the nodes answer them; in Swift, with Subject.answer(in:)")
    }

    /// Why the history would be linearizable even for a store that keeps nothing or stops; `nil` if it would not.
    var untestedHistoryReason: UntestedReason? {
        if clients.history?.entries.contains(where: { $0.operation.action.observesValue }) == true {
            let members: [Int] = Tested.Dialect.members(among: upNodes, in: self).map { $0.number }
            let account = clients.ledger?.coverage(
                ClientTracker.names, of: { $0.scope != .node || members.contains($0.number) })
            return account?.gap.map {
                UntestedReason(
                    "\($0.reason), although the clients kept asking",
                    recovery == nil ? $0.advice : "look for the cause with \"mesh trace\"")
            }
        }
        return untestedWritesReason
            ?? UntestedReason(
                "no read returned a written value", "let a \"workload kv\" both put and get, with few \"keys\"")
    }

    /// Returns a remark on what the run left out, for a property name that held.
    func coverageNote(for name: Bytes) -> String? {
        guard !scenario.runsProcesses else { return nil }
        let properties = Tested.Dialect.promises(named: name)
        let concernsClients = [
            LinearizabilityProperties.linearizable, ExactlyOnceProperties.exactlyOnce, RaftProperties.noLostWrite,
        ]
        guard properties.contains(where: { concernsClients.contains($0) }), !recorder.isViolated else { return nil }
        guard properties.count == 1 else {
            let tally = clients.tally(of: 0..<clients.count)
            return tally.attemptedWrites > 0 && tally.acknowledgedWrites == 0 ? "no write was acknowledged" : nil
        }
        guard faultCount > 0, !clients.overlappedFault(faultCount: faultCount) else { return nil }
        return "no operation overlapped a fault: let the clients work during one"
    }

    /// A number that grows with every fault that starts.
    @inline(__always)
    var faultCount: UInt64 { faults.count + UInt64(clamping: recorder.metrics.crashes) }
}

extension Linearizability.Action {
    /// Whether the response shows a value that another operation wrote.
    fileprivate var observesValue: Bool {
        switch self {
        case .read(let value), .swap(_, _, .saw(let value)), .swap(let value, _, .succeeded): value != nil
        case .swap, .unseenRead, .write, .delete, .append: false
        }
    }
}
