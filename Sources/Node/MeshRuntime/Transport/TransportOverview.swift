import MeshCore

/// A transport's description of its connections and its modes, for ``Mesh/Status``.
public struct TransportOverview: Sendable {
    struct Connection: Sendable {
        let state: Mesh.Peer.Connection
        let contact: Contact
        let latency: Interval?
        /// The wall-clock time at which anything last arrived on the current link.
        let lastSeen: Instant?
        let failedAttempts: Int
        let lastFailure: String?
        /// `nil` without a link.
        let supportsClosedChannels: Bool?
        var usesWebRTC: Bool = false
    }

    /// The connections to all trusted peers.
    var connections: [NodeID: Connection] = [:]
    var linkLimit: Int?
    var allowsIntroductions: Bool = false
    /// Where the transport searches for nodes.
    var discovery: [String] = []
    var overlay: Mesh.OverlayStatus?
    /// The running overlay, which only the node's thread may use.
    var overlayHost: OverlayHost?
}
