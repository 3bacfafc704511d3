public import MeshCore

/// Durable storage for the records of a driver's state machine.
public protocol RecordStore<Stable>: ~Copyable {
    /// The state that results from applying the records in order.
    associatedtype Stable: StableState

    /// The storage error.
    associatedtype Failure: Error

    /// Appends a record; ``commit()`` makes it durable.
    mutating func append(_ record: consuming Stable.Record, _ ticket: Ticket)

    /// Makes all appended records durable in one group commit.
    ///
    /// - Returns: The last durable ticket; `nil` if no record was waiting.
    /// - Throws: The first error, after which the node must stop.
    mutating func commit() throws(Failure) -> Ticket?

    /// Records a clean shutdown, with all records durable.
    mutating func close() throws(Failure)
}

extension RecordStore where Self: ~Copyable {
    /// Does nothing.
    @inlinable
    public mutating func close() throws(Failure) {}
}
