/// Carrying the changes over to the real files.
extension FileChanges {
    /// A path that ``apply(below:)`` would alter, and that another program has changed since this date, or writes to.
    ///
    /// - Parameter date: In nanoseconds since 1970.
    package func conflict(since date: Int) -> String? {
        func busyPart(of path: Path, mayBeOpen: Bool) -> Path? {
            guard let status = FileStatus(path: path, followsLinks: false) else { return nil }
            let isOpen: Bool = !mayBeOpen && status.kind == .regular && Descriptor(opening: path)?.hasWriter == true
            guard status.changeDate <= date, !isOpen else { return path }
            let names: [Path] = status.kind == .directory ? FileTree.names(in: path) : []
            return names.lazy.compactMap { busyPart(of: path / $0, mayBeOpen: false) }.first
        }
        // A new entry sets both dates of a directory, and moving it only one.
        func movedFolder(above path: Path) -> Path? {
            guard case let folder = path.parts.directory, folder != "/" else { return nil }
            let isMoved: Bool = FileStatus(path: folder).map { $0.changeDate > max(date, $0.modificationDate) } ?? false
            return isMoved ? folder : movedFolder(above: folder)
        }
        for (path, change) in effective {
            let isKept: Bool = change.isDirectory && FileStatus(path: path, followsLinks: false)?.kind == .directory
            let busy: Path? = isKept ? nil : busyPart(of: path, mayBeOpen: change.extends(path))
            if extended.contains(path.bytes), FileStatus(path: path) == nil { return path.bytes.text }
            if let found = busy ?? movedFolder(above: path) { return found.bytes.text }
        }
        return nil
    }

    /// Stores in a folder what ``apply(below:)`` would change, in the form of ``HostSettings/initialFiles``.
    ///
    /// - Parameter initial: The files with which the runs began.
    package func saveOriginals(in folder: String, over initial: String?) {
        if let initial { FileTree.copyContent(of: "\(initial)", to: "\(folder)", keepsDates: true) }
        var saved: Set<[UInt8]> = []
        for (path, change) in effective {
            if change.isDirectory, FileStatus(path: path, followsLinks: false)?.kind == .directory {
                Self.copyDirectory(path, below: folder)
                continue
            }
            defer { saved.insert(path.bytes) }
            guard !saved.contains(path.parts.directory.bytes) else { continue }
            Self.copyDirectory(path.parts.directory, below: folder)
            let copy: Path = Path(Array(folder.utf8) + path.bytes)
            guard FileStatus(path: copy, followsLinks: false) == nil else { continue }
            // A device with the number 0 hides a name in an overlay.
            if !FileTree.copy(path, to: copy, keepsDates: true) { system(.mknod, copy, FileKind.device.rawValue << 12) }
        }
    }

    /// Makes an empty directory like a real one, and those above it.
    private static func copyDirectory(_ real: Path, below folder: String) {
        guard real != "/", FileStatus(path: Path(Array(folder.utf8) + real.bytes)) == nil else { return }
        copyDirectory(real.parts.directory, below: folder)
        guard let directory = Descriptor(opening: real, OpenFlag.path) else { return }
        FileTree.recreate(directory, at: Path(Array(folder.utf8) + real.bytes))
    }

    /// Changes the real files, or writes the new versions below a folder; returns the paths at which that has failed.
    package func apply(below folder: String? = nil) -> [String] {
        effective.compactMap { path, change in
            if let folder { Self.copyDirectory(path.parts.directory, below: folder) }
            return Self.apply(change, at: Path(Array((folder ?? "").utf8) + path.bytes)) ? nil : path.bytes.text
        }
    }

    private static func apply(_ change: Change, at path: Path) -> Bool {
        let real: FileStatus? = FileStatus(path: path, followsLinks: false)
        let isKept: Bool =
            switch change {
            case .directory: real?.kind == .directory
            // A shell may have the file open. Its other names, such as a backup's, must not get a replacement.
            case .file:
                real?.kind == .regular && (real?.linkCount == 1 || change.extends(path))
                    && system(.access, path, 2) == 0
            case .removed, .link: false
            }
        if !isKept { FileTree.remove(path) }
        switch change {
        case .removed: return FileStatus(path: path, followsLinks: false) == nil
        case .directory(let permissions): return system(isKept ? .chmod : .mkdir, path, permissions | 0o700) == 0
        case .link(let target): return system(.symlink, Path(target), path) == 0
        case .file(let content, let permissions, _):
            if isKept, path.wholeContent == content { return system(.chmod, path, permissions) == 0 }
            guard let file = Descriptor(opening: path, OpenFlag.writeOnly | OpenFlag.create) else { return false }
            system(.fchmod, file, permissions)
            return (content.isEmpty || file.write(content, at: 0) == content.count)
                && system(.ftruncate, file, content.count) == 0
        }
    }
}

extension FileChanges.Change {
    fileprivate var isDirectory: Bool { if case .directory = self { true } else { false } }

    /// Whether it only appends to a real file.
    fileprivate func extends(_ path: Path) -> Bool {
        guard case .file(let content, _, let use) = self else { return false }
        return use.appendOffset != nil && content.starts(with: path.wholeContent)
    }
}
