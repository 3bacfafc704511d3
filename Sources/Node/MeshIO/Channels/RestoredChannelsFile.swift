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

    package let path: String

    package init(path: String) { self.path = path }

    package var names: [Bytes] {
        get throws(FileError) {
            (try WholeFile.readText(path)?.lines ?? [])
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

    /// Stops listing a channel that the node has left or deleted; if that fails, the next start does it.
    package func remove(_ name: Bytes) {
        #if MUTANTS
        if RuntimeMutant.deletedChannelStaysListed.isEnabled { return }
        #endif
        guard ClosedChannelName(qualified: name) != nil else { return }
        Self.lock.withLock { _ in
            if let listed = try? names, listed.contains(name) { try? write(listed.filter { $0 != name }) }
        }
    }
}
