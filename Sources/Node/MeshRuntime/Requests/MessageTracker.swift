import MeshCore

/// Tracks the application's messages until they are sent or, on request, acknowledged.
struct MessageTracker: Sendable {
    /// The messages that the node has not answered yet, in the order in which it does.
    private var unsent: Ring<(awaitsReceipt: Bool, reply: Reply<Broadcast.MessageID>)> = Ring()
    private var unconfirmed: [Broadcast.MessageID: Reply<Broadcast.MessageID>] = [:]
    private var doneCount: Int = 0

    mutating func add(
        _ payload: Bytes, to node: NodeID?, awaitsReceipt: Bool, _ reply: @escaping Reply<Broadcast.MessageID>
    ) -> MeshNode.Command {
        unsent.append((awaitsReceipt && node != nil, reply))
        return .broadcast(node.map { .send(payload, to: $0) } ?? .broadcast(payload))
    }

    mutating func handle(_ output: Broadcast.Output) {
        switch output {
        case .sent(let id, _), .sentDirect(let id, _, _):
            guard let message = unsent.popFirst() else { return }
            if message.awaitsReceipt { unconfirmed[id] = message.reply } else { finish(message.reply, .success(id)) }
        case .rejected(.tooLong): finish(unsent.popFirst()?.reply, .failure(.tooLarge))
        case .rejected(.busy): finish(unsent.popFirst()?.reply, .failure(.busy))
        case .confirmed(let id, _): finish(unconfirmed.removeValue(forKey: id), .success(id))
        case .undeliverable(let id, _): finish(unconfirmed.removeValue(forKey: id), .failure(.outcomeUnknown))
        case .delivered, .received, .ended, .ignored: break
        }
    }

    /// Stops waiting for receipts, because the node cannot receive them any more.
    mutating func abandonReceipts() {
        for reply in exchange(&unconfirmed, with: [:]).values { finish(reply, .failure(.outcomeUnknown)) }
    }

    /// Fails all messages because the node is stopping.
    mutating func failAll() {
        while let message = unsent.popFirst() { finish(message.reply, .failure(.outcomeUnknown)) }
        abandonReceipts()
    }

    /// Returns the number of messages completed since the last call.
    mutating func takeDoneCount() -> Int { exchange(&doneCount, with: 0) }

    private mutating func finish(
        _ reply: Reply<Broadcast.MessageID>?, _ result: Result<Broadcast.MessageID, MeshError>
    ) {
        guard let reply else { return }
        doneCount += 1
        reply(result)
    }
}
