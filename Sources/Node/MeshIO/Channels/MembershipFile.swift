import MeshCore

/// The file `channel-members`, which holds the ``MembershipRecords`` of a node.
package struct MembershipFile {
    let path: String

    package init(in folder: String) { path = "\(folder)/channel-members" }

    /// Returns no records if the file does not exist.
    package func read() throws(FileError) -> MembershipRecords {
        guard let content = try WholeFile.read(path) else { return MembershipRecords() }
        do { return try MembershipRecords.decoded(content) } catch { throw FileError(error, at: path) }
    }

    func write(_ records: MembershipRecords) throws(FileError) {
        try ChannelDirectory.replace(path, with: records.encoded)
    }
}
