import MeshCore

/// A foreign key between two shared tables that can be written.
struct TableLink {
    let key: ForeignKey
    let parent: Table
    let child: Table
    let parentLayout: TableLayout
    let childLayout: TableLayout
    /// The indices of the fields in each table.
    let parentFields: [Int]
    let childFields: [Int]

    var refersToKey: Bool { parentFields == parentLayout.key }

    /// The IDs of the child's columns.
    var childColumns: [Int] { childFields.map { childLayout.fields[$0].id } }

    /// Returns what a child refers to in its table; `nil` if it is not there, or refers to nothing.
    func shownReference(of row: Row) -> [SQLValue]? {
        let values = row.shownValues(childLayout)
        return childFields.contains { values[$0] == .null } ? nil : childFields.map { values[$0] }
    }

    /// Returns the identity of the row whose key a reference names.
    func parentID(of reference: [SQLValue]) -> EncodedKey {
        EncodedKey(zip(parentFields, reference).map { parentLayout.fields[$0].affinity.convertingInteger($1) })
    }

    func hasParent(_ reference: [SQLValue], in connection: Connection) throws(TablesError) -> Bool {
        try connection.hasRow(in: parentLayout.definition.name, key.parentColumns, reference)
    }

    /// Returns a change that runs the action for a deleted parent on one child.
    func deletion(of reference: [SQLValue], concerning row: Row) -> ParentChange {
        let old = parentLayout.row(with: reference, at: parentFields)
        return ParentChange(table: parentLayout.definition, old: old, isLocal: true, orphan: row.reference)
    }
}
