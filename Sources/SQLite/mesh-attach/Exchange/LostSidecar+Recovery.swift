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

    /// Replaces a missing sidecar by the copy that the node in a folder has.
    ///
    /// - Parameter waits: Whether to wait for the node, instead of throwing if it does not run.
    static func recover(of path: String, from folder: String, waits: Bool) throws {
        guard let lost = try LostSidecar(of: path) else { return }
        var hasReported: Bool = false
        let channel = SyncChannel(folder: folder, name: lost.group)
        while true {
            switch Result(catching: { try lost.findCopy(for: path, in: channel) }) {
            case .success(nil): return
            case .success(let found?): return try lost.restore(found.copy, isSamePlace: found.isSamePlace)
            case .failure(let error):
                let failure = NeedsNode(cause: (error as? SyncChannel.NodeUnavailable)?.reason ?? "\(error)")
                guard waits else { throw failure }
                if !exchange(&hasReported, with: true) { Console.print("\(path): \(failure); waiting for it") }
                usleep(500_000)
            }
        }
    }

    private func findCopy(for path: String, in channel: SyncChannel) throws -> (copy: SidecarCopy, isSamePlace: Bool)? {
        let origin: Bytes = PeerProgress.origin(
            node: try channel.node, path: URL(fileURLWithPath: path).standardizedFileURL.path)
        let values: [String: String] = try ChangeFeed.currentValues(of: channel)
        let status: PeerProgress? = values["\(author.rawValue)"].flatMap { Base64Codec.decode($0) }
        let copy: SidecarCopy? = values[SidecarCopy.key(of: author)].flatMap {
            Base64Codec.decode($0, version: SidecarCopy.version)
        }
        return copy.map { ($0, status?.origin == origin) }
    }
}

extension SidecarCopy {
    /// Differs from that of an envelope, so that no peer takes the value for one.
    static let version: UInt8 = 2

    static func key(of author: NodeID) -> String { "\(author.rawValue)/sidecar" }
}
