import MeshCore

/// The kinds of events that have happened in a run, which show whether a checker had anything to check.
@usableFromInline
struct RunActivity: OptionSet, Sendable {
    @usableFromInline let rawValue: UInt16

    @inlinable
    init(rawValue: UInt16) { self.rawValue = rawValue }

    static var step: RunActivity { RunActivity(rawValue: 1) }
    static var send: RunActivity { RunActivity(rawValue: 2) }
    @inlinable static var output: RunActivity { RunActivity(rawValue: 4) }
    @inlinable static var persist: RunActivity { RunActivity(rawValue: 8) }
    /// A change of a node's status other than a start.
    static var hostChange: RunActivity { RunActivity(rawValue: 16) }
    @inlinable static var loss: RunActivity { RunActivity(rawValue: 32) }

    /// A node refused a client's request.
    static var refusal: RunActivity { RunActivity(rawValue: 64) }
    /// A node answered a read.
    static var read: RunActivity { RunActivity(rawValue: 128) }
    /// A node answered a write.
    static var write: RunActivity { RunActivity(rawValue: 256) }
    /// An operation of `workload own` became a command.
    static var operation: RunActivity { RunActivity(rawValue: 512) }
    /// The subject had no command for an operation of `workload own`.
    static var droppedOperation: RunActivity { RunActivity(rawValue: 1_024) }

    /// Records a node's response to a client.
    mutating func note(_ result: KeyValueStore.Result?) {
        switch result {
        case nil, .refused: insert(.refusal)
        case .value: insert(.read)
        case .done, .mismatch: insert(.write)
        case .session: break
        }
    }
}
