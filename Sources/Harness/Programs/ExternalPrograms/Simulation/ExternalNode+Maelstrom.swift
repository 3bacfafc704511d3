import Foundation
import MeshCore
import Scenarios

// Support for nodes whose program was written for Maelstrom.

/// A request that a program has not answered yet.
enum PendingRequest: Sendable {
    case request(KeyValueStore.Request)
    case call(ClientCall)

    /// The client and its `msg_id`, which a program may forward so that another node replies.
    struct Key: Hashable {
        var client: String
        var number: Int
    }

    /// The `msg_id` of a request, which is unique per client and encodes the node that received it.
    static func number(_ id: UInt64, at index: Int, of nodeCount: Int) -> Int {
        // Keep the number small, because some programs use 32-bit integers.
        Int(truncatingIfNeeded: id & 0xff_ffff) * nodeCount + index
    }

    /// What is wrong with the form of a reply, as far as `program-workload` does not check it; `nil` if nothing is.
    func defect(of reply: MaelstromMessage) -> String? {
        guard reply.kind != "error" else { return nil }
        switch self {
        // Only a stepped program may omit the type.
        case .call(let call): return call.workload.isOwn || reply.body["type"] != nil ? nil : "lacks \"type\""
        case .request(let request):
            let kind = LinKVTranslation.body(of: request.operation)?["type"] as? String ?? ""
            let member = RegistersTest().result(of: kind)
            return ReplyMember.defect(of: JSON(untypedObject: reply.body), to: kind, with: member)
        }
    }
}

extension ExternalNode {
    mutating func stepMaelstrom(_ input: consuming Input<ExternalNode>, _ outbox: inout Effects) {
        switch input {
        case .receive(let message, from: let peer):
            send(message.source.isEmpty ? "\(peer)" : "\(message.source)", message.text, &outbox)
        case .command(.request(let request)):
            guard let body = LinKVTranslation.body(of: request.operation) else {
                return outbox.output(.answer(KeyValueStore.Reply(to: request, nil)))
            }
            ask(.request(request), request.id, by: Int(truncatingIfNeeded: request.id >> 32), body, &outbox)
        case .command(.operation(let operation)):
            do { ask(try call(for: operation), &outbox) } catch { fail(error, &outbox) }
        case .command(.call(let call)): ask(call, &outbox)
        case .command(.reply(let line)):
            // Another node's reply to a client of this node.
            if MaelstromMessage(line)?.isForClient == true { return handleOutput(line, &outbox) }
            send(line, isReply: true, &outbox)
        case .command(.event(let event)):
            switch event {
            case .line(let line): handleOutput(line, &outbox)
            case .end(let fault): fail(fault, &outbox)
            }
        case .timer, .persisted, .restarted: break
        }
    }

    // MARK: To the program

    /// Sends each workload's setup requests to the program, such as its topology.
    mutating func prepare(_ outbox: inout Effects) {
        let names = nodes.map { "\($0)" }
        // These requests come from the same client as "init", which used message id 1.
        var number = 1
        for operation in operations {
            let requests = (try? TestWorkloads.make("\(operation)"))?.preparation(names, .grid) ?? []
            for (node, body) in requests where node == "\(id)" {
                number += 1
                var body = body
                body["msg_id"] = number
                send("c0", Bytes(Array(CanonicalJSON.text(body))), &outbox)
            }
        }
    }

    private mutating func ask(_ call: ClientCall, _ outbox: inout Effects) {
        outbox.output(.asked(call))
        let body = CanonicalJSON.object(call.body.storage) ?? [:]
        ask(.call(call), call.id, by: call.client + 1, body, &outbox)
    }

    private mutating func ask(
        _ pending: PendingRequest, _ id: UInt64, by client: Int, _ body: [String: Any], _ outbox: inout Effects
    ) {
        let number = PendingRequest.number(id, at: nodes.firstIndex(of: self.id) ?? 0, of: nodes.count)
        pendingRequests[PendingRequest.Key(client: "c\(client)", number: number)] = pending
        var body = body
        body["msg_id"] = number
        send("c\(client)", Bytes(Array(CanonicalJSON.text(body))), &outbox)
    }

    private mutating func send(_ source: String, _ body: Bytes, _ outbox: inout Effects) {
        let head = Array("{\"src\":".utf8) + JSON.text(source).encoded(.minimal) + ",\"dest\":\"\(id)\",\"body\":".utf8
        send(Bytes(head + body.slice + "}".utf8), &outbox)
    }

    private mutating func send(_ line: Bytes, isReply: Bool = false, _ outbox: inout Effects) {
        virtualProgram?.send(line, isReply: isReply)
        guard let program, !program.send(line, after: sentCount) else { return sentCount += 1 }
        fail(
            ContractViolation(.different, "runs in real time, so that its past cannot be repeated with another future"),
            &outbox)
    }

    // MARK: From the program

    private mutating func handleOutput(_ text: Bytes, _ outbox: inout Effects) {
        guard let line = MaelstromMessage(text) else {
            return fail(.malformedMessage(text.storage), &outbox)
        }
        guard node(line.source) != nil || line.source.hasPrefix("c") else {
            return fail(.forged(line.source), &outbox)
        }
        let body = Bytes(Array(CanonicalJSON.text(line.body)))
        if let node = node(line.destination) {
            let source = line.source == "\(id)" ? Bytes() : Bytes(line.source)
            return outbox.send(ExternalMessage(body, type: line.body["type"] as? String, from: source), to: node)
        }
        if MaelstromServices.names.contains(line.destination) { return outbox.output(.external(text)) }
        guard line.isForClient else {
            return fail(
                ContractViolation(.unknown, "sent a message to \"\(line.destination)\", which does not exist"), &outbox)
        }
        guard let number = line.body["in_reply_to"] as? Int else { return }
        let name = PendingRequest.Key(client: line.destination, number: number)
        guard let pending = pendingRequests.removeValue(forKey: name) else {
            let isOfAnother = number > 0 && nodes[number % nodes.count] != id
            return isOfAnother ? outbox.output(.external(text)) : ()
        }
        if let defect = pending.defect(of: line) {
            let shown = ContractViolation.short("\(ExternalMessage(body))")
            return fail(ContractViolation(.rubbish, "wrote a reply that \(defect): \(shown)"), &outbox)
        }
        switch pending {
        case .call(let call):
            calls[call.id] = call
            answer(call.id, body, &outbox)
        case .request(let request):
            guard let result = LinKVTranslation.result(of: request.operation, line.body) else { return }
            outbox.output(.answer(KeyValueStore.Reply(to: request, result)))
        }
    }

    private func node(_ name: String) -> NodeID? {
        guard name.hasPrefix("n"), let number = UInt64(name.dropFirst()) else { return nil }
        return nodes.contains(NodeID(number)) ? NodeID(number) : nil
    }
}

/// Translates between `workload kv` and Maelstrom's `lin-kv`.
enum LinKVTranslation {
    /// The request body; `nil` for operations that `lin-kv` lacks, such as `delete` or a swap that expects no value.
    static func body(of operation: KeyValueStore.Operation) -> [String: Any]? {
        switch operation {
        case .get(let key): ["type": "read", "key": jsonValue(key)]
        case .put(let key, let value): ["type": "write", "key": jsonValue(key), "value": jsonValue(value)]
        case .compareAndSwap(let key, let expected?, let value):
            ["type": "cas", "key": jsonValue(key), "from": jsonValue(expected), "to": jsonValue(value)]
        // A swap cannot expect an absent key, but a read can show that it must fail.
        case .compareAndSwap(let key, nil, _): ["type": "read", "key": jsonValue(key)]
        case .delete, .openSession, .closeSession: nil
        }
    }

    /// The result for the client: `.some(nil)` if the request had no effect, `nil` if its outcome is unknown.
    static func result(of operation: KeyValueStore.Operation, _ body: [String: Any]) -> KeyValueStore.Result?? {
        if case .compareAndSwap(let key, nil, _) = operation {
            guard case .value(let value?)?? = result(of: .get(key: key), body) else { return .some(nil) }
            return .mismatch(value)
        }
        let isRead = if case .get = operation { true } else { false }
        guard body["type"] as? String == "error" else {
            return Optional(isRead ? .value(text(body["value"])) : .done)
        }
        let code = body["code"] as? Int ?? 13
        if code == 20, isRead { return Optional(.value(nil)) }
        if code == 20, case .compareAndSwap = operation { return Optional(.mismatch(nil)) }
        // A failed swap does not report the value that it found.
        return TestOperation.isDefinite(code) ? .some(nil) : nil
    }

    /// Converts a key or value to a number, as programs expect, unless it has been padded.
    private static func jsonValue(_ text: Bytes) -> Any {
        guard let number = number(text), "\(text)".last != "." else { return "\(text)" }
        return number
    }

    /// The number in a key or a value of a workload: `k3` is 3, and `v2.17` is 2000017.
    static func number(_ text: Bytes) -> Int? {
        let numbers = "\(text)".dropFirst().split(separator: ".").map { Int($0) }
        guard let last = numbers.last ?? nil, last < 1_000_000, numbers.count <= 2, let first = numbers[0] else {
            return nil
        }
        return numbers.count == 2 ? first * 1_000_000 + last : last
    }

    private static func text(_ value: Any?) -> Bytes? {
        switch value {
        case nil, is NSNull: nil
        case let number as Int: Bytes("v\(number / 1_000_000).\(number % 1_000_000)")
        // Only a padded value was sent as a text.
        case let text as String where text.last == "." || number(Bytes(text)) == nil: Bytes(text)
        case let other?: Bytes(MaelstromServices.text(other))
        }
    }
}
