import MeshCore

/// Capturing rows again whose earlier changes were in a journal that is lost.
///
/// Peers may have any state through which such a row has passed, so its difference from the stored one is not enough.
extension ChangeCollector {
    /// Deletes the row that may have been sent under a key, and returns the touch with which to insert it again.
    ///
    /// - Returns: `nil` if it is enough to write the cells of the row again.
    @_optimize(none)
    func voidSentRows(_ touch: TouchedRows.Touch, _ shown: Row?, _ table: Table, _ layout: TableLayout)
        throws(TablesError) -> TouchedRows.Touch?
    {
        guard let sent = clock.inheritance?.lastSentVersion, touch.hasInheritedNote, !table.isAppendOnly
        else { return nil }
        // A set or a custom rule would combine a new value with the one that was sent.
        let combines: Bool = layout.fields.contains { $0.rule != .lastWriterWins && $0.rule != .counter }
        guard touch.hasChangedRows || combines && !touch.isInherited else { return nil }
        if let shown { try delete(shown) }
        let row: Row = try store.row(shown?.id ?? EncodedKey(touch.key), of: table)
        try editor.save(row, with: [Entry(kind: .deletion, version: sent)])
        var fresh: TouchedRows.Touch = touch
        (fresh.isInherited, fresh.isInsertionInherited, fresh.inheritedCounters) = (false, false, nil)
        return fresh
    }

    /// Whether an unchanged cell must be sent again, because peers may hold a value that only the lost journal knew.
    func mayHaveBeenSentOtherwise(_ field: TableLayout.Field, _ value: SQLValue) -> Bool {
        guard let inheritedCounters else { return false }
        guard field.rule == .counter else { return clock.inheritance?.lastSentVersion != nil }
        return inheritedCounters[field.id].map { $0 != value } ?? false
    }
}
