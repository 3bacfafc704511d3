import Glibc

extension Mesh {
    /// What a node stores.
    public struct ResourceUsage: Hashable, Sendable {
        /// The number of channels that the node has joined.
        public let channelCount: Int
        /// The number of entries in the logs of all channels.
        public let channelEntryCount: Int
        /// The size of the data that the channels keep.
        public let channelBytes: Int
        /// The disk space of ``Configuration/folder``, including preallocated log segments; 0 without a folder.
        public let diskBytes: Int
    }

    /// The node's resource usage; the figures for channels are up to a few seconds old.
    ///
    /// - Complexity: O(files in the node's folder).
    public var resourceUsage: ResourceUsage {
        let usage = channels.usage
        return ResourceUsage(
            channelCount: usage.channelCount, channelEntryCount: usage.entryCount, channelBytes: usage.byteCount,
            diskBytes: configuration.folder.map { Self.diskBytes(of: $0 + "/.") } ?? 0)
    }

    /// The allocated size of a file, or of all files below a folder; those that disappear meanwhile count as 0.
    private static func diskBytes(of path: String) -> Int {
        var status = stat()
        guard unsafe lstat(path, &status) == 0 else { return 0 }
        guard status.st_mode & S_IFMT == S_IFDIR else { return Int(status.st_blocks) * 512 }
        guard let stream = unsafe opendir(path) else { return 0 }
        defer { unsafe closedir(stream) }
        var total = 0
        while let entry = unsafe readdir(stream) {
            let name = unsafe withUnsafePointer(to: &entry.pointee.d_name) { pointer in
                unsafe pointer.withMemoryRebound(to: CChar.self, capacity: 256) { unsafe String(cString: $0) }
            }
            if name != "." && name != ".." { total += diskBytes(of: "\(path)/\(name)") }
        }
        return total
    }
}
