package import MeshCore
import MeshHTTP
import Synchronization

/// Lists the closed channels that a restore has given to only one node, in a file outside that node's log.
///
/// No peer knows of those channels until the node has run beside it, so nothing else would reveal their loss.
package struct RestoredChannelsFile: Sendable {
    /// Keeps concurrent deletions from undoing each other.
    private static let lock: Mutex<Void> = Mutex(())
    private static let header: String =
        "# The closed channels from \"mesh restore\". Keep this file; it lets the node report their loss.\n"

    /// The listed channels of a node that is about to start, without those that it has left or deleted.
    package struct Review {
        fileprivate var present: [Bytes] = []
        fileprivate var lost: [Bytes] = []
    }

    package let path: String

    package init(path: String) { self.path = path }

    private var names: [Bytes] {
        get throws(FileError) {
            (try WholeFile.read(path) ?? []).split(separator: UInt8(ascii: "\n"))
                .map { Bytes(PercentEncoding.decoded($0)) }.filter { ClosedChannelName(qualified: $0) != nil }
        }
    }

    /// Lists the closed ones among some channels; if there are none, there is no file.
    package func write(_ names: [Bytes]) throws(FileError) {
        let closed = names.filter { ClosedChannelName(qualified: $0) != nil }.sorted()
        guard !closed.isEmpty else { return try ChannelDirectory.remove(path) }
        let lines = closed.map { PercentEncoding.encoded($0.slice) + "\n" }
        try WholeFile.replace(path, with: Array((Self.header + lines.joined()).utf8))
    }

    /// Compares the list with a log folder, before the node recreates any channel in it; `nil` if nothing has changed.
    package func review(_ folder: String) throws(FileError) -> Review? {
        let listed: [Bytes] = try names
        guard !listed.isEmpty else { return nil }
        // The node itself reports channels that cannot be listed.
        guard let known = try? ChannelStorage.names(in: folder), let inventory = try? FolderInventory(of: folder) else {
            return nil
        }
        let joined = Set(inventory.closedChannels.map(\.qualified)).intersection(known)
        let lost = Set(listed).subtracting(known).sorted()
        let review = Review(present: listed.filter { joined.contains($0) }, lost: lost)
        return review.present.count == listed.count ? nil : review
    }

    /// Stops listing a channel that the node has left or deleted; if that fails, the next start does it.
    func remove(_ name: Bytes) {
        #if MUTANTS
        if RuntimeMutant.deletedChannelStaysListed.isEnabled { return }
        #endif
        guard ClosedChannelName(qualified: name) != nil else { return }
        Self.lock.withLock { _ in
            if let listed = try? names, listed.contains(name) { try? write(listed.filter { $0 != name }) }
        }
    }

    /// Makes a running node warn of the lost channels, and then stops listing them.
    package func report(_ review: Review, on mesh: Mesh) async {
        if !review.lost.isEmpty {
            let names = review.lost.prefix(10).compactMap { ClosedChannelName(qualified: $0)?.description }
            let rest = review.lost.count > 10 ? " and \(review.lost.count - 10) more" : ""
            mesh.problems.raiseUntilAcknowledged(
                .editsLost, subject: "restored channels",
                "this node's log lacks what \"mesh restore\" had given to no other node: "
                    + "\(names.joined(separator: ", "))\(rest); unless you have deleted that, keep the backup, "
                    + "and restore it to a separate folder to read it")
            await mesh.shareWarnings()
        }
        // The next start repeats the warning if this fails.
        try? write(review.present)
    }
}
