package import MeshCore

extension Room {
    /// The unit that peers send each other.
    package struct Frame: Hashable, Sendable {
        /// What a frame contains; a peer ignores kinds that it does not know.
        package enum Kind: UInt8, Tagged {
            /// The first frame on a link.
            case hello = 1
            /// A peer's signed list of its links.
            case announcement
            /// The latest announcements that the sender has.
            case summary
            /// A signed frame between two peers without a link.
            case routed
            /// An offer, an answer or a candidate for a new link.
            case signal
            /// A step of adding or removing media on this link.
            case negotiation
            /// A version byte and a `MeshNode.Message`.
            case message = 16
            /// The envelope of a channel message.
            case custom
            /// A ``Room/StoreRequest`` and its ``Room/StoreReply``.
            case storeRequest, storeReply
            /// Messages of the protocols that tabs run among themselves.
            case dht, vault, raft
            /// Bytes of the TLS link between two native nodes.
            case tunnel
            /// The keys of a cluster's members, which a native node sends to its guests; from a tab, its replica set.
            case members
            /// A message of a cluster's DHT or vault: the member's id in 8 bytes, the service's tag, and the message.
            case service

            /// Whether the frame is for the owner of a ``Room/Network``.
            var isPayload: Bool { rawValue >= Kind.message.rawValue }
        }

        /// The maximum size of a body.
        package static var byteLimit: Int { MeshCore.Frame.byteLimit + 1_024 }

        package var kind: Kind
        package var body: Bytes
        /// Whether other peers must not see the frame, so that it is dropped unless there is a link; it is not sent.
        package var needsLink: Bool = false

        package init(_ kind: Kind, _ body: Bytes) {
            self.kind = kind
            self.body = body
        }
    }
}
