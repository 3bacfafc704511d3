public import MeshCore

/// A record store for storage that reports durability later, such as IndexedDB.
///
/// It only collects records. The event loop takes them with ``NodeDriver/beginCommit(at:)``, writes them, and reports
/// success with ``NodeDriver/finishCommit(recordCount:at:)``. The machine takes further inputs in between.
public struct RecordBuffer<Stable: StableState>: RecordStore {
    /// Records that must be written after those of all earlier commits.
    public struct Commit {
        /// The records, oldest first.
        public let records: [Stable.Record]
        /// The number of records since the driver was created, including these.
        public let recordCount: UInt64

        @inlinable
        init(records: [Stable.Record], recordCount: UInt64) {
            self.records = records
            self.recordCount = recordCount
        }
    }

    /// The records that belong to no commit yet.
    @usableFromInline var records: [Stable.Record] = []
    /// The tickets of all records that are not durable, oldest first.
    @usableFromInline var tickets: Ring<Ticket> = Ring()

    /// Creates an empty buffer.
    @inlinable
    public init() {}

    @inlinable
    public mutating func append(_ record: consuming Stable.Record, _ ticket: Ticket) {
        records.append(record)
        tickets.append(ticket)
    }

    /// Makes nothing durable, so ``NodeDriver/settle(at:)`` only fires timers.
    @inlinable
    public mutating func commit() throws(Never) -> Ticket? { nil }
}

extension NodeDriver where Log == RecordBuffer<Machine.Stable> {
    /// Fires expired timers, and returns the records that were appended since the last call; `nil` if there are none.
    ///
    /// Several commits may be in progress. If one cannot be written, the node must stop; it may be restarted.
    @inlinable
    public mutating func beginCommit(at now: ClockReading) -> RecordBuffer<Machine.Stable>.Commit? {
        fireTimers(at: now)
        guard !store.records.isEmpty else { return nil }
        observer?.willCommit()
        defer { store.records = [] }
        return RecordBuffer<Machine.Stable>.Commit(records: store.records, recordCount: appended)
    }

    /// Reports that the first `recordCount` records are durable, and releases the effects that waited for only those.
    ///
    /// A count that was already reported has no effect. Traps if it includes records that belong to no commit.
    @inlinable
    public mutating func finishCommit(recordCount: UInt64, at now: ClockReading) {
        invariant(recordCount <= appended - UInt64(store.records.count), "only records of a commit become durable")
        fireTimers(at: now)
        var last: Ticket?
        for _ in durable..<max(durable, recordCount) { last = store.tickets.popFirst() }
        if let last { release(upTo: recordCount, last, at: now) }
    }
}
