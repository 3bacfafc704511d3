/// An operation that took effect or may have, decoded for the search for a legal order.
struct Call: Sendable {
    enum Kind: UInt8, Sendable {
        /// Saw `first`.
        case read
        /// Saw a value other than `first`, and therefore did not write `second`.
        case mismatch
        case write, append, delete
        /// Replaced `first` by `second`.
        case cas
        case acquire, release, add, remove, enqueue, dequeue, transaction
        /// An operation of a user's model.
        case custom
    }

    /// The index of the operation in the history.
    var index: Int
    var process: Value
    var invoked: Int
    /// `Int.max` if the outcome is unknown.
    var completed: Int
    var key: Value
    var kind: Kind
    var first: Value = .null
    var second: Value = .null

    init(_ index: Int, _ record: History.Record, key: Value, _ kind: Kind, _ first: Value = .null) {
        (self.index, process, invoked, completed) = (index, record.process, record.invoked, record.completed)
        (self.key, self.kind, self.first) = (key, kind, first)
    }

    /// Whether the call may take effect at any time after its invocation, or never.
    var isPending: Bool { completed == .max }

    /// Whether a state can contradict the call.
    var hasResult: Bool { ![.write, .append, .delete, .add, .remove, .enqueue].contains(kind) }

    /// Whether the call changes no state in which it is legal.
    var isReadOnly: Bool { kind == .read || kind == .mismatch || kind == .dequeue && first == .null && !isPending }
}
