package import MeshCore
import Synchronization

/// Carries each ``PeerQuery`` and its answer between this node and a peer.
package final class QueryExchange: Sendable {
    /// Receives the next item of an answer.
    package typealias ItemSink = (Bytes) async throws -> Void

    /// One side of one exchange.
    private struct Key: Hashable {
        var peer: NodeID
        var id: UInt64
        var isAnswer: Bool
    }

    private struct State {
        weak var mesh: Mesh?
        var inboxes: [Key: TimedQueue<QueryMessage>] = [:]
        var transport: TCPTransport.Configuration?
    }

    private let state: Mutex<State> = Mutex(State())

    /// Starts to answer queries about a node.
    package var node: Mesh? { state.withLock { $0.mesh } }

    func attach(_ mesh: Mesh) { state.withLock { $0.mesh = mesh } }

    /// The configuration of the node's links, from which a backup takes the members' keys.
    package var transport: TCPTransport.Configuration? {
        get { state.withLock { $0.transport } }
        set { state.withLock { $0.transport = newValue } }
    }

    /// Handles a message from a peer without blocking.
    ///
    /// - Returns: `false` if the message is for the channels instead.
    func receive(_ content: [UInt8], from peer: NodeID) -> Bool {
        guard QueryMessage.isMessage(content) else { return false }
        guard let message = QueryMessage(content) else { return true }
        let key = Key(peer: peer, id: message.id, isAnswer: message.kind == .request)
        if let inbox = state.withLock({ $0.inboxes[key] }) {
            inbox.post(message)
        } else if key.isAnswer, message.page == 0,
            state.withLock({ $0.inboxes.keys.count(where: \.isAnswer) < PendingAnswer.limit })
        {
            let inbox = open(key)
            // Without a last page, the peer reports that this node has not answered.
            Task { try? await answer(message.body, key, inbox) }
        }
        return true
    }

    /// Passes on the items of a node's answer, and returns whether it was whole and valid.
    ///
    /// - Parameter timeout: How long to wait for each page.
    package func ask(_ node: NodeID, _ query: PeerQuery, timeout: Interval, _ sink: ItemSink) async throws -> Bool {
        guard let mesh = state.withLock({ $0.mesh }) else { return false }
        guard node != mesh.id else {
            try await mesh.delegate.answer(query, of: node, on: mesh, sink)
            return true
        }
        do {
            for part in query.parts {
                guard try await fetch(part, from: node, timeout: timeout, sink) else { return false }
            }
            return true
        } catch is WireError {
            return false
        }
    }

    /// Returns the items of a node's answer; `nil` unless it was whole.
    ///
    /// - Parameter limit: The most items that a valid answer has.
    package func items(of node: NodeID, _ query: PeerQuery, timeout: Interval? = nil, limit: Int = .max) async
        -> [Bytes]?
    {
        var items: [Bytes] = []
        let isWhole: Bool? = try? await ask(node, query, timeout: timeout ?? query.timeout) { item in
            guard items.count < limit else { throw WireError.invalid("more items than were asked for") }
            items.append(item)
        }
        return isWhole == true ? items : nil
    }

    /// Asks some nodes at once, and returns their whole answers, up to the first one that suffices.
    package func answers(
        of nodes: [NodeID], _ query: PeerQuery, timeout: Interval? = nil, suffices: ([Bytes]) -> Bool = { _ in false }
    ) async -> [NodeID: [Bytes]] {
        await withTaskGroup(of: (NodeID, [Bytes]?).self) { group in
            for node in nodes { group.addTask { (node, await self.items(of: node, query, timeout: timeout)) } }
            var answers: [NodeID: [Bytes]] = [:]
            for await case (let node, let items?) in group {
                answers[node] = items
                if suffices(items) { group.cancelAll() }
            }
            return answers
        }
    }

    private func fetch(_ query: Bytes, from peer: NodeID, timeout: Interval, _ sink: ItemSink) async throws -> Bool {
        let key = Key(peer: peer, id: .random(in: 0 ... .max), isAnswer: false)
        let inbox = open(key)
        defer { close(key) }
        var pending = PendingQuery(query, id: key.id, timeout: timeout)
        while true {
            if let request = pending.advance(at: SystemClock.now.elapsed) { send(request, to: peer) }
            if let isWhole = pending.isWhole { return isWhole }
            guard let page = try await inbox.next(until: pending.deadline) else { continue }
            for item in pending.receive(page) { try await sink(item) }
        }
    }

    private func answer(_ query: Bytes, _ key: Key, _ inbox: TimedQueue<QueryMessage>) async throws {
        defer { close(key) }
        guard let mesh = state.withLock({ $0.mesh }) else { return }
        var pending = PendingAnswer(id: key.id)
        try await mesh.delegate.answer(try PeerQuery(query), of: key.peer, on: mesh) { item in
            pending.append(item)
            while let page = pending.takeFullPage() {
                send(page, to: key.peer)
                let deadline: Instant = SystemClock.now.elapsed + PendingAnswer.idleTimeout
                while pending.unacknowledged != nil {
                    guard let request = try await inbox.next(until: deadline) else { throw CancellationError() }
                    if let again = pending.receive(request) { send(again, to: key.peer) }
                }
            }
        }
        send(pending.lastPage, to: key.peer)
    }

    private func open(_ key: Key) -> TimedQueue<QueryMessage> {
        let inbox = TimedQueue<QueryMessage>(limit: 16)
        state.withLock { $0.inboxes[key] = inbox }
        return inbox
    }

    private func close(_ key: Key) { state.withLock { $0.inboxes[key] = nil } }

    private func send(_ message: QueryMessage, to peer: NodeID) {
        state.withLock { $0.mesh }?.post(.sendEnvelopes([ChannelEnvelope(message.encoded, peer)]))
    }
}
