extension Channel {
    /// The identity of the operation that is being applied to a CRDT.
    struct OperationContext: Sendable {
        /// The index of the batch in the graph; equal to the number of vertices for a batch under construction.
        var index: Int
        var dot: Dot
        var version: TotalOrderKey
        var date: Stamp = .zero
    }
}
