package import MeshCore

extension Overlay {
    /// A node's end of a link.
    package struct Neighbour: Sendable {
        package let id: NodeID
        package let position: Position
        /// Why the link was made.
        package let reason: Reason
        /// The smoothed round-trip time; `nil` before the first measurement.
        package internal(set) var latency: Interval?
        /// What the peer last said about itself.
        var state: State
        /// The round in which it said so.
        var lastHeard: Int64

        package var region: Bytes { state.region }

        /// Follows a lower sample at once and a higher one slowly, because queueing only ever adds delay.
        mutating func measure(_ sample: Interval) {
            latency = latency.map { min(sample, $0 + (sample - $0) / 4) } ?? sample
        }
    }

    /// A node's requests to one member, since they were last linked.
    struct Attempt: Sendable {
        var reason: Reason
        /// The round of the request that awaits its answer.
        var sentAt: Int64?
        var failures: Int = 0
        /// The first round in which to ask again.
        var retryAt: Int64 = 0
        /// The neighbour that the link is to replace.
        var replaced: NodeID?
    }
}

extension Overlay {
    /// The commands that send a direct message of ``Broadcast`` along the overlay's route, and flood only its retries.
    ///
    /// - Parameter isLinked: Whether the broadcast protocol has a link to the receiver.
    package static func commands(sending payload: Bytes, to receiver: NodeID, isLinked: Bool) -> [MeshNode.Command] {
        let send = MeshNode.Command.broadcast(.send(payload, to: receiver))
        return isLinked ? [send] : [.broadcast(.addLink(receiver)), send, .broadcast(.removeLink(receiver))]
    }
}
