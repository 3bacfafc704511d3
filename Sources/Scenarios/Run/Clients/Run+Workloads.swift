import HistoryCheckers
import MeshCore
import Simulator

struct WorkloadState: Sendable {
    var workload: Scenario.Workload
    var firstClient: Int
    var clientCount: Int
    var keys: WorkloadKeys
    var interval: Interval
    var all: OperationCounts = OperationCounts()
    /// The operations that were due while no fault was active, and the cluster had had time to start or to recover.
    var steady: OperationCounts = OperationCounts()
    var nextClient = 0
    var own: OwnOperations = OwnOperations()
    /// The own operation that replaces the random choice.
    var fixedOperation: Bytes?

    /// The number of the current operation, counting those that `only` leaves out.
    var operationCount: UInt64 = 0

    var begunCount: UInt64 { all.begun }
    var clientRange: Range<Int> { firstClient..<firstClient + clientCount }
    /// Whether the clients wait for responses.
    let awaitsAnswers: Bool

    /// Whether some of its operations go through the log.
    let proposes: Bool

    init(_ workload: Scenario.Workload, clients: Range<Int>) {
        self.workload = workload
        (firstClient, clientCount) = (clients.lowerBound, clients.count)
        let keyCount = Int(clamping: workload.keys?.count.value ?? 10)
        keys = WorkloadKeys(count: max(keyCount, 1), isZipf: workload.keys?.choice == .zipf)
        interval = max(workload.effectiveRate.interval, .nanoseconds(1))
        awaitsAnswers = workload.kind == .kv || workload.kind == .propose
        let bypassesLog = workload.kind == .kv && workload.reads ?? .log != .log && !workload.mix.isEmpty
        proposes = bypassesLog ? workload.mix.contains { $0.operation != .get } : awaitsAnswers
    }

    /// Returns whether the clients may choose a key.
    func uses(_ key: Bytes) -> Bool {
        guard let number = Int(String(decoding: key.storage.dropFirst(), as: UTF8.self)) else { return false }
        return (0..<keys.count).contains(number) && key == Bytes("k\(number)")
    }
}

extension Scenario.Workload {
    /// The rate of operations; 10/s unless the workload states one.
    var effectiveRate: Scenario.Rate { rate?.value ?? Scenario.Rate(millihertz: 10_000) }
}

extension BasicRun {
    /// Adds the clients of every workload and schedules their first operation.
    mutating func prepareWorkloads() {
        for var workload in scenario.workloads {
            if workload.kind == .own, workload.customMix.isEmpty, let operand = scenario.cluster.custom?.operand {
                workload.customMix = Tested.openKinds?.defaultMix(operand) ?? []
            }
            let count = Int(clamping: workload.clients?.value ?? 1)
            let first = clients.add(count)
            workloads.append(WorkloadState(workload, clients: first..<first + count))
            guard workload.command == nil else { continue }
            if workload.kind == .own, asksForRecovery { workloads[workloads.count - 1].own.ledger = ServiceLedger() }
            agenda.add(.arrival(workloads.count - 1), at: .zero + (workload.from?.value ?? .zero))
        }
    }

    /// Starts the next operation of a workload and schedules the following one.
    mutating func performArrival(_ index: Int) {
        let now = simulation.now
        let next = now + workloads[index].interval
        let last = workloads[index].workload.until.map { .zero + $0.value } ?? end
        if now >= last { return }
        if next < last { agenda.add(.arrival(index), at: next) }
        workloads[index].operationCount += 1
        let (only, number) = (workloads[index].workload.only, workloads[index].operationCount)
        let isHeld: Bool = clients.interimReaders.isEmpty ? false : isHeldByAudit(index)
        guard !isHeld, only.isEmpty || only.contains(where: { $0.first <= number && number <= $0.last }) else {
            // The other operations keep their clients.
            _ = idleClient(index)
            return
        }
        let steady: UInt64 = isSteady ? 1 : 0
        workloads[index].all.due += 1
        workloads[index].steady.due += steady
        if workloads[index].proposes { recorder.proposals.lastDue = simulation.now }
        if workloads[index].awaitsAnswers {
            clients.outage.lastDue = now
            if !wasClear { clients.hasMetFault = true }
        }
        guard let client = idleClient(index) else {
            workloads[index].all.skipped += 1
            workloads[index].steady.skipped += steady
            // A client may still be waiting for a request that a fault has lost.
            let fault: Instant? = isUnobstructed && hasSettled ? nil : lastDisturbance
            if workloads[index].awaitsAnswers { clients.ledger?.didSkip(at: now, during: fault) }
            if workloads[index].proposes { recorder.proposals.lastSkipped = simulation.now }
            return
        }
        guard let node = node(for: index, bits(index, 1)) else {
            // A request that finds no node is no success either.
            if workloads[index].awaitsAnswers { clients.outage.didRequest(isWrite: operation(index) != .get, at: now) }
            return
        }
        workloads[index].all.begun += 1
        workloads[index].steady.begun += steady
        beginOperation(index, client, node)
    }

    /// Lets a client make the current operation of a workload at a node.
    @inline(__always)
    mutating func beginOperation(_ index: Int, _ client: Int, _ node: NodeID) {
        switch workloads[index].workload.kind {
        case .kv: operate(index, client, node)
        case .propose: ask(.put(key: "proposal", value: value(index)), index, client, node)
        case .gossip, .broadcast, .own:
            Tested.Dialect.operate(workload: index, client: client, at: node, in: &self)
        }
    }

    /// Whether clients can expect responses: the cluster has had time to start, and no client can still be waiting for
    /// a request that a fault has lost.
    @inline(__always)
    private var isSteady: Bool { wasClear ? hasSettled : false }

    @inline(__always)
    private var hasSettled: Bool {
        simulation.now - lastDisturbance >= (faultCount == 0 ? .seconds(1) : clients.longestTimeout)
    }

    /// Whether no active fault can keep an answer from a client; a wrong clock alone cannot.
    @inline(__always)
    private var isUnobstructed: Bool { observers.recorder.latestFault == nil }

    /// Returns the next client, in round-robin order, that has no pending request.
    mutating func idleClient(_ index: Int) -> Int? {
        let range: Range<Int> = workloads[index].clientRange
        let start: Int = range.lowerBound + workloads[index].nextClient
        guard let client = clients.firstIdle(in: range, from: start, at: simulation.now) else { return nil }
        workloads[index].nextClient = (client - range.lowerBound + 1) % range.count
        return client
    }

    /// Returns the random bits for one choice about the current operation of a workload.
    @inline(__always)
    func bits(_ index: Int, _ label: UInt64) -> UInt64 {
        random.bits(.client, UInt64(UInt(bitPattern: index)), workloads[index].operationCount, label)
    }

    /// Chooses a running node for a client to contact.
    ///
    /// This and the other choices about an operation are always inlined, because a call would copy the whole run.
    @inline(__always)
    private mutating func node(for index: Int, _ bits: UInt64) -> NodeID? {
        guard case .some = workloads[index].workload.target else { return simulation.runningNode(chosenBy: bits) }
        let nodes = runningNodes(servingWorkload: index)
        return nodes.isEmpty ? nil : nodes[Random.index(below: nodes.count, from: bits)]
    }

    func runningNodes(servingWorkload index: Int) -> [NodeID] {
        var scope = TargetScope(statement: -3 - index)
        let nodes = resolve(workloads[index].workload.target ?? .all, &scope)
        return nodes.filter { simulation.status(of: $0) == .running }
    }

    @inline(__always)
    func key(_ index: Int) -> Bytes { workloads[index].keys.key(chosenBy: bits(index, 2)) }

    /// A value that is unique in the run, padded to the stated size, unless it is one of the empty ones.
    @inline(__always)
    func value(_ index: Int) -> Bytes {
        if let share = workloads[index].workload.emptyValues, Random.isHit(share.value, from: bits(index, 16)) {
            return Bytes()
        }
        let size = Int(clamping: workloads[index].workload.valueSize?.value.bytes ?? 0)
        return Bytes(valueOfWorkload: index, operation: workloads[index].operationCount, paddedTo: size)
    }

    @inline(__always)
    func operation(_ index: Int) -> Scenario.Operation {
        let mix = workloads[index].workload.mix
        guard !mix.isEmpty else {
            switch workloads[index].workload.kind {
            case .gossip: return .set
            case .broadcast: return .broadcast
            case .kv, .propose, .own: break
            }
            return Random.isHit(.percent(50), from: bits(index, 3)) ? .put : .get
        }
        return mix[Random.weightedIndex(below: mix.count, from: bits(index, 3)) { mix[$0].share }].operation
    }

    private mutating func operate(_ index: Int, _ client: Int, _ node: NodeID) {
        let key = key(index)
        let operation: KeyValueStore.Operation
        switch self.operation(index) {
        case .put, .set, .broadcast, .send: operation = .put(key: key, value: value(index))
        case .get: operation = .get(key: key)
        case .delete: operation = .delete(key: key)
        case .cas:
            let expected = clients.lastRead(by: client, key)
            operation = .compareAndSwap(key: key, expected: expected, value: value(index))
        }
        ask(operation, index, client, node)
    }

    /// Sends an operation of a client to a node; in a workload with sessions, the session is opened first.
    private mutating func ask(_ wanted: KeyValueStore.Operation, _ index: Int, _ client: Int, _ node: NodeID) {
        let (path, retry) = (workloads[index].workload.reads ?? .log, workloads[index].workload.retry?.value)
        let hasSession = workloads[index].workload.sessions == true && wanted.isWrite
        let operation = hasSession && clients.lacksSession(client) ? .openSession : wanted
        let stamp = hasSession ? clients.nextStamp(of: client) : nil
        let number = ClientTracker.request(client: client, operation: workloads[index].operationCount)
        let request = KeyValueStore.Request(id: number, operation, in: stamp)
        let context = EventContext(event: simulation.eventCount + 1, time: simulation.now, node: node)
        let timeout: Interval? = workloads[index].workload.timeout?.value
        clients.didRequest(
            request, path, retries: retry != nil, timeout: timeout, faultCount: faultCount, isSteady: isSteady, context)
        // Unlike one that is already waiting, a new request cannot have been lost to a fault that is over.
        let isCalm: Bool = isUnobstructed ? context.time - lastDisturbance >= ServiceLedger.faultDelay : false
        if let entry = clients.ledgerEntry(of: client) {
            clients.ledger?.didRequest(entry, during: isCalm ? nil : lastDisturbance)
        }
        observers.checkers.asked(number, context)
        submit(client, node)
        if let retry { agenda.add(.retry(index, client: client, request: number), at: simulation.now + retry) }
    }

    /// Retries a request if its client is still waiting.
    mutating func performRetry(_ index: Int, _ client: Int, _ request: UInt64) {
        guard let retry = workloads[index].workload.retry,
            let operation = clients.operation(of: client), operation.id == request,
            !clients.isIdle(client, at: simulation.now)
        else { return }
        agenda.add(.retry(index, client: client, request: request), at: simulation.now + retry.value)
        let moment = UInt64(bitPattern: simulation.now.nanoseconds)
        guard let node = node(for: index, random.bits(.client, request, moment, 4)) else { return }
        clients.didRetry(client, node)
        submit(client, node)
    }

    /// Passes the request of a client to its node.
    private mutating func submit(_ client: Int, _ node: NodeID) {
        guard let operation = clients.operation(of: client), let request = clients.request(of: client),
            let command = Tested.Dialect.command(for: request, by: operation.path)
        else { return }
        recordRequest(client, node)
        contactedNodes.store.insertInOrder(node)
        recorder.metrics.proposals += 1
        if operation.isWrite || operation.path == .log {
            recorder.proposals.lastMade = simulation.now
        }
        _ = Tested.submit(command, to: node, in: &simulation, observing: &observers)
    }

    /// Delivers responses to clients, and releases the clients of crashed nodes.
    mutating func serveClients() {
        guard !observers.notices.isEmpty else { return }
        for notice in observers.notices {
            switch notice {
            case .answered(let answer, let context): deliver(answer, context)
            case .crashed(let node): clients.nodeDidCrash(node)
            }
        }
        observers.notices.removeAll(keepingCapacity: true)
        observers.checkForViolations()
    }

    private mutating func deliver(_ answer: KeyValueStore.Reply, _ context: EventContext) {
        clients.enforceTimeout(of: answer.request, at: context.time)
        clients.record(answer, context, faultCount: faultCount, isOversized: recorder.refusal == .tooLarge)
        guard let ending = clients.accept(answer, context) else { return noteOwnReply(answer) }
        if recorder.hasDiagram { observers.recorder.diagram?.add(answer, to: ending.client, at: context.time) }
        guard let asked = ending.asked, let result = answer.result else { return }
        observers.checkers.acknowledged(answer.request, result, context)
        if clients.interimReaders.contains(ending.client) {
            interimAudit?.unreadKeys.removeAll { $0 == ending.key.keyNumber }
            return
        }
        recorder.metrics.committed += 1
        recorder.metrics.commitLatency.add(context.time - asked)
        guard recovery != nil, let index = workloadIndex(of: answer.request) else { return }
        let workload = workloads[index].workload
        let kind = OperationKind(name: workload.operations[0].word, detail: ending.key)
        noteProbeReply(workload: index, succeeded: workload.kind == .kv ? kind : OperationKind(name: "propose"))
    }

    /// Returns the current operation of a custom protocol's workload.
    func customOperation(_ index: Int, _ client: Int) -> CustomOperation? {
        let mix = workloads[index].workload.customMix
        let name: Bytes
        if let fixed = workloads[index].fixedOperation {
            name = fixed
        } else if mix.isEmpty {
            guard !Tested.defaultOperations.isEmpty else { return nil }
            let choice = Random.index(below: Tested.defaultOperations.count, from: bits(index, 3))
            name = Bytes(stringLiteral: Tested.defaultOperations[choice])
        } else {
            name = mix[Random.weightedIndex(below: mix.count, from: bits(index, 3)) { mix[$0].share }].operation
        }
        return CustomOperation(
            name: name, key: key(index), value: value(index), client: client,
            number: ClientTracker.request(client: client, operation: workloads[index].operationCount),
            bits: bits(index, 5), model: workloads[index].workload.model,
            consistency: workloads[index].workload.consistency)
    }
}
