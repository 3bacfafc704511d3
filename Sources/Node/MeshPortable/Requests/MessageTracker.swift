import MeshCore

/// Tracks the application's messages until they are sent or, on request, acknowledged.
struct MessageTracker: Sendable {
    /// The messages that the node has not answered yet, in the order in which it does.
    private var unsent: Ring<(token: RequestToken, awaitsReceipt: Bool)> = Ring()
    private var unconfirmed: SortedMap<Broadcast.MessageID, RequestToken> = SortedMap()

    mutating func add(_ payload: Bytes, to node: NodeID?, awaitsReceipt: Bool, for token: RequestToken)
        -> MeshNode.Command
    {
        unsent.append((token, awaitsReceipt && node != nil))
        return .broadcast(node.map { .send(payload, to: $0) } ?? .broadcast(payload))
    }

    mutating func handle(_ output: Broadcast.Output, _ effects: inout RequestEffects) {
        switch output {
        case .sent(let id, _), .sentDirect(let id, _, _):
            guard let (token, awaitsReceipt) = unsent.popFirst() else { return }
            if awaitsReceipt { unconfirmed[id] = token } else { effects.complete(token, .success(.message(id))) }
        case .rejected(.tooLong): effects.complete(unsent.popFirst()?.token, .failure(.tooLarge))
        case .rejected(.busy): effects.complete(unsent.popFirst()?.token, .failure(.busy))
        case .confirmed(let id, _): effects.complete(unconfirmed.removeValue(forKey: id), .success(.message(id)))
        case .undeliverable(let id, _): effects.complete(unconfirmed.removeValue(forKey: id), .failure(.outcomeUnknown))
        case .delivered, .received, .ended, .ignored: break
        }
    }

    /// Stops waiting for receipts, because the node cannot receive them any more.
    mutating func abandonReceipts(_ effects: inout RequestEffects) {
        for token in unconfirmed.values { effects.complete(token, .failure(.outcomeUnknown)) }
        unconfirmed.removeAll()
    }

    /// Fails all messages because the node is stopping.
    mutating func failAll(_ effects: inout RequestEffects) {
        while let message = unsent.popFirst() { effects.complete(message.token, .failure(.outcomeUnknown)) }
        abandonReceipts(&effects)
    }
}
