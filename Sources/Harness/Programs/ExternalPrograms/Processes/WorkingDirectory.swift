import Foundation

/// A stand-in for the current directory and its ancestors, in which every relative path finds what it would there.
///
/// The entries are links or copies, so new files stay here.
struct WorkingDirectory: Sendable {
    private struct Stamp: Equatable {
        let seconds: Int
        let nanoseconds: Int

        init?(_ path: String) {
            var status = stat()
            guard unsafe lstat(path, &status) == 0 else { return nil }
            #if canImport(Darwin)
            (seconds, nanoseconds) = (status.st_mtimespec.tv_sec, status.st_mtimespec.tv_nsec)
            #else
            (seconds, nanoseconds) = (status.st_mtim.tv_sec, status.st_mtim.tv_nsec)
            #endif
        }
    }

    /// The current directory or one of its ancestors.
    private struct Level {
        let original: String
        /// The entry that leads to the current directory; `nil` in that itself.
        let next: String?
        /// When the folder and each copy in it were last modified.
        var stamps: [(path: String, stamp: Stamp?)] = []
    }

    /// Where a process starts.
    let path: String
    private let root: String
    private let makesCopies: Bool
    private var levels: [Level] = []

    /// The most files and folders that are copied; each costs a system call after every run.
    private static let copyLimit: Int = 64
    /// The size of the largest file that is copied, which keeps all copies within a few megabytes.
    private static let sizeLimit: Int = 64 << 10

    /// - Parameter makesCopies: Whether small files and folders are copied, so that writes do not reach the originals.
    init(in root: String, makesCopies: Bool) throws {
        let current = FileManager.default.currentDirectoryPath
        (self.root, self.makesCopies, path) = (root, makesCopies, root + current)
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        var original = ""
        for next in current.split(separator: "/").map({ String($0) as String? }) + [nil] {
            levels.append(try fill(Level(original: original, next: next)))
            original += "/" + (next ?? "")
        }
    }

    /// Undoes what programs have created, changed or removed, and keeps the folders in which they run.
    mutating func restore() throws {
        for (index, level) in levels.enumerated() where level.stamps.contains(where: { Stamp($0.path) != $0.stamp }) {
            let folder = root + level.original + "/"
            for name in FileManager.default.names(in: folder) where name != level.next {
                try FileManager.default.removeItem(atPath: folder + name)
            }
            levels[index] = try fill(level)
        }
    }

    private func fill(_ level: Level) throws -> Level {
        let files = FileManager.default
        var room = makesCopies && level.next == nil ? Self.copyLimit : 0
        var links: [String] = []
        var copies: [[(path: String, isFolder: Bool)]] = []
        for name in files.names(in: level.original + "/").sorted() where name != level.next {
            let path = level.original + "/" + name
            if let tree = Self.copyableTree(at: path, limit: room) { copies.append(tree) } else { links.append(path) }
        }
        var made: [(path: String, isFolder: Bool)] = [(level.original, true)]
        // The smallest come first, so that one large folder does not displace many files.
        for tree in copies.sorted(by: { ($0.count, $0[0].path) < ($1.count, $1[0].path) }) {
            if tree.count <= room, (try? files.copyItem(atPath: tree[0].path, toPath: root + tree[0].path)) != nil {
                room -= tree.count
                made += tree
            } else {
                try? files.removeItem(atPath: root + tree[0].path)
                links.append(tree[0].path)
            }
        }
        for path in links { try files.createSymbolicLink(atPath: root + path, withDestinationPath: path) }
        var level = level
        level.stamps = made.map { path, isFolder in
            // A write right after this must give another time. Files keep theirs, which tools such as make compare.
            let stamp = isFolder ? nil : Stamp(path)
            let time = timespec(tv_sec: stamp?.seconds ?? 0, tv_nsec: stamp?.nanoseconds ?? 0)
            _ = unsafe utimensat(AT_FDCWD, root + path, [time, time], 0)
            return (root + path, Stamp(root + path))
        }
        return level
    }

    /// Lists a file, or a folder and all within it; `nil` if that is large, or has links or executables.
    private static func copyableTree(at path: String, limit: Int) -> [(path: String, isFolder: Bool)]? {
        var status = stat()
        guard limit > 0, unsafe lstat(path, &status) == 0 else { return nil }
        if status.st_mode & S_IFMT == S_IFREG {
            return status.st_size <= sizeLimit && status.st_mode & 0o111 == 0 ? [(path, false)] : nil
        }
        guard status.st_mode & S_IFMT == S_IFDIR, status.st_mode & S_IWUSR != 0 else { return nil }
        var tree = [(path: path, isFolder: true)]
        for name in FileManager.default.names(in: path) {
            guard let inner = copyableTree(at: path + "/" + name, limit: limit - tree.count) else { return nil }
            tree += inner
        }
        return tree
    }
}

extension FileManager {
    /// The entries of a folder; none if it cannot be read.
    func names(in folder: String) -> [String] { (try? contentsOfDirectory(atPath: folder)) ?? [] }
}
