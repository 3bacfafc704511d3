package import MeshCore
package import MeshCryptography

extension SignallingClient {
    /// What the client's owner and its socket adapter report.
    ///
    /// Events of an earlier socket are ignored.
    package enum Input: Sendable {
        /// Connects, and stays connected.
        case start
        /// Says goodbye and disconnects.
        case stop
        /// The ``SignallingClient/deadline`` has passed.
        case timer
        case opened(socket: UInt32)
        /// A text frame arrived.
        case received(Bytes, socket: UInt32)
        /// The socket closed, or could not be opened.
        case closed(socket: UInt32, code: UInt16, reason: Bytes)
        /// The answer to ``SignallingClient/Output/sign(_:)``.
        case signed(Cryptography.Answer)
        /// Sends a signal to any peer of the network, discovered or not.
        case send(Signal, to: PeerAddress)
        /// Asks the hub for twice as many peers.
        case discover
        /// Ends the back-off, because the network has returned.
        case retry
    }

    /// What the adapter must do, and what the owner learns.
    package enum Output: Sendable {
        case open(url: Bytes, socket: UInt32)
        /// Sends one text frame.
        case write(Bytes, socket: UInt32)
        case close(socket: UInt32)
        /// Asks for the signature that proves the key to the hub.
        case sign(Cryptography.Request)
        /// The hub has accepted the client, whose network has `peers` others; repeated when credentials are renewed.
        case online(hub: Bytes, iceServers: [IceServer], peers: Int)
        /// A connection or an attempt has ended; the client tries again.
        case offline(hub: Bytes, reason: Bytes)
        /// The hub introduces a peer. Only a handshake with that peer proves the key.
        case discovered(PeerKey)
        /// A peer has left the hub, which says nothing about links to it.
        case departed(PeerAddress)
        case signal(Signal, from: PeerKey)
        /// A signal was not delivered.
        case unreachable(PeerAddress)
        /// The client has entered or left the global fallback.
        case moved(network: Bytes, isFallback: Bool)
    }
}
