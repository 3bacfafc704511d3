package import MeshCore
package import MeshCryptography
package import MeshSignalling

extension Room.Network {
    /// What the owner and its adapters report.
    package enum Input: Sendable {
        case start
        /// Says goodbye to the peers and to the hub, for good.
        case stop
        /// Another ``Room/Network/tickInterval`` has passed.
        case tick
        /// Ends all back-offs, because the network has returned.
        case retry
        /// Sends a frame over a link, or through other peers; without a route it is dropped and counted.
        case send(Room.Frame, to: NodeID)
        /// The answer to ``Room/Network/Output/cryptography(_:)``; every request needs one, in any order.
        case answer(Cryptography.Answer)
        /// An event of the hub's socket.
        case hub(SignallingClient.Input)
        /// Makes one attempt to link with a peer.
        case dial(PeerKey)
        /// Gives up the attempt to link with a peer, without a failure.
        case abandon(NodeID)
        /// A signal that the application has carried.
        case signal(Signal, from: PeerKey)
        case connection(UInt32, ConnectionEvent)
        /// Announces the Raft leader that this node knows.
        case leader(NodeID?)
        /// Announces the Raft group among tabs that this node belongs to.
        case group(UInt64)
    }

    /// What happens to a WebRTC connection; events of a closed one are ignored.
    package enum ConnectionEvent: Sendable {
        /// The local session description, after `offer` or `answer`.
        case described(Bytes)
        case candidate(Bytes)
        /// Both data channels are open; the hashes are the SHA-256 of the DTLS certificates in use.
        case opened(local: Bytes, remote: Bytes)
        /// A message of either data channel.
        case received(Bytes)
        /// Whether the selected candidate pair uses TURN.
        case path(isRelayed: Bool)
        case closed(detail: Bytes)
        /// Media tracks have changed.
        case needsOffer
    }

    /// What the adapter must do with a WebRTC connection, in order.
    package enum ConnectionAction: Sendable {
        /// Creates it with two negotiated data channels: 0 is reliable, and 1 is unordered without retransmissions.
        case create(peer: NodeID)
        case offer
        case answer(offer: Bytes)
        case accept(answer: Bytes)
        case candidate(Bytes)
        /// Sends a message of at most 16 KiB.
        case transmit(Bytes, isReliable: Bool)
        /// Closes it after the queued messages.
        case close
    }

    /// What the adapters must do, and what the owner learns.
    package enum Output: Sendable {
        /// A request for the provider that has this node's key.
        case cryptography(Cryptography.Request)
        /// An action on the hub's socket, or a change of its state.
        case hub(SignallingClient.Output)
        /// A signal for the application to carry; only without hubs.
        case signal(Signal, to: PeerKey)
        case connection(UInt32, ConnectionAction)
        /// A peer has become reachable; one that restarts leaves first.
        case joined(NodeID)
        case left(NodeID, Room.Failure)
        /// ``Room/Network/peers`` has changed.
        case changed
        /// An attempt or a link has failed; without a peer, this node's pass has expired and it has stopped.
        case failed(NodeID?, Room.Failure)
        /// A frame whose sender is authentic.
        case received(Room.Frame, from: NodeID)
    }

    /// The limits of a node.
    package struct Settings: Sendable {
        /// The time from an offer to the end of the handshake; raise it if people carry the signals.
        ///
        /// An attempt whose signals go through peers never gets more than the default.
        package var attemptTimeout: Interval = .seconds(15)
        /// The silence after which a link is closed; pings begin after about half of it.
        package var linkTimeout: Interval = .seconds(6)
        /// The most links, and separately the most attempts in progress.
        package var linkLimit: Int = 48
        /// The size of a room up to which all pairs link; beyond it, each peer makes about 2 log₂ n links.
        package var fullMeshLimit: Int = 16

        package init() {}
    }
}
