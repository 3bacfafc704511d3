public import MeshCore

/// The reason why an operation of a ``Mesh`` failed; its description says how to fix the problem.
public enum MeshError: Error, Hashable, Sendable {
    /// The node is not running: it was not started, is paused, or has stopped. The operation had no effect.
    case notRunning
    /// The limit of ``Mesh/Configuration/maxOperations`` is reached. The operation had no effect; try again.
    case busy
    /// No node could accept the operation in time. It had no effect; try again.
    case unavailable(Raft.Rejection)
    /// The operation timed out or its session ended; a write may have taken effect, or may still do so.
    case outcomeUnknown
    /// The command, message or value exceeds the limit.
    case tooLarge
    /// The key or value exceeds the limits of the gossip state.
    case refused(Gossip.Rejection)
    /// The required protocol is disabled in ``Mesh/Configuration/node``.
    case switchedOff(String)
    /// The calling task was cancelled; a write may have taken effect, or may still do so.
    case cancelled
    /// The disk failed; the node has stopped.
    case storage(FileError)
    /// The transport could not start with the node's configuration.
    case transport(TransportError)
    /// The node has stopped because the others do not trust it: it was removed, has left, or its key was revoked.
    case shutOut
    /// The configuration or the requested membership change is invalid, or the node refuses a write, as it does while
    /// a disk is nearly full.
    case configuration(String)
}

extension MeshError {
    /// The error for a process that a peer refused because it runs in a copy of a node's folder.
    static func copied(by peer: NodeID) -> MeshError {
        .configuration(
            "\(peer) refused this node as a copy: another process runs, or has run, with the same key and a newer log; "
                + "join with a new folder instead. Writes that this copy has acknowledged are only in its folder")
    }

    /// Whether the operation certainly had no effect, so that it is safe to retry.
    public var isDefinite: Bool {
        switch self {
        case .outcomeUnknown, .cancelled, .storage: false
        case .notRunning, .busy, .unavailable, .tooLarge, .refused, .switchedOff, .transport, .shutOut, .configuration:
            true
        }
    }
}

extension MeshError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .notRunning: "the node is not running or is paused; nothing happened"
        case .busy: "too many operations in progress; nothing happened, try again"
        case .unavailable(let reason): "no node could accept it in time (\(reason)); nothing happened, try again"
        case .outcomeUnknown: "no answer in time; the operation may still take effect"
        case .tooLarge:
            "it is too large: by default keys have at most 1 KiB, values 8 MiB and messages 24 KiB; split it"
        case .refused(let reason): reason.description
        case .switchedOff(let name): "\(name) is switched off in the configuration of this node"
        case .cancelled: "the task was cancelled; the operation may still take effect"
        case .storage(let error): error.description
        case .transport(let error): error.description
        case .shutOut:
            "this node is no longer a member: it was removed, has left, or its key was revoked; "
                + "to return, join with a new folder and a token from a member"
        case .configuration(let text): text
        }
    }
}
