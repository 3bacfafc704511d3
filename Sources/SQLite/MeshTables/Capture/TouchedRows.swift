import MeshCore

/// The rows of one table that may have changed, and what their notes say about them.
final class TouchedRows {
    struct Touch {
        fileprivate(set) var key: [SQLValue]
        /// Identifies the insertion that gave a row this key; `nil` if none was noted.
        var insertion: UInt64?
        /// Whether that insertion was noted before this file was copied or restored.
        var isInsertionInherited: Bool = false
        /// Whether the row was updated or saved again after that insertion.
        var isEditedSinceInsertion: Bool = false
        /// Whether a row with counters was certainly deleted, as opposed to being in the way of an insertion.
        var hasEndedCounters: Bool = false
        /// Whether the last note says that the row has left its key, so that a row with that key is a later one.
        var isVacated: Bool = false
        /// The time of the last note.
        var time: Instant?
        /// Whether a trigger has noted the row, as opposed to a comparison.
        var isNoted: Bool = false
        /// Whether it was noted more than once, so that one statement of a migration does not explain its changes.
        var isNotedAgain: Bool = false
        /// The key that the row had before updates changed it.
        var formerKey: [SQLValue]?
        /// Whether all notes are from before this file was copied or restored.
        var isInherited: Bool = true
        var hasInheritedNote: Bool = false
        /// Whether a row has left the key, or come from another.
        var hasChangedRows: Bool = false
        /// If only the first notes are inherited: the values that counters had at the time of the copy, by column ID.
        ///
        /// A counter that was not updated since has no value here.
        var inheritedCounters: [Int: SQLValue]?
        /// The values to which restoring a conflict has set counters, by column ID.
        var restoredCounters: [Int: Int64] = [:]

    }

    private(set) var touches: [Touch] = []
    /// Whether the table is shared for the first time and has no stored rows, so that its keys need no list.
    var includesAll: Bool = false
    private var indices: [EncodedKey: Int] = [:]
    private var lastUpdatedKey: [SQLValue] = []

    subscript(key: [SQLValue]) -> Touch? { indices[EncodedKey(key)].map { touches[$0] } }

    /// Returns the index of a row, which is added if needed.
    ///
    /// Rows with NULL in their primary key are skipped, because other replicas could not identify them.
    private func index(of key: [SQLValue]) -> Int? {
        guard !key.contains(.null) else { return nil }
        let id = EncodedKey(key)
        if let index = indices[id] { return index }
        indices[id] = touches.count
        touches.append(Touch(key: key))
        return touches.count - 1
    }

    /// Adds a row that differs from what was last shared, whether or not it was noted.
    func add(_ key: [SQLValue]) {
        let count = touches.count
        if index(of: key) == count { touches[count].isInherited = false }
    }

    /// Records the value of a counter before an update that was made after the file was copied or restored.
    func addCounter(_ column: Int, _ value: SQLValue, of key: [SQLValue]) {
        guard let index = indices[EncodedKey(key)], touches[index].inheritedCounters?[column] == nil else { return }
        touches[index].inheritedCounters?[column] = .some(value)
    }

    /// Records the value to which restoring a conflict has set a counter of a noted row.
    func restoreCounter(_ column: Int, to value: Int64, of key: [SQLValue]) {
        if let index = indices[EncodedKey(key)] { touches[index].restoredCounters[column] = value }
    }

    /// Records that a noted row with counters was deleted.
    func endCounters(of key: [SQLValue]) {
        guard let index = indices[EncodedKey(key)] else { return }
        (touches[index].hasEndedCounters, touches[index].restoredCounters) = (true, [:])
    }

    /// Adds a note.
    ///
    /// - Parameter tag: A number that identifies the note, also in a copy of the file; above 12 bits it is its time.
    func add(_ event: CaptureTriggers.Event, _ key: [SQLValue], tag: UInt64, isInherited: Bool) {
        if event == .update { lastUpdatedKey = key }
        guard let index = index(of: key) else { return }
        let earlier = touches[index]
        (touches[index].isNoted, touches[index].isNotedAgain) = (true, earlier.isNoted)
        if tag > 0 { touches[index].time = Instant(nanoseconds: Int64(truncatingIfNeeded: tag >> 12) &* 1_000_000) }
        touches[index].isVacated = event == .deletion
        touches[index].isEditedSinceInsertion = earlier.insertion != nil && !earlier.isVacated
        if isInherited { touches[index].hasInheritedNote = true } else { touches[index].isInherited = false }
        if event == .deletion || event == .keyChange { touches[index].hasChangedRows = true }
        if isInherited || event == .insertion || event == .keyChange {
            touches[index].inheritedCounters = isInherited ? [:] : nil
        }
        switch event {
        case .insertion:
            // Saving a row of a restored file again updates the one that the original may have sent.
            if !isInherited, earlier.isInsertionInherited, !(earlier.isVacated && earlier.isInherited) {
                return
            }
            (touches[index].insertion, touches[index].formerKey) = (tag, nil)
            touches[index].isInsertionInherited = isInherited
        case .keyChange:
            let formerKey = self[lastUpdatedKey].flatMap { $0.formerKey ?? ($0.insertion == nil ? $0.key : nil) }
            (touches[index].insertion, touches[index].formerKey) = (tag, formerKey)
            if !isInherited { touches[index].isInsertionInherited = false }
            if let old = indices[EncodedKey(lastUpdatedKey)] {
                (touches[old].isVacated, touches[old].hasChangedRows) = (old != index, true)
            }
        case .deletion, .update, .automaticID, .counter, .newKey, .restoration, .firstShare: break
        }
    }
}
