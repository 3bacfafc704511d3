import MeshCore

/// The databases with which a file syncs.
package struct DatabaseGroup: Equatable, Sendable {
    package let name: String
    /// The path that the file had when it was last told its group; up to format 4 without folder and extension.
    package let fileName: String
    /// Whether the operator has chosen the name; an earlier release may have taken that of the file.
    package let isChosen: Bool

    package init(name: String, fileName: String, isChosen: Bool = true) {
        (self.name, self.fileName, self.isChosen) = (name, fileName, isChosen || name != fileName)
    }
}

/// The group of the file, and the tables that it shares.
extension SharedDatabase {
    /// The group that the file remembers; `nil` if it was never attached, or only by an earlier release.
    package var group: DatabaseGroup? {
        get throws(TablesError) {
            try transactions.withCurrentState { () throws(TablesError) in
                guard let name = try connection.setting("group").string else { return nil }
                return DatabaseGroup(
                    name: name, fileName: try connection.setting("file name").string ?? "",
                    isChosen: try connection.setting("group is chosen") == 1)
            }
        }
    }

    package func join(_ group: DatabaseGroup) throws(TablesError) {
        guard try self.group != group else { return }
        try transactions.withTransaction(whilePaused: true) { () throws(TablesError) in
            try connection.set("group", to: SQLValue(group.name))
            try connection.set("group is chosen", to: group.isChosen ? 1 : 0)
            try connection.set("file name", to: SQLValue(group.fileName))
        }
    }

    /// The names of the tables that are shared and exist.
    public var sharedTables: [String] {
        get throws(TablesError) {
            try transactions.withCurrentState {
                catalog.tables.filter { $0.isShared && $0.isPresent }.map { $0.name }
            }
        }
    }

    /// Whether no table has a name any more, because the shared table that had it was renamed or dropped.
    package func wasShared(_ name: String) throws(TablesError) -> Bool {
        try transactions.withCurrentState { () throws(TablesError) in
            guard try TableDefinition(name, connection) == nil else { return false }
            return catalog.tables.contains {
                ($0.isShared || $0.description.presence == .retired) && $0.description.names.overlaps(Names(name))
            }
        }
    }

    /// Stops sharing a table, and keeps its rows.
    ///
    /// The database goes on storing what others write to the table. If it is shared again, it catches up, and
    /// ``pauseReason`` asks about the updates and deletions in the meantime. For a table that only others share, this
    /// ends the report that changes wait for it.
    public func unshare(_ table: String) throws(TablesError) { try TableSharing(for: self).unshare(table) }

    /// Why no change is sent or applied, and what the operator can do; `nil` unless syncing is paused.
    ///
    /// It pauses for a schema that cannot be merged safely, and for a migration whose meaning is in question. The
    /// application can go on writing, and its changes are sent afterwards.
    public var pauseReason: String? { get throws(TablesError) { try transactions.withCurrentState { catalog.pause } } }

    /// Answers the question of a ``pauseReason``, and confirms the new names of tables.
    public func resume(keeping rows: KeptRows) throws(TablesError) { try TableSharing(for: self).resume(keeping: rows) }

    /// Applies the batches that wait for the same schema, as for an author that will never migrate.
    public func releaseHeldChanges() throws(TablesError) {
        try transactions.withTransaction(agreement.release)
        try transactions.withTransaction {}
    }
}
