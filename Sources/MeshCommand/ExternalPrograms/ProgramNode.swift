import Foundation
import MeshCore
import Scenarios

/// A node that delegates its steps to an external program over standard input and output.
struct ProgramNode: StateMachine {
    typealias Message = ProgramMessage
    typealias Timer = ProgramTimer
    typealias Command = ProgramNodeInput
    typealias Output = ProgramOutput
    typealias Stable = ProgramDisk

    let id: NodeID
    let nodes: [NodeID]
    /// The workloads of the scenario.
    let operations: [Bytes]
    var random: Random
    private var incarnation: ProgramIncarnation
    /// The number of inputs so far.
    private var position = 0
    private var disk = ProgramDisk()
    /// The ticket of the latest record, and the tickets that the program awaits, each with the program's name for it.
    private var ticket: UInt64 = 0
    private var awaited: [(ticket: UInt64, name: Int64)] = []
    private(set) var term: UInt64?
    private(set) var facts: [Fact] = []
    /// Whether the program has violated the contract.
    private var isDead = false
    /// The request generators, by workload name.
    var workloads: [String: any TestWorkload] = [:]
    /// The pending client calls.
    var calls: [UInt64: ProgramCall] = [:]
    /// The `workload kv` requests that this node received, and its results, to detect conflicting answers.
    private var requests: [UInt64: (operation: KeyValueStore.Operation, isRepeated: Bool)] = [:]
    private var results: [UInt64: KeyValueStore.Result?] = [:]

    /// The program, if it was written for Maelstrom.
    private(set) var program: RealTimeProgram?
    /// The number of lines sent to the program.
    var sentCount = 0
    var pendingRequests: [PendingRequest.Key: PendingRequest] = [:]

    init(_ plan: NodePlan<NoSettings>) {
        id = plan.id
        nodes = plan.nodes
        operations = plan.operations
        random = plan.random
        incarnation = ProgramIncarnation(plan.operand.description)
    }

    mutating func restore(_ stable: ProgramDisk) { disk = stable }

    mutating func step(_ input: consuming Input<ProgramNode>, at now: Instant, into outbox: inout Effects) {
        guard !isDead else { return }
        if program != nil, case .command(.request(let request)) = copy input, request.isAboutSession {
            return outbox.output(.answer(KeyValueStore.Reply(to: request, nil)))
        }
        guard program == nil else { return stepRealTime(input, &outbox) }
        guard let text = text(of: input, &outbox) else { return }
        let bits = random.bits(.programInput, UInt64(position)) >> 11
        let line = "{\"input\":\(text),\"now\":\(Self.milliseconds(now)),\"random\":\(bits)}\n"
        // Do not wait for a restarting node, because the other nodes keep running in real time.
        let (answer, incarnation) = incarnation.response(Array(line.utf8), after: position, isAwaited: now == .zero) {
            [nodes] lines throws(ContractViolation) in try ProgramResponse(lines, among: nodes)
        }
        self.incarnation = incarnation
        position += 1
        program = answer.program
        for action in answer.actions { perform(action, at: now, &outbox) }
        if let fault = answer.fault { fail(fault, &outbox) }
        if program != nil { prepare(&outbox) }
    }

    mutating func fail(_ fault: ContractViolation, _ outbox: inout Effects) {
        isDead = true
        outbox.output(.fault(fault))
    }

    /// Encodes an input as JSON members; `nil` if the program does not need it.
    private mutating func text(of input: consuming Input<ProgramNode>, _ outbox: inout Effects) -> String? {
        switch input {
        case .restarted:
            let names = nodes.map { "\"\($0)\"" }.joined(separator: ",")
            let records = disk.records.map { Self.text($0.text) }.joined(separator: ",")
            // A Maelstrom program reads this line as its "init" message, and its reply identifies it as one.
            let body = "{\"type\":\"init\",\"msg_id\":1,\"node_id\":\"\(id)\",\"node_ids\":[\(names)]}"
            return "\"start\",\"node\":\"\(id)\",\"nodes\":[\(names)],\"disk\":[\(records)],"
                + "\"src\":\"c0\",\"dest\":\"\(id)\",\"body\":\(body)"
        case .receive(let message, from: let peer):
            return "\"message\",\"from\":\"\(peer)\",\"message\":\(Self.text(message.text))"
        case .timer(let timer): return "\"timer\",\"timer\":\(Self.quoted(timer.name))"
        case .command(.request(let request)):
            requests[request.id] = (request.operation, requests[request.id] != nil)
            return Self.text(of: request)
        case .command(.operation(let operation)): return text(of: call(for: operation), &outbox)
        case .command(.call(let call)): return text(of: call, &outbox)
        case .command(.reply), .command(.event): return nil
        case .persisted(let ticket):
            guard let index = awaited.lastIndex(where: { $0.ticket <= ticket.rawValue }) else { return nil }
            let name = awaited[index].name
            awaited.removeFirst(index + 1)
            return "\"durable\",\"ticket\":\(name)"
        }
    }

    private mutating func text(of call: ProgramCall, _ outbox: inout Effects) -> String {
        calls[call.id] = call
        outbox.output(.asked(call))
        return "\"call\",\"id\":\"\(call.id)\",\"body\":\(Self.text(call.body))"
    }

    private static func text(of request: KeyValueStore.Request) -> String {
        let stamp = request.commandID.map { "\"session\":\($0.session),\"sequence\":\($0.sequence)," } ?? ""
        let head = "\"request\",\"id\":\"\(request.id)\",\(stamp)\"op\""
        switch request.operation {
        case .get(let key): return "\(head):\"get\",\"key\":\(quoted(key))"
        case .put(let key, let value): return "\(head):\"put\",\"key\":\(quoted(key)),\"value\":\(quoted(value))"
        case .delete(let key): return "\(head):\"delete\",\"key\":\(quoted(key))"
        case .compareAndSwap(let key, let expected, let value):
            let old = expected.map { quoted($0) } ?? "null"
            return "\(head):\"cas\",\"key\":\(quoted(key)),\"expected\":\(old),\"value\":\(quoted(value))"
        case .openSession: return "\(head):\"open\""
        case .closeSession(let session): return "\(head):\"close\",\"session\":\(session)"
        }
    }

    private mutating func perform(_ action: ProgramResponse.Action, at now: Instant, _ outbox: inout Effects) {
        switch action {
        case .send(let message, to: let peer): outbox.send(message, to: peer)
        case .timer(let name, after: let delay?): outbox.setTimer(ProgramTimer(name: name), at: now + delay)
        case .timer(let name, after: nil): outbox.cancelTimer(ProgramTimer(name: name))
        case .persist(let text, let replacesAll, let name):
            ticket += 1
            if let name { awaited.append((ticket, name)) }
            outbox.persist(ProgramRecord(text, replacesAll: replacesAll), Ticket(ticket))
        case .answer(let id, let result):
            if let text = validationError(to: result, for: id) {
                return fail(ContractViolation(.unknown, text), &outbox)
            }
            results[id] = result
            outbox.output(.answer(KeyValueStore.Reply(to: id, result)))
        case .reply(let id, let body): answer(id, body, &outbox)
        case .note(let text): outbox.output(.note(text))
        case .agree(let subject, let value): outbox.output(.agree(subject: subject, value: value))
        case .broken(let text): outbox.output(.broken(text))
        case .leads(let term): self.term = term
        case .facts(let facts): self.facts = facts
        }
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

    static func text(_ bytes: Bytes) -> String { String(decoding: bytes.slice, as: UTF8.self) }

    /// Encodes bytes as a JSON string.
    static func quoted(_ bytes: Bytes) -> String {
        String(decoding: JSON.text(text(bytes)).encoded(.minimal), as: UTF8.self)
    }

    /// Formats a time in milliseconds, truncated to microseconds so that a floating-point number holds it exactly.
    private static func milliseconds(_ now: Instant) -> String {
        let (whole, rest) = max(now.nanoseconds / 1_000, 0).quotientAndRemainder(dividingBy: 1_000)
        return rest == 0 ? "\(whole)" : "\(whole).\(String("\(1_000 + rest)".dropFirst()))"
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
