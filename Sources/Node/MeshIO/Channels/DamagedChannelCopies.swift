import Glibc
import MeshCore

/// The damaged logs of one channel that were set aside, in folders named `PREFIX.N`.
struct DamagedChannelCopies {
    /// The name of a file that exempts its folder from erasure.
    private static let keepMarker: String = "keep"

    private let folder: String
    private let prefix: String
    /// The copies that may still have files.
    private var paths: [String] = []

    /// - Parameter prefix: The path of the copies without their numbers, directly within the folder.
    init(in folder: String, prefix: String) {
        self.folder = folder
        self.prefix = prefix
    }

    /// Whether no copy awaits erasure.
    var isEmpty: Bool { paths.isEmpty }

    /// Finds the copies that earlier processes have left.
    mutating func load() throws(FileError) {
        paths = try ChannelDirectory.entries(of: folder).map { "\(folder)/\($0)" }.filter { path in
            path.hasPrefix(prefix + ".") && UInt(path.dropFirst(prefix.count + 1)) != nil
        }
    }

    /// Moves a log aside, and returns its new path.
    mutating func add(_ log: String) throws(FileError) -> String {
        try ChannelDirectory.make(folder)
        var number = 1
        while try ChannelDirectory.exists("\(prefix).\(number)") { number += 1 }
        let path = "\(prefix).\(number)"
        try ChannelDirectory.move(log, to: path)
        paths.append(path)
        return path
    }

    /// Exempts the copies from erasure, because they have edits that exist nowhere else.
    mutating func keep() throws(FileError) {
        for path in paths where !(try ChannelDirectory.entries(of: path).isEmpty) {
            try WholeFile.replace("\(path)/\(Self.keepMarker)", with: [])
        }
        paths = []
    }

    /// Removes the files of the copies that were last changed before a wall time.
    ///
    /// The folders remain, because the node's warning about the disk lasts until the operator removes them.
    mutating func erase(olderThan time: Instant? = nil) throws(FileError) {
        for path in paths {
            var status = stat()
            let exists = unsafe stat(path, &status) == 0
            if exists, let time, Instant.zero + .seconds(Int64(status.st_ctim.tv_sec)) > time { continue }
            let entries = try ChannelDirectory.entries(of: path)
            if !entries.contains(Self.keepMarker), let last = entries.last {
                for entry in entries { try ChannelDirectory.remove("\(path)/\(entry)") }
                try FileDirectory.syncName(of: "\(path)/\(last)")
            }
            paths.removeAll { $0 == path }
        }
    }
}
