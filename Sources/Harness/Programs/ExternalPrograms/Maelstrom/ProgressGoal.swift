import MeshCore

/// The kinds of request that have yet to succeed after a test's faults have ended, and the nodes that have to reply.
struct ProgressGoal {
    private(set) var missing: [String] = []
    /// The nodes that have left their latest request without a reply.
    private(set) var silentNodes: Set<String> = []

    var isReached: Bool { missing.isEmpty && silentNodes.isEmpty }

    /// How many requests are drawn to find one of a missing kind; the rarest kind has one chance in twenty.
    private static let drawLimit: Int = 100

    /// Demands every kind that these operations have tried.
    init(_ operations: [TestOperation]) {
        missing = Set(operations.lazy.flatMap(\.progressKinds)).sorted()
        for operation in operations {
            if operation.reply == nil { silentNodes.insert(operation.node) } else { silentNodes.remove(operation.node) }
        }
    }

    mutating func didComplete(_ operation: TestOperation) {
        if operation.reply != nil, !silentNodes.isEmpty { silentNodes.remove(operation.node) }
        guard !missing.isEmpty, operation.outcome == .succeeded else { return }
        missing.removeAll(where: operation.progressKinds.contains)
    }

    /// Generates a request, half of the time of a missing kind.
    ///
    /// The other half prepares for those: a swap needs the current value, and a commit needs a polled message.
    func request(
        of workload: inout any TestWorkload, _ client: Int, _ number: Int, _ random: inout TestRandom
    ) -> JSON {
        for _ in 0..<(random.number(2) == 0 ? Self.drawLimit : 0) {
            var trial = workload
            let request = trial.request(client, number, &random)
            let kinds = TestOperation(client: client, node: "", request: request, called: .zero).progressKinds
            guard kinds.contains(where: missing.contains) else { continue }
            workload = trial
            return request
        }
        return workload.request(client, number, &random)
    }
}
