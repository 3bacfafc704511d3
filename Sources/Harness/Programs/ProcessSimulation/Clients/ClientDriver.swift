import HistoryCheckers
import MeshCore
import Scenarios
import Simulator

/// Decides what the clients with adapters do, and when; it knows nothing of hosts.
struct ClientDriver: Sendable {
    var clients: [DrivenClient] = []
    var generator: OperationGenerator
    var expected: ExpectedState
    /// `nil` while the workloads run.
    var audit: Audit?
    /// For how long the audit waits for the nodes to agree; `nil` if the model allows no stale read.
    let settlingLimit: Interval?
    let random: Random
    /// The successful writes, from which the audit tells the nodes that accept writes from the standbys.
    var writeLedger: ServiceLedger = ServiceLedger()
    /// The kinds of operation that have succeeded, except in a fresh start.
    private(set) var confirmedKinds: [String] = []

    var hasSucceeded: Bool { !confirmedKinds.isEmpty }

    /// Returns `nil` if no workload has an adapter.
    init?(_ scenario: Scenario, _ random: Random) {
        guard let first = scenario.workloads.first, let kind = first.generated else { return nil }
        self.random = random
        generator = OperationGenerator(kind, scenario.workloads)
        expected = ExpectedState(kind)
        // A backoff that doubles, such as TCP's, can be as long as the run so far; gossip often repairs every 30 s.
        let limit = scenario.workloads.compactMap { $0.settle?.value }.max() ?? scenario.end + .seconds(30)
        settlingLimit = Self.allowsStaleReads(scenario, kind) ? limit : nil
        for workload in scenario.workloads {
            let (nodes, count) = (scenario.clientNodes(of: workload), scenario.clientCount(of: workload))
            clients += (0..<count).map {
                DrivenClient(workload: workload, nodes: nodes, position: $0, groupSize: count)
            }
        }
    }

    private static func allowsStaleReads(_ scenario: Scenario, _ kind: Scenario.GeneratedWorkload) -> Bool {
        if scenario.expectations.contains(where: { $0.claim == .always("linearizable") }) { return false }
        if let name = scenario.workloads.compactMap(\.consistency).first {
            return name != "linearizable" && name != "strict-serializable"
        }
        return [.set, .counter, .bank].contains(kind) || scenario.workloads.contains { $0.model == "total-queue" }
    }

    /// Returns the call that an idle client makes now, if any, and sets the time at which it is due again.
    mutating func beginCall(of index: Int, _ nodes: NodeDirectory, at now: Instant) -> DrivenClient.Call? {
        let bits = random.bits(.clientOperation, UInt64(index), UInt64(now.nanoseconds))
        let client = clients[index]
        var call: DrivenClient.Call?
        if audit != nil {
            call = auditCall(of: index, nodes, bits, at: now)
        } else if let node = nodes.node(for: client.workload.target, among: client.nodes, position: client.position) {
            let operation: ClientOperation = generator.next(of: client.workload, client: index, bits)
            if client.skipsTurn(at: now) {
                generator.skip(operation)
            } else {
                call = .init(operation: operation, node: node)
                clients[index].hasInvoked = true
            }
        }
        clients[index].call = call
        clients[index].due = call == nil ? nextTime(of: index, after: now) : now + clients[index].timeout
        return call
    }

    /// Ends the call of a client, and sets the time of its next one.
    mutating func endCall(of index: Int, with reply: AdapterReply, _ context: EventContext) {
        guard let call = clients[index].call.take() else { return }
        for kind in call.operation.kinds(for: reply) where reply.outcome == .ok && freshStartTime == nil {
            confirmedKinds.insertInOrder(kind)
        }
        if reply.outcome == .info { clients[index].process += 1 }
        if reply.outcome == .ok, call.operation.isWrite {
            let write = ServiceLedger.Request(
                client: index, node: Int(call.node.rawValue), kind: nil, key: nil, isWrite: true, time: context.time)
            writeLedger.didSucceed(write, at: context.time)
        }
        if call.isAudit { noteAudit(reply, to: call, of: index, context) }
        generator.note(reply, to: call.operation, client: index)
        expected.note(reply, to: call.operation)
        clients[index].due = nextTime(of: index, after: context.time)
    }

    /// Suspends a client with its timeout, which a frozen process could not notice.
    mutating func freeze(_ index: Int) {
        clients[index].isFrozen = true
        clients[index].due = nil
        clients[index].goals = []
        clients[index].call?.isAudit = false
    }

    mutating func resume(_ index: Int, at now: Instant) {
        clients[index].isFrozen = false
        clients[index].due = clients[index].call == nil ? nextTime(of: index, after: now) : now + clients[index].timeout
    }

    private func nextTime(of index: Int, after now: Instant) -> Instant? {
        guard let audit else { return clients[index].nextTurn(after: now, index: index, random) }
        guard audit.stage != .over else { return nil }
        let pause = Audit.pause(for: clients[index])
        // Clients that compete for a lock must not retry in step.
        let bits = random.bits(.clientOperation, UInt64(index), UInt64(now.nanoseconds), 1)
        return now + Random.interval(pause / 2, pause, from: bits)
    }
}

extension Scenario {
    /// The nodes among which the clients of a workload are distributed; never empty.
    func clientNodes(of workload: Workload) -> [NodeID] {
        let targets = nodes(of: workload.target)
        return targets.isEmpty ? [NodeID(1)] : targets
    }
}
