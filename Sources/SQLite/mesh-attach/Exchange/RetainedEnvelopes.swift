import MeshCore
import MeshTables

/// This database's envelopes, each kept under a number until all peers have applied its batches.
///
/// Small batches that are sent together share an envelope, and numbers are reused.
struct RetainedEnvelopes {
    private var entries: [Int: Envelope] = [:]
    /// A lower bound for the first unused number.
    private var firstFree = 0
    /// The envelope to which the next small batch is added.
    private var open: Int?
    /// The numbers whose envelopes must be written or deleted.
    private(set) var changed: Set<Int> = []

    /// Returns the envelope with a number, or `nil` if it must be deleted.
    func envelope(_ number: Int) -> Envelope? { entries[number] }

    /// The batches in the envelopes.
    var batchIDs: [Envelope.BatchID] { entries.values.flatMap { $0.batchIDs } }

    mutating func add(_ batch: Batch) {
        let parts = Envelope.parts(of: batch.bytes, batch.author, batch.stamp.rawValue)
        if parts.count == 1, let open, var entry = entries[open],
            entry.byteCount + parts[0].bytes.count <= Envelope.byteLimit
        {
            entry.parts += parts
            entries[open] = entry
            changed.insert(open)
            return
        }
        for part in parts {
            while entries[firstFree] != nil { firstFree += 1 }
            let number = firstFree
            entries[number] = Envelope([part])
            changed.insert(number)
            if parts.count == 1 { open = number }
        }
    }

    /// Removes the envelopes whose batches all peers have applied.
    mutating func remove(heldBy others: SyncProgress) {
        for (number, entry) in entries where entry.batchIDs.allSatisfy({ others[$0.author].rawValue >= $0.stamp }) {
            entries[number] = nil
            firstFree = min(firstFree, number)
            changed.insert(number)
            if open == number { open = nil }
        }
    }

    /// Records whether the node has an envelope, and schedules a write if that differs from the outbox.
    ///
    /// An unknown envelope was left by an earlier incarnation; a missing one was deleted by another database.
    mutating func record(_ number: Int, exists: Bool) {
        if exists != (entries[number] != nil) { changed.insert(number) }
    }

    mutating func markWritten() { (changed, open) = ([], nil) }
}
