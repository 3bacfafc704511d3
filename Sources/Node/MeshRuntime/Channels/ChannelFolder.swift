package import MeshCore

/// The folder of a channel that a node has joined, for tools that read a node's files without changing them.
package struct ChannelFolder {
    /// The folder in a node's log folder below which the closed channels are.
    package static let closedFolder: String = ChannelDirectory.closedFolder

    package let name: Bytes
    package var path: String
    /// Whether the node has recorded that the channel has data, so that an empty or missing log is a loss.
    package let expectsRecords: Bool
    /// Whether the node has found a loss, and has not fetched the lost records from its peers yet.
    package let isRecovering: Bool

    /// Returns the channels below a node's log folder, in the order of their names.
    package static func all(below root: String) throws(FileError) -> [ChannelFolder] {
        var folders: [ChannelFolder] = []
        for name in Set(try ChannelStorage.names(in: root) + recordedNames(in: root)).sorted() {
            let (parent, shortName) = ChannelDirectory.location(of: name, in: root)
            let statePath = ChannelDirectory.path(of: shortName, in: "\(parent)/channel-states") + ".state"
            var phase: ChannelMembership.Phase?
            if let content = try WholeFile.read(statePath) {
                do { phase = try ChannelMembership.decoded(content).phase } catch {
                    if error == .newer { throw .newer(statePath) }
                }
            }
            guard phase != .left else { continue }
            let path = ChannelDirectory.path(of: shortName, in: "\(parent)/channels")
            let hasFiles = (try? FileDirectory.reading(path).files())?.isEmpty == false
            folders.append(
                ChannelFolder(
                    name: name, path: path, expectsRecords: phase == .stored || (phase == nil && !hasFiles),
                    isRecovering: phase == .recovering))
        }
        return folders
    }

    /// The channels with data that the node has told its peers about, whose files may all be gone.
    private static func recordedNames(in root: String) -> [Bytes] {
        guard let owner = IncarnationHistory.nodes(in: root)?.owner,
            let records = try? MembershipFile(in: root).read().latest[owner]
        else { return [] }
        return records.values.filter { $0.state == .stored && !$0.isSealed }.map(\.channel)
    }

    /// Reads the replica of a stopped node.
    func load(on key: PublicKey, _ settings: Storage.Settings) throws -> (machine: Channel.Node, stable: Channel.Stable)
    {
        let stable: Channel.Stable = hasNoLog ? Channel.Stable() : try OfflineBackup.recover(path, settings)
        var machine = Channel.Node(
            hosting: ClosedChannelName(qualified: name), on: key.id, key: key, settings: Channel.Settings())
        machine.restore(stable)
        return (machine, stable)
    }

    /// Whether the folder exists and has no file of a log, or is missing.
    package var hasNoLog: Bool {
        (try? ChannelDirectory.entries(of: path))?.allSatisfy { Storage.File(name: Bytes($0)) == nil } ?? false
    }
}
