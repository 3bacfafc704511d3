import MeshCore
import MeshTables

/// The letters of this database, each under a number, until all others have taken what is in them.
///
/// Small batches of one exchange share a letter, and numbers are used again.
struct Outbox {
    private struct Entry {
        var letter: Letter
        /// The batches in the letter.
        var names: [(author: NodeID, stamp: HybridLogicalClock.Stamp)]
    }

    private var entries: [Int: Entry] = [:]
    /// No lower number is free.
    private var firstFree = 0
    /// The letter that gets the next small batch.
    private var open: Int?
    /// Letters to be written, and numbers to be deleted.
    private(set) var changed: Set<Int> = []

    /// The letter under a number; `nil` if it is to be deleted.
    func letter(_ number: Int) -> Letter? { entries[number]?.letter }

    mutating func add(_ batch: Batch) {
        let parts = Letter.parts(of: batch.bytes, batch.author, batch.stamp.rawValue)
        if parts.count == 1, let open, var entry = entries[open],
            entry.letter.byteCount + batch.bytes.count <= Letter.byteLimit
        {
            entry.letter.parts += parts
            entry.names.append((batch.author, batch.stamp))
            entries[open] = entry
            changed.insert(open)
            return
        }
        for part in parts {
            while entries[firstFree] != nil { firstFree += 1 }
            let number = firstFree
            entries[number] = Entry(letter: Letter([part]), names: [(batch.author, batch.stamp)])
            changed.insert(number)
            if parts.count == 1 { open = number }
        }
    }

    /// Removes what all others have taken.
    mutating func remove(heldBy others: Progress) {
        for (number, entry) in entries where entry.names.allSatisfy({ others[$0.author] >= $0.stamp }) {
            entries[number] = nil
            firstFree = min(firstFree, number)
            changed.insert(number)
            if open == number { open = nil }
        }
    }

    /// Notes whether the node has a letter.
    ///
    /// One that is not known here is left from an earlier life; one that it lacks was deleted by another database.
    mutating func note(_ number: Int, isThere: Bool) {
        if isThere != (entries[number] != nil) { changed.insert(number) }
    }

    mutating func noteWritten() { (changed, open) = ([], nil) }
}
