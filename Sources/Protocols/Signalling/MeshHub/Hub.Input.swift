package import MeshCore
package import MeshCryptography
package import MeshSignalling

extension Hub {
    /// The number of a WebSocket, from ``Hub/makeSocket()``.
    package typealias Socket = UInt64

    /// What the driver reports.
    ///
    /// Events of a socket that the hub has closed are ignored.
    package enum Input: Sendable {
        /// A WebSocket was accepted, with this request target.
        ///
        /// The source is the network address to which the per-source limit applies; `nil` exempts the socket.
        case accepted(Socket, target: Bytes, source: Bytes?)
        /// A text frame arrived.
        case received(Bytes, Socket)
        /// A WebSocket ping or pong arrived.
        case heartbeat(Socket)
        /// The socket closed, or could not be opened.
        case closed(Socket, reason: Bytes)
        /// The answer to ``Hub/Output/verify(_:)``.
        case verified(Cryptography.Answer)
        /// Replaces the STUN and TURN servers for Mesh clients.
        case iceServers([IceServer])
        /// One second has elapsed. All timeouts count ticks, so that a jump of the clock closes no socket.
        case tick
        /// Closes every socket, and refuses new ones.
        case shutDown
    }

    /// What the driver must do.
    package enum Output: Sendable {
        /// Opens a WebSocket to another hub.
        case dial(url: Bytes, Socket)
        /// Sends one text frame.
        case write(Bytes, Socket)
        /// Sends a WebSocket ping.
        case ping(Socket)
        case close(Socket, code: UInt16, reason: Bytes)
        case verify(Cryptography.Request)
        case event(Event)
    }

    /// What an operator may want to know.
    package enum Event: Sendable {
        case peerConnected(PeerAddress, totalConnections: Int)
        case peerAnnounced(PeerAddress, network: Bytes)
        case peerGoodbye(PeerAddress)
        case peerDisconnected(PeerAddress, reason: Bytes, totalConnections: Int)
        case hubConnected(PeerAddress)
        case hubDisconnected(PeerAddress, reason: Bytes)
        /// A hub of ``Hub/Settings/federation`` cannot be joined; repeated only when the reason changes.
        case hubUnreachable(url: Bytes, reason: Bytes)
        /// A socket or a message was refused.
        case refused(PeerAddress?, reason: Bytes)
    }

    /// Totals since the hub started.
    package struct Statistics: Sendable {
        package internal(set) var connections: UInt64 = 0
        package internal(set) var messagesReceived: UInt64 = 0
        package internal(set) var messagesSent: UInt64 = 0
        package internal(set) var bytesReceived: UInt64 = 0
        package internal(set) var bytesSent: UInt64 = 0
        /// The `peer-discovered` messages.
        package internal(set) var introductions: UInt64 = 0
        /// The offers, answers and candidates that were handed to their target.
        package internal(set) var signals: UInt64 = 0
        package internal(set) var undeliverable: UInt64 = 0
        package internal(set) var refusals: UInt64 = 0
    }
}
