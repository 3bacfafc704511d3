import MeshCore

extension RestoredChannelsFile {
    /// The listed channels of a node that is about to start, without those that it has left or deleted.
    package struct Review {
        fileprivate var present: [Bytes] = []
        fileprivate var lost: [Bytes] = []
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
