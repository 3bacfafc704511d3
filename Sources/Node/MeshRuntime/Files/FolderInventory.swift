package import MeshCore

/// The kinds of data in a node's log folder, read without a lock and without the help of the node.
///
/// Every command that saves, abandons or overwrites a folder takes its list from here, so that none overlooks a kind.
package struct FolderInventory {
    /// A service with a log of its own, which the first two releases ignore.
    package enum ServiceLog: String, CaseIterable, Sendable {
        case dht, vault

        var kind: DataKind {
            switch self {
            case .dht: .dht
            case .vault: .vault
            }
        }

        /// The name as a sentence has it.
        package var title: String {
            switch self {
            case .dht: "the DHT"
            case .vault: "the vault"
            }
        }

        /// What is lost when a node is excluded without handing its data over.
        ///
        /// - Parameter nodes: The excluded nodes, as a sentence names them.
        package func loss(without nodes: String) -> String {
            switch self {
            case .dht: "the DHT was not checked: values that are stored only on \(nodes) are lost"
            case .vault:
                "the vault was not checked: objects that only \(nodes) can decrypt or supply are lost, "
                    + "except for those in a backup whose owner's key you keep"
            }
        }

        /// Returns the services that have been used on a node.
        package static func all(in folder: String) -> [ServiceLog] {
            // What cannot be ruled out counts as present.
            allCases.filter { (try? ChannelDirectory.exists("\(folder)/\($0.rawValue)")) != false }
        }
    }

    /// Whether there is a log of the replicated store and the gossip state.
    package let hasLog: Bool
    /// The joined channels, in ascending order.
    package let openChannels: [Bytes]
    package let closedChannels: [ClosedChannelName]
    /// The closed channels beside which the node keeps withdrawn edits, or a file of those that cannot be read.
    package let channelsWithWithdrawnEdits: [ClosedChannelName]
    package let services: [ServiceLog]

    /// A missing folder is empty.
    package init(of folder: String) throws(FileError) {
        let names = try ChannelFolder.all(below: folder).map(\.name)
        let closed = names.compactMap { ClosedChannelName(qualified: $0) }
        hasLog = try ChannelDirectory.entries(of: folder).contains { Storage.File(name: Bytes($0)) != nil }
        openChannels = names.filter { ClosedChannelName(qualified: $0) == nil }
        closedChannels = closed
        channelsWithWithdrawnEdits = closed.filter { Self.mayKeepWithdrawnEdits(in: $0.qualified, below: folder) }
        services = ServiceLog.all(in: folder)
    }

    package var isEmpty: Bool { !hasLog && openChannels.isEmpty && closedChannels.isEmpty && services.isEmpty }

    /// Names the data that a node of a released commit neither reads nor passes on.
    package var unknownToReleases: [String] { services.map(\.title) + closedChannels.map(\.description) }

    private static func mayKeepWithdrawnEdits(in name: Bytes, below folder: String) -> Bool {
        let (root, shortName) = ChannelDirectory.location(of: name, in: folder)
        let path = ChannelDirectory.path(of: shortName, in: "\(root)/channel-states") + ".withdrawn"
        do {
            guard let content = try WholeFile.read(path) else { return false }
            return try !WithdrawnEdits.decoded(content).kept.isEmpty
        } catch {
            return true
        }
    }
}
