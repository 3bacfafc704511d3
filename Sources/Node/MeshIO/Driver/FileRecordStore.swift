public import MeshCore
@_exported public import MeshDriver

/// A store of a node's records that is backed by the local file system.
public protocol FileRecordStore<Stable>: RecordStore, ~Copyable where Failure == FileError {
    /// The state that a restart would recover; `nil` if nothing is stored.
    var stable: Stable? { get }
}

extension FileRecordStore where Self: ~Copyable {
    public var stable: Stable? { nil }
}

extension LogDriver: FileRecordStore {
    /// The state that results from applying all appended records.
    public var stable: Stable? { log.stable }
}

/// A record store that persists nothing, for nodes that do not outlive their process.
///
/// Such a node must not be restarted under its old id, because it has lost its votes.
public struct VolatileRecordStore<Stable: StableState>: FileRecordStore {
    private var last: Ticket?

    public init() {}

    /// Discards the record and remembers its ticket.
    public mutating func append(_ record: consuming Stable.Record, _ ticket: Ticket) { last = ticket }

    /// Reports all records as durable.
    public mutating func commit() throws(FileError) -> Ticket? {
        defer { last = nil }
        return last
    }
}
