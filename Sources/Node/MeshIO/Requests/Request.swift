package import MeshCore
import Synchronization

/// A callback for the result of an operation, which the node's loop calls once and which must not block.
package typealias Reply<Value> = @Sendable (Result<Value, MeshError>) -> Void

/// A request from the application to the node's loop.
package enum Request: Sendable {
    /// Performs an operation on the replicated store, exactly once.
    case propose(KeyValueStore.Operation, Reply<KeyValueStore.Result>)
    /// Proposes a command for a custom state machine, and replies with its log index once it is applied.
    case proposeCommand(Bytes, Reply<Raft.LogIndex>)
    /// Reads a key of the replicated store linearizably.
    case read(Bytes, Reply<Bytes?>)
    /// Writes or deletes a key of the gossip state, with an optional time to live.
    case set(Bytes, Bytes?, timeToLive: Interval?, Reply<Void>)
    /// Reads a key from this node's replica of the gossip state.
    case get(Bytes, Reply<Bytes?>)
    /// Sends a message to one node or to all, and replies once it is sent or, on request, acknowledged.
    case send(Bytes, to: NodeID?, awaitsReceipt: Bool, Reply<Broadcast.MessageID>)
    /// Reconciles the gossip state with one peer or with all, and replies with those that had the same state.
    case syncGossip(NodeID?, Reply<[NodeID]>)
    /// Pauses or resumes the node, and replies whether that changed anything.
    case setPaused(Bool, Reply<Bool>)
    /// Suspends or allows the link with a peer, and replies whether that changed anything.
    case suspend(NodeID, Bool, Reply<Bool>)
    /// Removes a node from the Raft group, and replies whether it was a member.
    case remove(NodeID, Reply<Bool>)
    /// Makes a learner of the Raft group a voter, and replies whether it was a learner.
    case promote(NodeID, Reply<Bool>)
    /// Chooses the number of voters up to which the leader promotes learners.
    case chooseVoterCount(Int, Reply<Void>)
    /// Changes the trusted keys, and replies whether that was possible.
    case trust(TrustChange, Reply<Bool>)
    /// Revokes a key, unless the Raft group needs the vote of its node.
    case revokeUnlessNeeded(PublicKey, Reply<Bool>)
    /// Inspects the node, if it is running.
    case inspect(@Sendable (Result<NodeInspection, MeshError>) -> Void)
    /// A command whose result is an event.
    case command(MeshNode.Command)
    /// Subscribes to the matching keys of the gossip state.
    case subscribe(KeySubscription)
    /// Sends the messages of channels.
    case sendEnvelopes([ChannelEnvelope])
    case unsubscribe(KeySubscription)
    /// Stops the node, and with `leavesGroup` first leaves the Raft group if the quorum allows.
    case stop(leavesGroup: Bool)
    /// Leaves the Raft group and stops; if the group needs the node, it keeps running and the reply says why.
    case leave(Reply<Bool>)
    /// Lets a voter whose folder is a copy vote without the answers of these nodes.
    case voteWithout([NodeID])

    /// Fails a request that will not be processed.
    func refuse(_ error: MeshError) {
        switch self {
        case .propose(_, let reply): reply(.failure(error))
        case .proposeCommand(_, let reply): reply(.failure(error))
        case .read(_, let reply), .get(_, let reply): reply(.failure(error))
        case .set(_, _, timeToLive: _, let reply): reply(.failure(error))
        case .send(_, to: _, awaitsReceipt: _, let reply): reply(.failure(error))
        case .syncGossip(_, let reply): reply(.failure(error))
        case .setPaused(_, let reply), .suspend(_, _, let reply), .revokeUnlessNeeded(_, let reply):
            reply(.failure(error))
        case .remove(_, let reply), .trust(_, let reply), .leave(let reply): reply(.failure(error))
        case .promote(_, let reply): reply(.failure(error))
        case .chooseVoterCount(_, let reply): reply(.failure(error))
        case .inspect(let body): body(.failure(error))
        case .subscribe(let subscription): subscription.end()
        case .command, .unsubscribe, .stop, .sendEnvelopes, .voteWithout: break
        }
    }
}

/// A thread-safe queue of requests to a node's loop.
package final class RequestQueue: Sendable {
    private struct State {
        var requests: [Request] = []
        /// The number of operations in flight, including those still queued here.
        var openCount = 0
        /// Wakes the loop; `nil` while no loop runs.
        var wakeup: Wakeup?
        /// The number of attempts to leave the cluster that are in progress.
        var departureCount: Int = 0
        /// The number of calls of ``batch(_:)`` in progress.
        var batchCount: Int = 0
    }

    private let state = Mutex(State())
    private let limit: Int

    init(limit: Int) { self.limit = limit }

    /// Queues a request for the loop.
    ///
    /// A request fails immediately if the limit is reached or no loop is running.
    func post(_ request: Request) {
        let (refusal, wakeup): (MeshError?, Wakeup?) = state.withLock { state in
            guard let wakeup = state.wakeup else { return (.notRunning, nil) }
            if state.departureCount > 0, request.writesGossip {
                return (.configuration("this node is leaving its cluster; write through another one"), nil)
            }
            if request.isOperation {
                guard state.openCount < limit else { return (.busy, nil) }
                state.openCount += 1
            }
            state.requests.append(request)
            return (nil, state.requests.count == 1 && state.batchCount == 0 ? wakeup : nil)
        }
        // Signal outside the lock, which the loop takes as soon as it wakes.
        wakeup?.signal()
        if let refusal { request.refuse(refusal) }
    }

    /// Wakes the loop only after `body`, which must not block, so that its requests share their messages and a sync.
    package func batch(_ body: () -> Void) {
        state.withLock { $0.batchCount += 1 }
        body()
        let wakeup: Wakeup? = state.withLock { state in
            state.batchCount -= 1
            return state.requests.isEmpty ? nil : state.wakeup
        }
        wakeup?.signal()
    }

    var hasRequests: Bool { state.withLock { !$0.requests.isEmpty } }

    package var isDeparting: Bool { state.withLock { $0.departureCount > 0 } }

    /// Refuses gossip writes until ``cancelDeparture()``, or until the loop ends.
    package func beginDeparture() { state.withLock { if $0.wakeup != nil { $0.departureCount += 1 } } }

    package func cancelDeparture() { state.withLock { $0.departureCount = max(0, $0.departureCount - 1) } }

    func open(_ wakeup: Wakeup) { state.withLock { $0.wakeup = wakeup } }

    /// Swaps the queued requests with an empty array, and subtracts the completed operations.
    func take(_ requests: inout [Request], doneCount: Int) {
        state.withLock { state in
            state.openCount -= doneCount
            swap(&state.requests, &requests)
        }
    }

    /// Fails all queued and future requests.
    func close() {
        let remaining = state.withLock { state in
            let remaining = state.requests
            state = State(batchCount: state.batchCount)
            return remaining
        }
        for request in remaining { request.refuse(.notRunning) }
    }
}

extension Request {
    /// Whether the request counts towards the limit of operations in flight.
    var isOperation: Bool {
        switch self {
        case .propose, .proposeCommand, .read, .set, .send, .chooseVoterCount: true
        case .get, .remove, .trust, .inspect, .command, .subscribe, .unsubscribe, .stop, .leave,
            .sendEnvelopes, .syncGossip, .setPaused, .suspend, .revokeUnlessNeeded, .promote, .voteWithout:
            false
        }
    }

    var writesGossip: Bool {
        switch self {
        case .set, .chooseVoterCount: true
        case _: false
        }
    }

    /// The operation that the tracker performs for this request, if it has one.
    func operation(_ peers: borrowing PeerTable) -> RequestTracker.Operation? {
        switch self {
        case .propose(let operation, _): .propose(operation)
        case .proposeCommand(let command, _): .proposeCommand(command)
        case .read(let key, _): .read(key)
        case .set(let key, let value, let timeToLive, _): .set(key, value, timeToLive: timeToLive)
        case .get(let key, _): .get(key)
        case .send(let payload, let node, let awaitsReceipt, _): .send(payload, to: node, awaitsReceipt: awaitsReceipt)
        case .syncGossip(let peer, _): .syncGossip(peer, among: peer == nil ? peers.linked : peers.reachable)
        case .setPaused(true, _): .pause
        case .remove(let node, _): .remove(node)
        case .trust(.revoke(let key), _): .revoke(key, isForced: true)
        case .revokeUnlessNeeded(let key, _): .revoke(key, isForced: false)
        case .promote(let node, _): .promote(node)
        case .chooseVoterCount(let count, _): .chooseVoterCount(count)
        case .leave: .leave
        case .setPaused, .suspend, .trust, .inspect, .command, .subscribe, .sendEnvelopes, .unsubscribe, .stop,
            .voteWithout:
            nil
        }
    }

    /// Replies with the result of that operation.
    func answer(_ answer: RequestAnswer) {
        switch (self, answer) {
        case (.propose(_, let reply), .result(let result)): reply(.success(result))
        case (.proposeCommand(_, let reply), .index(let index)): reply(.success(index))
        case (.read(_, let reply), .value(let value)), (.get(_, let reply), .value(let value)): reply(.success(value))
        case (.set(_, _, _, let reply), .done), (.chooseVoterCount(_, let reply), .done): reply(.success(()))
        case (.send(_, _, _, let reply), .message(let id)): reply(.success(id))
        case (.syncGossip(_, let reply), .peers(let peers)): reply(.success(peers))
        case (.setPaused(_, let reply), .flag(let flag)), (.remove(_, let reply), .flag(let flag)),
            (.trust(_, let reply), .flag(let flag)), (.revokeUnlessNeeded(_, let reply), .flag(let flag)),
            (.promote(_, let reply), .flag(let flag)), (.leave(let reply), .flag(let flag)):
            reply(.success(flag))
        case _: invariant(false, "each operation has one type of answer")
        }
    }
}

extension MeshError {
    init(_ failure: RequestFailure) {
        switch failure {
        case .outcomeUnknown: self = .outcomeUnknown
        case .rejected(let reason): self = .unavailable(reason)
        case .refused(let text): self = .configuration(text)
        case .invalidEntry(let reason): self = .refused(reason)
        case .tooLarge: self = .tooLarge
        case .busy: self = .busy
        case .switchedOff(let name): self = .switchedOff(name)
        case .paused, .stopped: self = .notRunning
        }
    }
}
