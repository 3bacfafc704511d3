import Glibc
import MeshCore

/// A host's in-memory file system, of which a power failure preserves only what has reached the disk.
///
/// A file's content and its directory entry become durable separately, each through its own sync.
final class FileSystem {
    private let root = Inode(0)
    private var lastNumber = 0

    /// A file or a folder.
    final class Inode {
        let number: Int
        private(set) var content: [UInt8] = []
        private(set) var names: [String: Inode] = [:]
        private(set) weak var parent: Inode?
        /// The size and name changes that are not yet on disk, in order; `sectors` holds the dirty sectors.
        private var changes: [FileChange] = []
        private var sectors = BitSet()

        init(_ number: Int) { self.number = number }

        var isFolder: Bool { number % 2 == 0 }

        func write(_ bytes: [UInt8], at offset: Int) {
            let end = offset + bytes.count
            if content.count < end { content += [UInt8](repeating: 0, count: end - content.count) }
            content.replaceSubrange(offset..<end, with: bytes)
            for sector in offset / 512..<(end + 511) / 512 { sectors.insert(sector) }
        }

        func resize(_ size: Int) {
            content = content.prefix(size) + [UInt8](repeating: 0, count: max(size - content.count, 0))
            changes.append(.resize(file: number, size))
        }

        /// Unlinks `old`, links a file as `new`, or both atomically.
        func change(_ old: String, _ new: String, _ inode: Inode) {
            names[old] = nil
            if !new.isEmpty { (names[new], inode.parent) = (inode, self) }
            changes.append(.name(folder: number, old: Bytes(old), new: Bytes(new), file: inode.number))
        }

        /// Removes and returns changes for the disk: name changes in order, as in a journaling file system, and any
        /// sectors.
        func takeChanges(_ isTaken: () -> Bool) -> [FileChange] {
            var taken = Array(changes.prefix { _ in !isFolder || isTaken() })
            changes.removeFirst(taken.count)
            var runs: [Range<Int>] = []
            for sector in sectors.members where isTaken() {
                sectors.remove(sector)
                let joins = runs.last?.upperBound == sector * 512 && sector % 128 != 0
                runs.append((joins ? runs.removeLast().lowerBound : sector * 512)..<(sector + 1) * 512)
            }
            for run in runs.map({ $0.clamped(to: content.indices) }) where !run.isEmpty {
                taken.append(.write(file: number, at: run.lowerBound, Bytes(Array(content[run]))))
            }
            return taken
        }

        fileprivate func discardChanges() { (changes, sectors) = ([], BitSet()) }
    }

    /// Rebuilds the file system from the records on a disk.
    init(_ changes: [FileChange]) {
        var inodes = [0: root]
        func inode(_ number: Int) -> Inode {
            let found = inodes[number] ?? Inode(number)
            inodes[number] = found
            return found
        }
        for change in changes {
            switch change {
            case .write(let file, let offset, let bytes): inode(file).write(bytes.storage, at: offset)
            case .resize(let file, let size): inode(file).resize(size)
            case .name(let folder, let old, let new, let file): inode(folder).change("\(old)", "\(new)", inode(file))
            }
        }
        for inode in inodes.values { inode.discardChanges() }
        lastNumber = inodes.keys.max() ?? 0
    }

    func makeInode(isFolder: Bool) -> Inode {
        lastNumber = (lastNumber / 2 + 1) * 2 + (isFolder ? 0 : 1)
        return Inode(lastNumber)
    }

    /// Resolves a path to its parent folder and name; an empty name denotes the folder itself.
    func resolve(of path: String, in folder: Inode?) -> (folder: Inode, name: String)? {
        var current = path.hasPrefix("/") ? root : folder ?? root
        var parts = path.split(separator: "/").filter { $0 != "." }
        while parts.count > 1 {
            guard let next = current.names[String(parts.removeFirst())] else { return nil }
            current = next
        }
        guard let last = parts.first else { return (current, "") }
        return last == ".." ? current.parent.map { ($0, "") } : (current, String(last))
    }

    func find(_ path: String, in folder: Inode?) -> Inode? {
        resolve(of: path, in: folder).flatMap { $0.name.isEmpty ? $0.folder : $0.folder.names[$0.name] }
    }

    /// Opens a file or folder, creating the file if the flags request it; on failure, returns an `errno` value.
    func open(_ path: String, in folder: Inode?, _ flags: Int32) -> (Inode?, error: Int32) {
        if let found = find(path, in: folder) {
            if flags & O_CREAT != 0, flags & O_EXCL != 0 { return (nil, EEXIST) }
            if flags & O_DIRECTORY != 0, !found.isFolder { return (nil, ENOTDIR) }
            if flags & O_TRUNC != 0 { found.resize(0) }
            return (found, 0)
        }
        guard flags & O_CREAT != 0, let location = resolve(of: path, in: folder) else { return (nil, ENOENT) }
        let created = makeInode(isFolder: false)
        location.folder.change("", location.name, created)
        return (created, 0)
    }

    func makeFolder(_ path: String) -> Int32 {
        guard let location = resolve(of: path, in: nil) else { return ENOENT }
        guard location.folder.names[location.name] == nil else { return EEXIST }
        location.folder.change("", location.name, makeInode(isFolder: true))
        return 0
    }

    func remove(_ path: String, in folder: Inode?) -> Int32 {
        guard let location = resolve(of: path, in: folder), let inode = location.folder.names[location.name] else {
            return ENOENT
        }
        location.folder.change(location.name, "", inode)
        return 0
    }

    /// Renames a file within one folder.
    func rename(_ path: String, to other: String, in folder: Inode?) -> Int32 {
        guard let location = resolve(of: path, in: folder), let inode = location.folder.names[location.name],
            let target = self.resolve(of: other, in: folder)
        else { return ENOENT }
        location.folder.change(location.name, target.name, inode)
        return 0
    }
}
