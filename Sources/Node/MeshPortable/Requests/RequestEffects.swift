package import MeshCore

/// The caller's name for a request or a subscription; 0 marks a request of the node itself, for which nobody waits.
package typealias RequestToken = UInt64

/// The result of a request that has succeeded.
package enum RequestAnswer: Equatable, Sendable {
    case done
    case flag(Bool)
    case result(KeyValueStore.Result)
    case index(Raft.LogIndex)
    case value(Bytes?)
    case message(Broadcast.MessageID)
    case peers([NodeID])
}

/// Why a request has failed; all cases but the first mean that it had no effect.
package enum RequestFailure: Error, Equatable, Sendable {
    /// An attempt may have taken effect, or may still do so.
    case outcomeUnknown
    /// Every attempt was rejected, the last one for this reason.
    case rejected(Raft.Rejection)
    /// The request is impossible or unsafe, as the text explains.
    case refused(String)
    /// The key or the value exceeds the limits of the gossip state.
    case invalidEntry(Gossip.Rejection)
    case tooLarge
    case busy
    /// The node does not run this protocol.
    case switchedOff(String)
    case paused
    case stopped
}

/// What a ``RequestTracker`` asks its driver to do, which drains both lists.
package struct RequestEffects: Sendable {
    /// News for the application.
    package enum Report: Sendable {
        /// The only report of a request.
        case completed(RequestToken, Result<RequestAnswer, RequestFailure>)
        /// A key of a subscription has a new value, whose chunks have all arrived.
        case changed(RequestToken, key: Bytes, value: Bytes?, version: Gossip.Version)
        /// A large gossip value has begun or ceased to lack chunks of which no more arrive.
        case stalled(key: Bytes, Bool)
        /// The lack of voters at the latest count, if any.
        case voters(VoterCount.Shortage?)
        /// Reconciliation has shown that a peer has the same gossip state.
        case synced(NodeID)
        case revoke(PublicKey)
        /// Revoke whichever key has this id.
        case shutOut(NodeID)
        /// Begin the graceful shutdown.
        case stop(hasLeftGroup: Bool)
    }

    /// The inputs for the node, in order.
    package var commands: [MeshNode.Command] = []
    package var reports: Ring<Report> = Ring()

    mutating func complete(_ token: RequestToken?, _ result: Result<RequestAnswer, RequestFailure>) {
        if let token, token != 0 { reports.append(.completed(token, result)) }
    }
}
