import HistoryCheckers
import MeshCore

/// The rows of evidence that are still open after a test's faults have ended, and the requests that can close them.
struct ProgressGoal {
    /// The kinds of request that have yet to succeed.
    private(set) var missing: [String] = []
    /// The nodes, keys and clients that have yet to be served, reads first.
    private(set) var openParts: [ServiceLedger.Part] = []
    private var ledger: ServiceLedger = ServiceLedger()
    private let nodes: [String]
    private let calm: Instant
    private let start: Instant
    private var turn: Int = 0

    var isReached: Bool { missing.isEmpty && openParts.isEmpty }

    /// How many requests are drawn to find one of a missing kind; the rarest kind has one chance in twenty.
    private static let drawLimit: Int = 100

    /// Demands everything that these operations have tried.
    ///
    /// - Parameter calm: When a node was last killed; every key must be read again after that.
    init(
        _ operations: [TestOperation], nodes: [String] = [], calmSince calm: Instant = .zero, at start: Instant = .zero
    ) {
        (self.nodes, self.calm, self.start) = (nodes, calm, start)
        missing = Set(operations.lazy.flatMap(\.progressKinds)).sorted()
        for operation in operations { enter(operation) }
        let parts: [ServiceLedger.Part] = ledger.individualTracks.map(\.part).filter { standing(of: $0).isOpen }
        openParts = parts.filter { !$0.isWrite } + parts.filter(\.isWrite)
    }

    /// The nodes that have left their latest read or write without a reply.
    var silentNodes: Set<String> {
        Set(openParts.filter { $0.scope == .node && standing(of: $0) == .unserved }.map { nodes[$0.number] })
    }

    /// The account of the nodes, keys and clients.
    var account: EvidenceAccount {
        let names = ServiceLedger.Names {
            $0.scope == .node ? nodes[$0.number] : "\($0.scope.topic.noun(for: 1)) \($0.number)"
        }
        var account: EvidenceAccount = ledger.counts
        for part in openParts { account.open(part.scope.topic, .init("no \(names.request(of: part)) succeeded", "")) }
        return account
    }

    /// Whether only clients are open, each after so few lost requests that one client in a thousand has as many.
    func mayBeChance(lostShare: Double) -> Bool {
        openParts.allSatisfy { part in
            guard part.scope == .client, let count = ledger[part]?.failureCount, count > 0 else { return false }
            return (0..<count).reduce(1.0) { chance, _ in chance * lostShare } > 0.001
        }
    }

    /// Returns whether a request of this client can close a row that no other can.
    func awaits(client: Int, at node: Int) -> Bool {
        [.init(.client, client), .init(.node, node), .init(.node, node, isWrite: true)].contains {
            standing(of: $0).isOpen
        }
    }

    /// Returns whether the operation has closed the row of a node, a key or a client.
    mutating func didComplete(_ operation: TestOperation) -> Bool {
        if operation.outcome == .succeeded { missing.removeAll(where: operation.progressKinds.contains) }
        guard !openParts.isEmpty else { return false }
        enter(operation)
        let count: Int = openParts.count
        openParts = openParts.filter { standing(of: $0).isOpen }
        return openParts.count < count
    }

    /// Generates a request, half of the time for an open row.
    ///
    /// The other half prepares for those: a swap needs the current value, and a commit needs a polled message.
    mutating func request(
        of workload: inout any TestWorkload, _ client: Int, _ number: Int, _ random: inout TestRandom
    ) -> JSON {
        let keys: [ServiceLedger.Part] = openParts.filter { $0.scope == .key }
        if !keys.isEmpty, keys.count == openParts.count && missing.isEmpty || random.number(2) == 0 {
            // A write would hide a lost value.
            let due: [ServiceLedger.Part] = keys.filter { $0.isWrite == keys[0].isWrite }
            turn += 1
            let part: ServiceLedger.Part = due[turn % due.count]
            return workload.model.request(forKey: part.number, writing: part.isWrite ? number : nil)
        }
        for _ in 0..<(!missing.isEmpty && random.number(2) == 0 ? Self.drawLimit : 0) {
            var trial = workload
            let request = trial.request(client, number, &random)
            let kinds = TestOperation(client: client, node: "", request: request, called: .zero).progressKinds
            guard kinds.contains(where: missing.contains) else { continue }
            workload = trial
            return request
        }
        return workload.request(client, number, &random)
    }

    private func standing(of part: ServiceLedger.Part) -> ServiceLedger.Standing {
        ledger[part].map { ledger.standing(of: $0, calmSince: calm, checkedSince: start) } ?? .served
    }

    private mutating func enter(_ operation: TestOperation) {
        // A swap that finds another value, or none, shows neither service nor its lack.
        if operation.kind == "cas", operation.code == 20 || operation.code == 22 { return }
        let steps: [(key: Int?, isWrite: Bool)] =
            operation.request["txn"]?.array?.compactMap(\.array).map { ($0[1].int, $0[0].string != "r") }
            ?? [(operation.kind == "send" ? nil : operation.request["key"]?.int, !operation.isQuery)]
        let requests: [ServiceLedger.Request] = steps.map { key, isWrite in
            ServiceLedger.Request(
                client: operation.client, node: nodes.firstIndex(of: operation.node), kind: nil, key: key,
                isWrite: isWrite, time: operation.called)
        }
        let end: Instant = operation.returned ?? operation.called
        for (step, request) in requests.enumerated() {
            ledger.didRequest(request, during: nil, isFurtherStep: step > 0)
        }
        for (step, request) in requests.enumerated() where operation.reply != nil {
            if operation.outcome == .succeeded {
                ledger.didSucceed(request, at: end, isFurtherStep: step > 0)
            } else {
                ledger.didRefuse(request, at: end, isFurtherStep: step > 0)
            }
        }
    }
}

extension History.Model {
    /// Returns a read or a write of one key of a register or of transactions.
    ///
    /// - Parameter number: The number of the request if it writes.
    fileprivate func request(forKey key: Int, writing number: Int?) -> JSON {
        if self == .casRegister {
            return number.map { ["type": "write", "key": .int(key), "value": .int($0)] } ?? [
                "type": "read", "key": .int(key),
            ]
        }
        // The workload counts the values of each key from 1, and makes far fewer than a billion.
        let write: JSON? = number.map {
            .list([self == .listAppend ? "append" : "w", .int(key), .int(1_000_000_000 + $0)])
        }
        return ["type": "txn", "txn": .list([write ?? .list(["r", .int(key), .null])])]
    }
}
