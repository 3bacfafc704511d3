import MeshCore
import MeshCryptography
import MeshSignalling

extension Room {
    /// A WebRTC connection, from its offer until it is closed.
    struct Connection: Sendable {
        enum Phase: Sendable {
            /// This side has offered, and waits for the answer.
            case offering
            /// ICE and DTLS are in progress.
            case connecting
            /// The data channels are open, and the peer's hello is due.
            case greeting
            case verifying
            case linked
        }

        /// Which side may make a later offer.
        enum Turn: Sendable { case nobody, requested, own, peer }

        let key: PeerKey
        let attempt: UInt64
        let isOfferer: Bool
        /// Whether peers carry the signals, instead of the hub or the application.
        var viaPeers: Bool
        var phase: Phase
        /// The signals of this side, its description first; they are held until there is one.
        var signals: [Signal] = []
        var localHash: Bytes = Bytes()
        var remoteHash: Bytes = Bytes()
        /// The messages that arrived before they could be processed, and their cost.
        var held: [Bytes] = []
        var heldCost: UInt64 = 0
        var stream: FrameStream = FrameStream()
        /// The ticks since the attempt began or, on a link, since the last message.
        var idleTicks: Int64 = 0
        /// The ticks since this side last sent a message on a link.
        var quietTicks: Int64 = 0
        var isRelayed: Bool = false
        var roundTrip: Interval?
        /// How the peer's clock differed at its last ping.
        var skew: (direction: ClockSkew, tick: Int64)?
        var needsPing: Bool = false
        var turn: Turn = .nobody
        var needsOffer: Bool = false
        var peerNeedsOffer: Bool = false

        var peer: NodeID { Room.id(of: key) }
    }
}
