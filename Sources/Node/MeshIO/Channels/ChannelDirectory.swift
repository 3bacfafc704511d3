import Glibc
package import MeshCore
import MeshHTTP

/// Maps channel names to directories by percent-encoding the names, and creates and removes such directories.
package enum ChannelDirectory {
    /// The folder in a node's log folder that has a folder for each creator of closed channels.
    package static let closedFolder: String = "channels-closed"

    /// Returns the folder that contains a channel's `channels` and `channel-states`, and the channel's name in those.
    ///
    /// A qualified name can be too long for a file, and builds without closed channels must not find the files.
    package static func location(of name: Bytes, in root: String) -> (root: String, name: Bytes) {
        guard let closed = ClosedChannelName(qualified: name) else { return (root, name) }
        return ("\(root)/\(closedFolder)/\(Bytes(closed.creator.bytes).hexadecimalDigits)", closed.shortName)
    }

    /// Returns the folder of each creator of closed channels.
    static func closedRoots(in root: String) throws(FileError) -> [(path: String, creator: PublicKey)] {
        try entries(of: "\(root)/\(closedFolder)").compactMap { entry in
            ClosedChannelName(qualified: Bytes(entry + "/-")).map { ("\(root)/\(closedFolder)/\(entry)", $0.creator) }
        }
    }

    /// Returns the directory of a channel.
    package static func path(of name: Bytes, in folder: String) -> String { "\(folder)/\(fileName(of: name))" }

    private static func fileName(of name: Bytes) -> String {
        let encoded = PercentEncoding.encoded(name.slice)
        // Escape a leading dot, so that no name is `.`, `..` or hidden.
        return encoded.hasPrefix(".") ? "%2e" + encoded.dropFirst() : encoded
    }

    /// Returns the names of all channels in a directory, in ascending order; none if it is unreadable.
    static func names(in folder: String) -> [Bytes] { (try? names(in: folder, suffix: "")) ?? [] }

    /// Returns the channel names of a directory's entries that end with a suffix, in ascending order.
    static func names(in folder: String, suffix: String) throws(FileError) -> [Bytes] {
        try entries(of: folder).compactMap { entry in
            let name = Bytes(PercentEncoding.decoded(Array(entry.utf8).dropLast(suffix.utf8.count)))
            return Channel.Address(name: name) != nil && fileName(of: name) + suffix == entry ? name : nil
        }.sorted()
    }

    /// Returns the names in a directory; none if it does not exist.
    package static func entries(of folder: String) throws(FileError) -> [String] {
        let directory: FileDirectory
        do { directory = try FileDirectory.reading(folder) } catch {
            guard case .missing = error else { throw error }
            return []
        }
        do { return try directory.names() } catch { throw .storage(folder: folder, error) }
    }

    /// Creates the parent directory of the channel directories, and for closed channels the two above it.
    package static func make(_ folder: String) throws(FileError) {
        if folder.split(separator: "/").dropLast().suffix(2).contains(closedFolder[...]), try !exists(folder),
            let slash = folder.lastIndex(of: "/")
        {
            try make(String(folder[..<slash]))
        }
        guard unsafe mkdir(folder, 0o700) != 0 else { return try FileDirectory.syncName(of: folder) }
        if errno != EEXIST { throw FileError(errno, at: folder) }
    }

    package static func exists(_ path: String) throws(FileError) -> Bool {
        if unsafe access(path, F_OK) == 0 { return true }
        guard errno == ENOENT else { throw FileError(errno, at: path) }
        return false
    }

    /// Replaces a file durably, and leaves no part of the new one on a full disk.
    package static func replace(_ path: String, with content: [UInt8]) throws(FileError) {
        do { try WholeFile.replace(path, with: content) } catch {
            try? remove(path + ".new")
            throw error
        }
    }

    /// Renames a directory durably.
    static func move(_ path: String, to target: String) throws(FileError) {
        guard unsafe rename(path, target) == 0 else { throw FileError(errno, at: path) }
        try FileDirectory.syncName(of: target)
        try FileDirectory.syncName(of: path)
    }

    /// Removes a file, or a directory with its contents, without following symbolic links.
    package static func remove(_ path: String) throws(FileError) {
        if unsafe unlink(path) == 0 || errno == ENOENT { return }
        guard errno == EISDIR else { throw FileError(errno, at: path) }
        for entry in try entries(of: path) { try remove("\(path)/\(entry)") }
        guard unsafe rmdir(path) == 0 else { throw FileError(errno, at: path) }
    }
}
