import FoundationEssentials
import Glibc
import MeshCore
import MeshRuntime
import MeshTables

extension LostSidecar {
    private struct NeedsNode: Error, CustomStringConvertible {
        let cause: String
        var description: String {
            "its file \"-mesh\" is missing, so only the node knows which changes were sent, but: \(cause)"
        }
    }

    /// Replaces a missing sidecar by what the node in a folder has received from the database.
    ///
    /// - Parameter waits: Whether to wait for the node, instead of throwing if it does not run.
    static func recover(of path: String, from folder: String, waits: Bool) throws {
        guard let lost = try LostSidecar(of: path) else { return }
        var hasReported: Bool = false
        let channel = SyncChannel(folder: folder, name: lost.group)
        while true {
            switch Result(catching: { try lost.lastBatch(of: path, in: channel) }) {
            case .success(let stamp): return try lost.replace(lastBatch: stamp, at: Int64(stamp.milliseconds))
            case .failure(let error):
                let failure = NeedsNode(cause: (error as? SyncChannel.NodeUnavailable)?.reason ?? "\(error)")
                guard waits else { throw failure }
                if !exchange(&hasReported, with: true) { Console.print("\(path): \(failure); waiting for it") }
                usleep(500_000)
            }
        }
    }

    /// Returns zero if the author has written from another place, where the original of this file may still be.
    private func lastBatch(of path: String, in channel: SyncChannel) throws -> HybridLogicalClock.Stamp {
        let origin: Bytes = PeerProgress.origin(
            node: try channel.node, path: URL(fileURLWithPath: path).standardizedFileURL.path)
        var (last, isOwn): (HybridLogicalClock.Stamp, Bool) = (.zero, false)
        for (key, value) in try ChangeFeed.currentValues(of: channel) {
            let parts: [Substring] = key.split(separator: "/")
            if parts.count == 1, let status: PeerProgress = Base64Codec.decode(value) {
                last = max(last, status.progress[author])
                if UInt64(key) == author.rawValue { isOwn = status.origin == origin }
            } else if parts.count == 2, let envelope: Envelope = Base64Codec.decode(value) {
                for batch in envelope.completedBatchIDs where batch.author == author {
                    last = max(last, HybridLogicalClock.Stamp(batch.stamp))
                }
            }
        }
        return isOwn ? last : .zero
    }
}
