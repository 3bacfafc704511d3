import MeshCore
import Scenarios

/// A node that delegates its steps to an external program over standard input and output.
struct ExternalNode: StateMachine {
    typealias Message = ExternalMessage
    typealias Timer = ExternalTimer
    typealias Command = ExternalNodeInput
    typealias Output = ExternalOutput
    typealias Stable = ExternalDisk

    let id: NodeID
    let nodes: [NodeID]
    /// The workloads of the scenario.
    let operations: [Bytes]
    var random: Random
    private var incarnation: ExternalIncarnation
    /// The number of inputs so far.
    private var position = 0
    private var disk = ExternalDisk()
    /// The ticket of the latest record, and the tickets that the program awaits, each with the program's name for it.
    private var ticket: UInt64 = 0
    private var awaited: [(ticket: UInt64, name: Int64)] = []
    private(set) var term: UInt64?
    private(set) var state: ExternalState?
    private(set) var declaration: ExternalDeclaration?
    /// Whether the program has violated the contract.
    private var isDead = false
    /// The request generators, by workload name.
    var workloads: [String: any TestWorkload] = [:]
    /// The pending client calls.
    var calls: [UInt64: ClientCall] = [:]
    /// The `workload kv` requests that this node received, and its results, to detect conflicting answers.
    private var requests: [UInt64: (operation: KeyValueStore.Operation, isRepeated: Bool)] = [:]
    private var results: [UInt64: KeyValueStore.Result?] = [:]

    /// The program, if it was written for Maelstrom: under virtual time or, where that is impossible, in real time.
    var virtualProgram: VirtualProcess?
    private(set) var program: MaelstromProcess?
    /// What the program under virtual time wrote to standard error in the latest step.
    private(set) var latestErrors: [UInt8] = []
    /// The number of lines sent to the program.
    var sentCount = 0
    var pendingRequests: [PendingRequest.Key: PendingRequest] = [:]

    init(_ plan: NodePlan<NoSettings>) {
        id = plan.id
        nodes = plan.nodes
        operations = plan.operations
        random = plan.random
        incarnation = ExternalIncarnation(plan.operand.description, among: plan.nodes, in: .of(run: plan.run))
    }

    /// The command that starts the program.
    var command: String { incarnation.command }

    mutating func restore(_ stable: ExternalDisk) { disk = stable }

    mutating func step(_ input: consuming Input<ExternalNode>, at now: Instant, into outbox: inout Effects) {
        latestErrors = []
        guard !isDead else { return }
        if case .restarted = copy input { startVirtualProgram(at: now, &outbox) }
        guard !isDead else { return }
        guard isStepped else {
            guard case .command(.request(let request)) = copy input, request.isAboutSession else {
                let isAlarm = if case .timer = copy input { true } else { false }
                stepMaelstrom(input, &outbox)
                return runVirtualProgram(at: now, isAlarm: isAlarm, &outbox)
            }
            return outbox.output(.answer(KeyValueStore.Reply(to: request, nil)))
        }
        do throws(ContractViolation) {
            guard let input = try translate(input, &outbox) else { return }
            let line = input.line(now: now, random: random.bits(.programInput, UInt64(position)) >> 11)
            let response: ExternalResponse
            // Do not wait for a restarting node, because the other nodes keep running in real time.
            (response, incarnation) = incarnation.response(line, after: position, isAwaited: now.nanoseconds == 0)
            position += 1
            program = response.program
            for effect in response.effects { try perform(effect, at: now, &outbox) }
            if let fault = response.fault { throw fault }
        } catch {
            fail(error, &outbox)
        }
        if program != nil { prepare(&outbox) }
    }

    var isStepped: Bool { program == nil && virtualProgram == nil }

    private mutating func startVirtualProgram(at now: Instant, _ outbox: inout Effects) {
        let start = ExternalInput.start(id, among: nodes, disk).line(now: now, random: 0)
        guard MaelstromProcess.isStarted(by: command, start: start), VirtualProcess.isAvailable else { return }
        do {
            virtualProgram = try VirtualProcess(
                command, start: start, node: id, seed: random.bits(.programInput), in: incarnation.folder)
        } catch {
            return fail(error, &outbox)
        }
        prepare(&outbox)
    }

    private mutating func runVirtualProgram(at now: Instant, isAlarm: Bool, _ outbox: inout Effects) {
        guard virtualProgram != nil else { return }
        let present = Int((outbox.virtualTime ?? now).nanoseconds)
        // The timers of a fast clock are early.
        let time = isAlarm ? max(present, virtualProgram?.wakeTime ?? 0) : present
        repeat {
            for event in virtualProgram?.run(at: time, date: now) ?? [] where !isDead {
                stepMaelstrom(.command(.event(event)), &outbox)
            }
            latestErrors += virtualProgram?.latestErrors ?? []
        } while virtualProgram?.hasInput == true && !isDead
        guard let wakeTime = virtualProgram?.wakeTime else { return }
        outbox.setTimer(ExternalTimer(name: "run"), at: now + .nanoseconds(Int64(max(wakeTime - time, 1))))
    }

    mutating func fail(_ fault: ContractViolation, _ outbox: inout Effects) {
        isDead = true
        outbox.output(.fault(fault))
    }

    /// Returns the input for the program; `nil` if it does not need one.
    private mutating func translate(
        _ input: consuming Input<ExternalNode>, _ outbox: inout Effects
    ) throws(ContractViolation) -> ExternalInput? {
        switch input {
        case .restarted: return .start(id, among: nodes, disk)
        case .receive(let message, from: let peer): return .message(message, from: peer)
        case .timer(let timer): return .timer(timer)
        case .command(.request(let request)):
            requests[request.id] = (request.operation, requests[request.id] != nil)
            return .request(request)
        case .command(.operation(let operation)): return begin(try call(for: operation), &outbox)
        case .command(.call(let call)): return begin(call, &outbox)
        case .command(.reply), .command(.event): return nil
        case .persisted(let ticket):
            guard let index = awaited.lastIndex(where: { $0.ticket <= ticket.rawValue }) else { return nil }
            let name = awaited[index].name
            awaited.removeFirst(index + 1)
            return .durable(ticket: name)
        }
    }

    private mutating func begin(_ call: ClientCall, _ outbox: inout Effects) -> ExternalInput {
        calls[call.id] = call
        outbox.output(.asked(call))
        return .call(call.id, body: call.body)
    }

    private mutating func perform(
        _ effect: ExternalEffect, at now: Instant, _ outbox: inout Effects
    ) throws(ContractViolation) {
        switch effect {
        case .send(let message, to: let peer): outbox.send(message, to: peer)
        case .timer(let timer, after: let delay?): outbox.setTimer(timer, at: now + delay)
        case .timer(let timer, after: nil): outbox.cancelTimer(timer)
        case .persist(let record, let name):
            ticket += 1
            if let name { awaited.append((ticket, name)) }
            outbox.persist(record, Ticket(ticket))
        case .answer(let id, let result): try answer(id, with: result, &outbox)
        case .value(let id, let json, let result):
            guard requests[id] == nil || result != nil else {
                let text =
                    "answered the request \(id) with \(ExternalMessage(json)), but it needs a value as it was put"
                throw ContractViolation(.unknown, text + ": a text or null")
            }
            if let call = calls[id] { return answer(id, call.reply(value: json), &outbox) }
            guard result == nil else { return try answer(id, with: result, &outbox) }
            answer(id, Bytes(Array("{\"value\":".utf8) + json.slice + "}".utf8), &outbox)
        case .reply(let id, let body): answer(id, body, &outbox)
        case .note(let text): outbox.output(.note(text))
        case .agree(let subject, let value): outbox.output(.agree(subject: subject, value: value))
        case .broken(let text): outbox.output(.broken(text))
        case .leads(let term): self.term = term
        case .state(let text):
            guard text != state?.text else { return }
            state = ExternalState(text: text)
            if declaration?.sharesState == true { outbox.output(.published(ExternalState(text: text))) }
        case .declare(let text):
            guard position == 1, declaration == nil else {
                throw ContractViolation(.unknown, "may write \"declare\" only once, in its response to \"start\"")
            }
            let declared = try ExternalDeclaration(text)
            declaration = declared
            outbox.output(.declared(declared, text))
            if declared.sharesState, let state { outbox.output(.published(state)) }
        }
    }

    /// Answers a key-value request, or a call in the short form.
    private mutating func answer(
        _ id: UInt64, with result: KeyValueStore.Result?, _ outbox: inout Effects
    ) throws(ContractViolation) {
        if let call = calls[id] { return answer(id, call.reply(result), &outbox) }
        if let text = validationError(to: result, for: id) { throw ContractViolation(.unknown, text) }
        results[id] = result
        outbox.output(.answer(KeyValueStore.Reply(to: id, result)))
    }

    /// Explains why a result is not a valid answer to a request; `nil` if it is valid.
    private func validationError(to result: KeyValueStore.Result?, for id: UInt64) -> String? {
        guard let request = requests[id] else { return nil }
        if let earlier = results[id], earlier != result, !request.isRepeated {
            let texts = [earlier, result].map { $0.map { "\($0)" } ?? "refused" }
            return "gave two answers to the request \(id): \(texts[0]), and then \(texts[1])"
        }
        if case .mismatch? = result {
            if case .compareAndSwap = request.operation { return nil }
            return "answered the request \(id) with \"mismatch\", although it is no \"cas\""
        }
        guard result == .done else { return nil }
        return switch request.operation {
        case .get: "answered the \"get\" \(id) without \"value\", which is null for an absent key"
        case .openSession: "answered the \"open\" \(id) without \"session\""
        case .put, .delete, .compareAndSwap, .closeSession: nil
        }
    }
}

extension KeyValueStore.Request {
    /// Whether the request opens or closes a session, which Maelstrom programs do not support.
    fileprivate var isAboutSession: Bool {
        switch operation {
        case .openSession, .closeSession: true
        case .put, .get, .delete, .compareAndSwap: false
        }
    }
}

extension Random.Purpose {
    /// The random number that a program receives with each input.
    fileprivate static var programInput: Random.Purpose { Random.Purpose(0x3003) }
}
