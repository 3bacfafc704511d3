package import MeshCore

extension Overlay {
    /// A node's sessions with the peers that it reaches through other nodes.
    package struct Relay<Crypto: RelayCryptography>: Sendable {
        /// What the node must do.
        package enum Effect: Sendable {
            case route([UInt8], to: NodeID)
            /// Either side may have missed frames or restarted, as after a new link.
            case interrupted(NodeID)
        }

        /// The node drains it after each call.
        package var effects: [Effect] = []
        private var sessions: SortedMap<NodeID, Session<Crypto>> = SortedMap()

        package init() {}

        /// Creates the session with a peer unless there is one.
        package mutating func open(with peer: NodeID, _ crypto: @autoclosure () -> Crypto) {
            if !sessions.contains(peer) { sessions[peer] = Session(crypto()) }
        }

        package mutating func close(with peer: NodeID) { sessions[peer] = nil }

        /// Returns `false` if the frame is dropped at once.
        package mutating func send(_ frame: [UInt8], to peer: NodeID, wire: UInt64 = WireVersion.customMessages) -> Bool
        {
            update(peer) { $0.send(frame, wire: wire) } ?? false
        }

        package mutating func receive(_ packet: Bytes, from peer: NodeID) -> Reception {
            update(peer) { $0.receive(packet) } ?? .nothing
        }

        /// Handles a round of the overlay, and returns the number of frames that have waited for too long.
        package mutating func handleRound() -> Int {
            var count = 0
            for peer in sessions.keys { count += update(peer) { $0.handleRound() } ?? 0 }
            return count
        }

        private mutating func update<Result>(_ peer: NodeID, _ body: (inout Session<Crypto>) -> Result) -> Result? {
            let (index, isPresent) = sessions.position(of: peer)
            guard isPresent else { return nil }
            let (result, packets, isInterrupted) = sessions.updateValue(at: index) { session in
                (body(&session), exchange(&session.outgoing, with: []), exchange(&session.isInterrupted, with: false))
            }
            if isInterrupted { effects.append(.interrupted(peer)) }
            for packet in packets { effects.append(.route(packet, to: peer)) }
            return result
        }
    }

    /// A message as a peer without an overlay accepts it; `nil` if it has made too many hops for that peer.
    package static func limiting(_ message: MeshNode.Message, toHops limit: Int) -> MeshNode.Message? {
        func limited(_ envelope: Broadcast.Envelope) -> Broadcast.Envelope? {
            let rest = min(Int(envelope.timeToLive), limit - envelope.hops + 1)
            guard rest >= 1 else { return nil }
            return Broadcast.Envelope(
                id: envelope.id, timeToLive: UInt8(rest), path: envelope.path, payload: envelope.payload,
                sent: envelope.sent)
        }
        switch message {
        case .broadcast(.broadcast(let envelope)): return limited(envelope).map { .broadcast(.broadcast($0)) }
        case .broadcast(.direct(let envelope, let receiver, let attempt)):
            return limited(envelope).map { .broadcast(.direct($0, to: receiver, attempt: attempt)) }
        case _: return message
        }
    }
}
