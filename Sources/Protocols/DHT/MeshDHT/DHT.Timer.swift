import MeshCore

extension DHT {
    /// The timers of a node.
    ///
    /// None is set while it has nothing to do.
    package enum Timer: String, Traceable {
        /// Ages the requests in flight.
        case tick
        case refresh
        case republish
        /// Removes expired values, tombstones and reservations.
        case expiry
        /// Renews this node's watches, and ages the subscriptions of others.
        case renewal
        /// The value of a watched key expires.
        case watchExpiry = "watch-expiry"
    }
}
