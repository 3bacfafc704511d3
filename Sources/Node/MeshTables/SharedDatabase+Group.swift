import MeshCore

/// The databases with which a file syncs.
package struct DatabaseGroup: Equatable, Sendable {
    package let name: String
    /// The name that the file had when it was last told its group, without folder and extension.
    package let fileName: String

    package init(name: String, fileName: String) { (self.name, self.fileName) = (name, fileName) }
}

extension SharedDatabase {
    /// The group that the file remembers; `nil` if it was never attached, or only by an earlier release.
    package var group: DatabaseGroup? {
        get throws(TablesError) {
            try withCurrentState { () throws(TablesError) in
                guard let name = try connection.setting("group").string else { return nil }
                return DatabaseGroup(name: name, fileName: try connection.setting("file name").string ?? "")
            }
        }
    }

    package func join(_ group: DatabaseGroup) throws(TablesError) {
        guard try self.group != group else { return }
        try withTransaction { () throws(TablesError) in
            try connection.set("group", to: SQLValue(group.name))
            try connection.set("file name", to: SQLValue(group.fileName))
        }
    }
}
