import MeshCore
import MeshPortable
import MeshRoom

/// The application's calls on the replicated store.
///
/// A write has no session, so it is sent again only after a reply has said that it had no effect.
extension Tab.Consensus {
    /// The ticks after which a call fails: 10 s.
    static var timeoutTicks: Int64 { 40 }

    typealias Outcome = Result<KeyValueStore.Result, Tab.Failure>

    /// Who waits for a request.
    enum Client: Sendable {
        case call(Int64)
        case watch(Int64)
        /// The writes of these two are idempotent, and so are repeated like reads.
        case log, compaction
    }

    struct Request: Sendable {
        let client: Client
        let operation: KeyValueStore.Operation
        /// The attempts that have not been answered; on a slow link, the reply to a read outlasts its attempt.
        var attempts: [(id: UInt64, server: NodeID)] = []
    }

    /// The time of a tick on the clock of the requests, which stands still while the browser freezes the tab.
    private static func time(_ tick: Int64) -> Instant { .zero + .milliseconds(250 * tick) }

    mutating func perform(_ call: Tab.Call, _ context: inout Tab.ServiceContext) throws(Tab.Failure) {
        guard context.mayWrite || call.method == "raft.get" else { throw .readOnly }
        guard call.method != "raft.create" else { return try create(call, &context) }
        let (key, value) = (try call.arguments["key"].string(), call.arguments["value"])
        let operation: KeyValueStore.Operation
        switch call.method {
        case "raft.get": operation = .get(key: key)
        case "raft.put": operation = .put(key: key, value: try value.string())
        case "raft.delete": operation = .delete(key: key)
        case "raft.swap":
            operation = .compareAndSwap(
                key: key, expected: try call.arguments["expected"].optionalString(), value: try value.string())
        case _: throw .unknownMethod
        }
        guard Room.StoreRequest(Room.StoreRequest(id: 0, operation: operation).frame) != nil else {
            throw Tab.Failure("too-large", "a key has at most 1 KiB, and a value at most 1 MiB")
        }
        submit(operation, for: .call(call.id), &context)
    }

    mutating func submit(_ operation: KeyValueStore.Operation, for client: Client, _ context: inout Tab.ServiceContext)
    {
        // A request is repeated after the longest election timeout among tabs.
        var rule: RetryRule = .read(after: .seconds(2))
        if case .call = client, operation.isWrite { rule = .write }
        let deadline = Self.time(tick + Self.timeoutTicks)
        send(requests.add(Request(client: client, operation: operation), rule, until: deadline), &context)
    }

    /// Creates a group, unless this tab already knows one.
    private mutating func create(_ call: Tab.Call, _ context: inout Tab.ServiceContext) throws(Tab.Failure) {
        guard group != nil || !isOfCluster && servers(context).isEmpty else {
            throw Tab.Failure("forbidden", "the native nodes of this room are its Raft group")
        }
        if group == nil { join(Group(id: makeNumber(), isFounder: true), &context) }
        context.effects.append(.emitWhenDurable(.done(call.id)))
    }

    private mutating func send(_ key: UInt64, _ context: inout Tab.ServiceContext) {
        guard let request = requests[key], case let servers = servers(context), !servers.isEmpty else { return }
        let (number, server, now) = (makeNumber(), servers[request.attemptCount % servers.count], Self.time(tick))
        requests.update(key) {
            $0.content.attempts.append((number, server))
            $0.noteSent(at: now)
        }
        let message = Room.StoreRequest(id: number, operation: request.content.operation)
        if server == id {
            serve(message, of: id, &context)
        } else {
            context.effects.append(.send(message.frame, to: server))
        }
    }

    mutating func advanceRequests(_ context: inout Tab.ServiceContext) {
        let (expired, due) = requests.check(at: Self.time(tick))
        for request in expired {
            let failure = timeout(mayHaveEffect: request.mayHaveEffect, context)
            if case .call(let call) = request.content.client {
                context.emit(.error(call, failure))
            } else {
                outcomes.append((request.content.client, .failure(failure)))
            }
        }
        for key in due { send(key, &context) }
    }

    func timeout(mayHaveEffect: Bool, _ context: Tab.ServiceContext) -> Tab.Failure {
        guard !mayHaveEffect else { return Tab.Failure(Room.Failure(.outcomeUnknown)) }
        guard group != nil || isOfCluster || !servers(context).isEmpty else {
            return Tab.Failure(
                "no-raft-group", "the room has no native node, and no present tab has created a Raft group")
        }
        let needs: Bytes = "Raft needs a majority of its voters, and a link that carries the value within 10 s"
        return Tab.Failure(Room.Failure(.unavailable, needs))
    }

    mutating func handle(_ reply: Room.StoreReply, from server: NodeID, _ context: inout Tab.ServiceContext) {
        let answered = requests.ids.first { key in
            requests[key]?.content.attempts.contains { $0.id == reply.id && $0.server == server } == true
        }
        guard let key = answered, let request = requests[key]?.content else { return }
        if case .failure(let failure) = reply.result, failure.cause == .unavailable {
            return requests.update(key) {
                $0.content.attempts.removeAll { $0.id == reply.id }
                $0.noteRejected(.noLeader)
            }
        }
        requests.remove(key)
        if case .success(.done) = reply.result, let written = KeyValueStore.Request(id: 0, request.operation).key {
            writtenKeys.append(written)
        }
        guard case .call(let call) = request.client else {
            return outcomes.append((request.client, reply.result.mapError { Tab.Failure($0) }))
        }
        let item: CBOR
        switch reply.result {
        case .failure(let failure): item = .error(call, Tab.Failure(failure))
        case .success(.value(let value)): item = .done(call, CBOR(optional: value))
        case .success(.mismatch): item = .done(call, .flag(false))
        case .success(.done):
            if case .compareAndSwap = request.operation { item = .done(call, .flag(true)) } else { item = .done(call) }
        case .success(.session), .success(.refused): item = .error(call, Tab.Failure(Room.Failure(.outcomeUnknown)))
        }
        context.effects.append(.emitWhenDurable(item))
    }
}
