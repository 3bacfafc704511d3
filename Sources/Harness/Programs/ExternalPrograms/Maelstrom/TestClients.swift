import MeshCore

/// The clients of a test, which set the nodes up, run the workload, and read the final state.
struct TestClients: Sendable {
    enum Phase: String {
        case starting
        case preparing = "setting up"
        case testing
        case draining = "waiting for replies"
        /// The clients continue without faults, until each kind of request, node, key and client has been served.
        case progressing = "waiting for progress"
        case settling = "waiting for the last replies"
        case recovering = "waiting for recovery"
        case reading
        case over
    }

    /// A client has its own sequence of message ids, and waits for one reply at a time.
    private struct Client {
        let node: Int
        /// Its index among the workload's clients, or -1.
        var index: Int = -1
        /// Its process in the history.
        var process: Int = 0
        /// The `msg_id` of its latest request.
        var lastID: Int = 0
        /// The index of its pending operation; `nil` for a setup request.
        var operation: Int?
        /// The setup requests that the node has yet to answer; the first has been sent.
        var setup: [JSON] = []
    }

    private struct Failure: Error {
        var node: Int
        var violation: ContractViolation
    }

    let options: TestOptions
    private(set) var workload: any TestWorkload
    private(set) var phase: Phase = .starting
    private(set) var history: TestHistory = TestHistory()
    /// When the workload began.
    private(set) var start: Instant?
    /// How many operations began within the time limit; `nil` until it has passed.
    private(set) var timedCount: Int?
    private(set) var goal: ProgressGoal = ProgressGoal([])
    /// The messages to clients that answered none of their requests, and the first of them.
    private(set) var strayReplies: (count: Int, first: String) = (0, "")
    /// Whether a node's final reads were stopped because they returned new messages without end.
    private(set) var hasEndlessFinalReads: Bool = false

    private var router: MaelstromRouter
    private var random: TestRandom
    private var now: Instant = .zero
    private var lastStamp: Instant = .zero
    private var lastKill: Instant = .zero
    /// When the phase ends at the latest, and when the next request is due.
    private var phaseEnd: Instant = .distantFuture
    private var nextRequest: Instant = .distantFuture
    /// Whether each node is up and has answered `init`.
    private var isReady: [Bool]
    /// All clients so far, by the number in their names, which the lists below hold.
    private var clients: [Client] = []
    private var idle: [Int] = []
    private var waiting: [(client: Int, deadline: Instant)] = []
    private var readers: [(client: Int, request: JSON, attempts: Int)] = []
    private var readRoundsLeft: Int = 0
    private var unsent: [(client: Int, request: JSON)] = []

    /// How long a program may take to answer a setup request.
    static let setupTimeout: Interval = .seconds(30)
    /// The least rate after the time limit, which gives each kind of request dozens of attempts.
    private static let progressRate: Double = 20

    init(_ options: TestOptions, workload: any TestWorkload, _ router: MaelstromRouter, seed: UInt64) {
        (self.options, self.workload, self.router, random) = (options, workload, router, TestRandom(seed: seed))
        isReady = options.nodes.map { _ in false }
    }

    /// The number of the client with this name, if there is one.
    func client(named name: String) -> Int? {
        Int(name.dropFirst()).flatMap { clients.indices.contains($0) && name == "c\($0)" ? $0 : nil }
    }

    mutating func step(
        _ input: consuming Input<MaelstromMachine>, at date: Instant, into outbox: inout MaelstromMachine.Effects
    ) {
        // The history has the time of the simulation, and a timer that of the node's clock.
        now = outbox.virtualTime ?? date
        do throws(Failure) {
            switch input {
            case .receive(let envelope, from: _): try handleReply(envelope)
            case .command(.notice(let change, let node)): try handle(change, of: node)
            case .timer: for late in waiting where late.deadline <= now { try handleTimeout(of: late.client) }
            case .command(.launch), .command(.poll), .persisted, .restarted: break
            }
            while let next = try nextPhase() { phase = next }
        } catch {
            return outbox.output(.violation(error.violation, node: error.node))
        }
        for (client, request) in unsent {
            router.send(request, from: "c\(client)", to: options.nodes[clients[client].node], &outbox)
        }
        unsent = []
        // Requests leave on whole milliseconds, so that some arrive together and reveal races.
        let due = nextRequest > now && nextRequest < phaseEnd ? nextRequest.nanoseconds : nil
        var wake = due.map { min(Instant(nanoseconds: ($0 + 999_999) / 1_000_000 * 1_000_000), phaseEnd) } ?? phaseEnd
        for entry in waiting { wake = min(wake, entry.deadline) }
        if wake < .distantFuture { outbox.setTimer(.wake, at: date + (wake - now)) }
    }

    // MARK: - Phases

    /// Does what is due in the present phase, and returns the next one if it has begun.
    private mutating func nextPhase() throws(Failure) -> Phase? {
        switch phase {
        case .starting:
            guard !isReady.contains(false) else { return nil }
            if let request = workload.setup(options.nodes, options.topology) {
                for node in options.nodes.indices { beginSetup(of: node, [request]) }
            }
            return .preparing
        case .preparing:
            guard waiting.isEmpty else { return nil }
            idle = (0..<options.clientCount).map { add(Client(node: $0 % options.nodes.count, index: $0, process: $0)) }
            (start, phaseEnd, nextRequest) = (now, now + options.timeLimit, options.rate > 0 ? now : .distantFuture)
            return .testing
        case .testing: return sendRequests(rate: options.rate) ? nil : .draining
        case .draining:
            guard waiting.isEmpty else { return nil }
            try requireAnAnswer()
            (timedCount, goal) = (
                history.operations.count,
                ProgressGoal(history.operations, nodes: options.nodes, calmSince: lastKill, at: makeStamp())
            )
            (phaseEnd, nextRequest) = (now + options.progressLimit, now)
            return .progressing
        case .progressing: return sendRequests(rate: max(options.rate, Self.progressRate)) ? nil : .settling
        case .settling:
            guard waiting.isEmpty else { return nil }
            guard workload.hasFinalRequests else { return .over }
            phaseEnd = now + options.recovery
            return .recovering
        case .recovering:
            guard now >= phaseEnd else { return nil }
            beginFinalReads()
            return .reading
        case .reading:
            guard waiting.isEmpty else { return nil }
            return try continueFinalReads() ? nil : .over
        case .over: return nil
        }
    }

    /// Sends the requests that are due, and returns whether the phase continues.
    private mutating func sendRequests(rate: Double) -> Bool {
        guard now < phaseEnd, !(phase == .progressing && goal.isReached) else {
            (phaseEnd, nextRequest) = (.distantFuture, .distantFuture)
            return false
        }
        // Do not make up for a time in which all clients were waiting.
        nextRequest = max(nextRequest, now - .milliseconds(10))
        while nextRequest <= now, let client = takeIdleClient() {
            let (index, number) = (clients[client].index, history.operations.count + 1)
            let request =
                phase == .progressing
                ? goal.request(of: &workload, index, number, &random) : workload.request(index, number, &random)
            invoke(request, by: client)
            // Stagger requests with uniformly random delays, as Jepsen does.
            nextRequest = nextRequest + Interval(nanoseconds: Int64(2e9 / rate * random.fraction()))
        }
        return true
    }

    /// The client that has been idle longest, among those whose node is up; open rows get every other turn.
    private mutating func takeIdleClient() -> Int? {
        func isUp(_ client: Int) -> Bool { isReady[clients[client].node] }
        let urgent =
            goal.openParts.isEmpty || history.operations.count % 2 == 0
            ? nil : idle.firstIndex { isUp($0) && goal.awaits(client: clients[$0].index, at: clients[$0].node) }
        guard let position = urgent ?? idle.firstIndex(where: isUp) else { return nil }
        return idle.remove(at: position)
    }

    private func requireAnAnswer() throws(Failure) {
        guard let first = history.operations.first, !history.operations.contains(where: { $0.reply != nil }),
            let node = options.nodes.firstIndex(of: first.node)
        else { return }
        let text = "runs, but answered none of \(history.operations.count) requests"
        throw Failure(node: node, violation: ContractViolation(.silent, text))
    }

    private mutating func beginFinalReads() {
        let firstProcess = (clients.map(\.process).max() ?? 0) + 1
        for node in options.nodes.indices {
            guard let request = workload.finalRead(after: nil) else { continue }
            readers.append((add(Client(node: node, process: firstProcess + node)), request, 1))
        }
        // Each round that is not a retry reads a new message or moves on to other keys.
        (phaseEnd, readRoundsLeft) = (.distantFuture, 6 * (history.operations.count + options.limits.keyCount + 1))
        for reader in readers { invoke(reader.request, by: reader.client) }
    }

    /// Begins the next round of final reads, with up to three attempts for each, and returns whether there is one.
    private mutating func continueFinalReads() throws(Failure) -> Bool {
        let finished = zip(readers, history.operations.suffix(readers.count)).map { ($0, $1) }
        readers = []
        for (reader, read) in finished {
            if read.outcome == .succeeded {
                if let request = workload.finalRead(after: read) { readers.append((reader.client, request, 1)) }
            } else if reader.attempts < 3 {
                readers.append((reader.client, reader.request, reader.attempts + 1))
            } else if read.reply == nil {
                throw failure(of: reader.client, .silent, ContractViolation.noFinalResponse)
            }
        }
        readRoundsLeft -= 1
        hasEndlessFinalReads = readRoundsLeft == 0 && !readers.isEmpty
        if hasEndlessFinalReads { readers = [] }
        for reader in readers { invoke(reader.request, by: reader.client) }
        return !readers.isEmpty
    }
}

// MARK: - Setup

extension TestClients {
    private mutating func handle(_ change: MaelstromMachine.NodeChange, of node: Int) throws(Failure) {
        switch change {
        case .started:
            let names = options.nodes
            let first: JSON = ["type": "init", "node_id": .text(names[node]), "node_ids": .texts(names)]
            let second = phase == .starting ? nil : workload.setup(names, options.topology)
            beginSetup(of: node, [first] + (second.map { [$0] } ?? []))
        case .killed:
            // The node's clients notice the crash, and send new requests once it has restarted.
            (isReady[node], lastKill) = (false, now)
            for entry in waiting where clients[entry.client].node == node { try complete(entry.client, with: nil) }
        case .paused, .resumed:
            for (position, entry) in waiting.enumerated()
            where clients[entry.client].node == node && clients[entry.client].operation == nil {
                waiting[position].deadline = change == .paused ? .distantFuture : now + Self.setupTimeout
            }
        }
    }

    private mutating func beginSetup(of node: Int, _ requests: [JSON]) {
        _ = send(requests[0], by: add(Client(node: node, setup: requests)), timeout: Self.setupTimeout)
    }

    private mutating func continueSetup(by client: Int, after reply: JSON) throws(Failure) {
        let kind = clients[client].setup.removeFirst()["type"]?.string ?? ""
        guard reply["type"]?.string == kind + "_ok" else {
            let text = "answered \"\(kind)\" with \(ContractViolation.short("\(reply)")) instead of \"\(kind)_ok\""
            throw failure(of: client, .rubbish, text)
        }
        guard let next = clients[client].setup.first else { return isReady[clients[client].node] = true }
        _ = send(next, by: client, timeout: Self.setupTimeout)
    }
}

// MARK: - Requests and replies

extension TestClients {
    private mutating func add(_ client: Client) -> Int {
        clients.append(client)
        return clients.count - 1
    }

    /// Returns the time for an event of the history; no two are equal, so that the times alone give their order.
    private mutating func makeStamp() -> Instant {
        lastStamp = max(now, lastStamp + .nanoseconds(1))
        return lastStamp
    }

    private func failure(of client: Int, _ kind: ContractViolation.Kind, _ text: String) -> Failure {
        Failure(node: clients[client].node, violation: ContractViolation(kind, text))
    }

    /// Sends a request, and returns it with its `msg_id`.
    private mutating func send(_ body: JSON, by client: Int, timeout: Interval) -> JSON {
        var request = body
        clients[client].lastID += 1
        request.add("msg_id", .int(clients[client].lastID))
        waiting.append((client, now + timeout))
        unsent.append((client, request))
        return request
    }

    private mutating func invoke(_ body: JSON, by number: Int) {
        let (request, client) = (send(body, by: number, timeout: options.requestTimeout), clients[number])
        var operation = TestOperation(
            client: client.index, node: options.nodes[client.node], request: request, called: makeStamp())
        operation.isFinal = client.index < 0
        clients[number].operation = history.invoke(operation, process: client.process)
    }

    private mutating func handleReply(_ envelope: MaelstromEnvelope) throws(Failure) {
        guard let client = client(named: envelope.destination) else { return }
        let number = envelope.body["in_reply_to"]?.int ?? 0
        if number == clients[client].lastID, waiting.contains(where: { $0.client == client }) {
            try complete(client, with: envelope.body)
        } else if number < 1 || number > clients[client].lastID {
            if strayReplies.count == 0 {
                strayReplies.first =
                    "\(envelope.source) sent c\(client) a message whose \"in_reply_to\" matches none of its "
                    + "requests: \(ContractViolation.short("\(envelope.body)"))"
            }
            strayReplies.count += 1
        }
    }

    private mutating func handleTimeout(of client: Int) throws(Failure) {
        guard let kind = clients[client].setup.first?["type"] else { return try complete(client, with: nil) }
        throw failure(of: client, .silent, "did not answer \(kind) within \(Self.setupTimeout)")
    }

    /// Ends a client's request, with a reply or because the client gives up.
    private mutating func complete(_ number: Int, with reply: JSON?) throws(Failure) {
        waiting.removeAll { $0.client == number }
        let client = clients[number]
        guard let index = client.operation else {
            if let reply { try continueSetup(by: number, after: reply) }
            return
        }
        var operation = history.operations[index]
        operation.returned = makeStamp()
        operation.reply = reply
        if let reply, operation.code == nil {
            let member = workload.result(of: operation.kind)
            if let defect = ReplyMember.defect(of: reply, to: operation.kind, with: member) {
                throw failure(of: number, .rubbish, "wrote a reply that \(defect): \(operation.text)")
            }
            if let name = ReplyMember.undefinedMember(of: reply, with: member) { operation.undefinedMember = name }
        }
        history.complete(index, as: operation)
        guard client.index >= 0 else { return }
        workload.didComplete(operation)
        // The limit is for a system that is stuck, not for one with many keys, which may take as long as the workload.
        if goal.didComplete(operation), phase == .progressing, let start {
            phaseEnd = max(phaseEnd, min(now, start + options.timeLimit * 2) + options.progressLimit)
        }
        guard operation.outcome == .unknown else { return idle.append(number) }
        // The operation may still be running, so its process can start no other.
        let successor = workload.reusesClients ? number : add(Client(node: client.node, index: client.index))
        clients[successor].process = client.process + options.clientCount
        idle.append(successor)
    }
}
