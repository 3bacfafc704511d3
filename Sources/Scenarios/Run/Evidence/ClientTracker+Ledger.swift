import HistoryCheckers
import MeshCore

/// Translates between the simulated clients and their ledger.
extension ClientTracker {
    static var names: ServiceLedger.Names {
        ServiceLedger.Names { part in
            switch part.scope {
            case .all, .access: ""
            case .kind: "\"\(Scenario.Operation.allCases[part.number].word)\""
            case .node: "n\(part.number)"
            case .key: "k\(part.number)"
            case .client: "client \(part.number + 1)"
            }
        }
    }

    /// The pending request of a client; `nil` if there is no ledger.
    func ledgerEntry(of client: Int) -> ServiceLedger.Request? {
        guard ledger != nil, !interimReaders.contains(client), let pending = operation(of: client),
            let request = request(of: client)
        else { return nil }
        let kind: Scenario.Operation? =
            switch request.operation {
            case .put: .put
            case .get: .get
            case .delete: .delete
            case .compareAndSwap: .cas
            case .openSession, .closeSession: nil
            }
        return ServiceLedger.Request(
            client: client, node: pending.lastNode.number, kind: kind.map { Int($0.rawValue) },
            key: request.key?.keyNumber, isWrite: pending.isWrite, time: pending.startTime)
    }

    /// After how long a request of the audit seems lost: at least two of its longest intervals.
    private var lossTime: Interval { min(max(lastLatency * 4, RecoveryPhase.longestInterval * 2), Self.requestTimeout) }

    /// Returns how many requests that were made since a time are pending, and do not seem lost.
    func waitingCount(since start: Instant, at now: Instant) -> Int {
        let earliest: Instant = max(start, now - lossTime)
        return (0..<count).count { waitingSince(of: $0).map { $0 >= earliest } ?? false }
    }

    /// Makes a client give up a request that seems lost, and returns whether it is idle.
    ///
    /// The usual timeout would leave one client only six attempts in a recovery phase.
    mutating func interrupt(_ client: Int, at now: Instant) -> Bool {
        guard let start = waitingSince(of: client) else { return true }
        guard now - start >= lossTime else { return false }
        abandonRequest(of: client, at: now)
        return true
    }
}

extension Bytes {
    /// The number in the name of a workload's key, such as `k7`; `nil` for any other key.
    var keyNumber: Int? {
        // More digits could overflow where an integer has 32 bits.
        guard (2...10).contains(count), storage[0] == UInt8(ascii: "k") else { return nil }
        var number: Int = 0
        for digit in storage.dropFirst() {
            guard digit &- UInt8(ascii: "0") < 10 else { return nil }
            number = number * 10 + Int(digit - UInt8(ascii: "0"))
        }
        return number
    }
}

extension NodeID {
    /// The node's number in a ledger.
    var number: Int { Int(truncatingIfNeeded: rawValue) }
}
