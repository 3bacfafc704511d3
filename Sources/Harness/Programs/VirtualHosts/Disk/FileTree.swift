/// Operations on whole folders.
enum FileTree {
    /// The names in a directory, sorted.
    static func names(in path: Path) -> [Path] {
        guard let directory = Descriptor(opening: path) else { return [] }
        let buffer = Buffer(count: 1 << 15)
        var names: [Path] = []
        while case let entries = buffer.prefix(system(.getdents64, directory, buffer, buffer.count)), !entries.isEmpty {
            var offset = 0
            while offset < entries.count {
                names.append(Path(Array(entries[(offset + 19)...].prefix { $0 != 0 })))
                offset += entries.field(at: offset + 16, size: 2)
            }
        }
        return names.filter { $0 != "." && $0 != ".." }.sorted { $0.bytes.lexicographicallyPrecedes($1.bytes) }
    }

    /// Everything below a directory.
    static func entries(in path: Path) -> [Path] {
        names(in: path).map { path / $0 }.flatMap { child in
            [child] + (FileStatus(path: child, followsLinks: false)?.kind == .directory ? entries(in: child) : [])
        }
    }

    /// The regular files below a directory.
    static func files(in path: Path) -> [Path] {
        entries(in: path).filter { FileStatus(path: $0, followsLinks: false)?.kind == .regular }
    }

    static func makeFolders(_ path: Path) {
        guard system(.mkdir, path, 0o755) == Errno.noEntry, path.parts.directory != path else { return }
        makeFolders(path.parts.directory)
        system(.mkdir, path, 0o755)
    }

    /// Removes a file or a folder, without following symbolic links.
    static func remove(_ path: Path) {
        guard system(.unlink, path) < 0, FileStatus(path: path, followsLinks: false)?.kind == .directory else { return }
        for name in names(in: path) { remove(path / name) }
        system(.rmdir, path)
    }

    static func copyContent(of source: Path, to target: Path, keepsDates: Bool = false) {
        for name in names(in: source) { copy(source / name, to: target / name, keepsDates: keepsDates) }
    }

    /// Fills an empty folder with a copy of another, with its permissions, hard links and extended attributes.
    static func mirror(_ source: Path, to target: Path, except skipped: Path) {
        var copies: [FileID: Path] = [:]
        for path in entries(in: source) where path != source / skipped {
            let copy: Path = Path(target.bytes + path.bytes.dropFirst(source.bytes.count))
            guard let file = Descriptor(opening: path, OpenFlag.path | OpenFlag.noFollow), let status = file.status
            else { continue }
            if let first = copies[status.id] {
                system(.link, first, copy)
                continue
            }
            recreate(file, at: copy)
            copyAttributes(of: path, to: copy)
            if status.linkCount > 1 { copies[status.id] = copy }
        }
        system(.chmod, target, FileStatus(path: source)?.permissions ?? 0o700)
    }

    private static func copyAttributes(of source: Path, to target: Path) {
        let length: Int = system(.llistxattr, source, 0, 0)
        guard length > 0 else { return }
        let longestValue: Int = 1 << 16
        for name in [UInt8](capacity: length, reading: { system(.llistxattr, source, $0, length) }).split(separator: 0)
        {
            let value = [UInt8](capacity: longestValue) {
                system(.lgetxattr, source, Path(Array(name)), $0, longestValue)
            }
            system(.lsetxattr, target, Path(Array(name)), value, value.count, 0)
        }
    }

    /// Copies a file or a whole folder, and returns whether it exists.
    @discardableResult
    static func copy(_ source: Path, to target: Path, keepsDates: Bool) -> Bool {
        guard let file = Descriptor(opening: source, OpenFlag.path | OpenFlag.noFollow) else { return false }
        recreate(file, at: target)
        if file.status?.kind == .directory { copyContent(of: source, to: target, keepsDates: keepsDates) }
        if keepsDates, file.status?.kind == .regular { copyDates(of: source, to: target) }
        return true
    }

    static func copyDates(of source: Path, to target: Path) {
        let (status, accessTime) = (Buffer(count: 144), 72)
        guard system(.stat, source, status) == 0 else { return }
        system(.utimensat, OpenFlag.workingDirectory, target, Array(status.prefix(104).dropFirst(accessTime)), 0)
    }

    /// Makes a file, a link or an empty directory like an open one, which may have been deleted.
    static func recreate(_ file: Descriptor, at path: Path) {
        guard let status = file.status else { return }
        // The umask has applied to the new file.
        defer { if status.kind != .link { system(.chmod, path, status.permissions) } }
        switch status.kind {
        case .directory: system(.mkdir, path, status.permissions)
        case .link:
            let buffer = Buffer(count: 4_096)
            system(.symlink, Path(buffer.prefix(system(.readlinkat, file, "", buffer, buffer.count))), path)
        case .regular:
            let flags = OpenFlag.writeOnly | OpenFlag.create | OpenFlag.exclusive
            guard let source = Descriptor(opening: file.path),
                let copy = Descriptor(opening: path, flags, permissions: status.permissions)
            else { return }
            system(.ftruncate, copy, status.size)
            for range in source.dataRanges(in: 0..<status.size) {
                let position = Buffer([UInt8](words: [range.lowerBound]))
                copy.offset = range.lowerBound
                while position[0] < range.upperBound {
                    let count = system(.sendfile, copy, source, position, range.upperBound - position[0])
                    guard count > 0 || count == Errno.interrupted else { return }
                }
            }
        case .pipe, .socket, .device, .other: system(.mknod, path, status.kind.rawValue << 12 | status.permissions)
        }
    }
}

extension Descriptor {
    /// Whether any process has the file open for writing, in which case the kernel refuses a read lease.
    var hasWriter: Bool {
        let (setLease, readLease, noLease) = (1_024, 0, 2)
        let result = system(.fcntl, self, setLease, readLease)
        if result == 0 { system(.fcntl, self, setLease, noLease) }
        return result == Errno.again
    }

    /// The part of each page from its first to its last byte that is not zero.
    var unpaddedRanges: [Range<Int>] {
        dataRanges(in: .wholeFile).flatMap(Page.numbers).compactMap { page in
            let start = page * Page.size
            let bytes = read(at: start, count: Page.size)
            guard !Page.areEqual(bytes, Page.zeros), let first = bytes.firstIndex(where: { $0 != 0 }),
                let last = bytes.lastIndex(where: { $0 != 0 })
            else { return nil }
            return start + first..<start + last + 1
        }
    }

    /// The parts of a range that are not holes; it moves the file's offset.
    func dataRanges(in range: Range<Int>) -> [Range<Int>] {
        let (seekData, seekHole) = (3, 4)
        var ranges: [Range<Int>] = []
        var start = system(.lseek, self, range.lowerBound, seekData)
        while start >= 0, start < range.upperBound {
            let end = min(system(.lseek, self, start, seekHole), range.upperBound)
            ranges.append(start..<end)
            start = system(.lseek, self, end, seekData)
        }
        return ranges
    }
}
