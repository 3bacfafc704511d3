/// What one or several runs have changed in their ``Overlays``.
package struct FileChanges: Sendable {
    enum Change: Sendable {
        case removed
        case directory(permissions: Int)
        case link(target: [UInt8])
        case file([UInt8], permissions: Int, FileUse)
    }

    /// By absolute path.
    private var changes: [[UInt8]: Change] = [:]
    /// The files of which an earlier run has written a version that is not kept.
    package private(set) var omitted: Set<String> = []
    /// The real files to which runs have appended, and which must not return if the user deletes them.
    private(set) var extended: Set<[UInt8]> = []
    private var runCount: Int = 0

    package init() {}

    /// Reads the overlays of a host whose threads are stopped.
    ///
    /// - Parameter ignored: The folders whose changes are dropped.
    init(ofTracer id: Int, folders: [String], uses: [String: FileUse], ignored: [String]) {
        func read(_ upper: Path, as real: Path, isOpaque: Bool) {
            let names: [Path] = FileTree.names(in: upper)
            let isOpaque: Bool = isOpaque || system(.lgetxattr, upper, "user.overlay.opaque") > 0
            for name in isOpaque ? FileTree.names(in: real) : [] { changes[(real / name).bytes] = .removed }
            for name in names where !ignored.contains((real / name).bytes.text) {
                let (source, path) = (upper / name, (real / name).bytes)
                guard let status = FileStatus(path: source, followsLinks: false) else { continue }
                switch status.kind {
                case .device: changes[path] = .removed
                case .link: changes[path] = .link(target: source.target.bytes)
                case .regular:
                    let use: FileUse = uses[path.text] ?? FileUse(first: .replaces)
                    changes[path] = .file(source.wholeContent, permissions: status.permissions, use)
                case .directory:
                    changes[path] = .directory(permissions: status.permissions)
                    read(source, as: real / name, isOpaque: isOpaque)
                case .pipe, .socket, .other: break
                }
            }
        }
        for (index, folder) in folders.enumerated() {
            read("/proc/\(id)/fd/\(Overlays.descriptor)/\(index)/upper", as: "\(folder)", isOpaque: false)
        }
    }

    /// Adds those of a later run; of the earlier runs only the output stays, because mixed states would be corrupt.
    ///
    /// A file is state if a run has read it before changing it, and so is all else in and below its folder.
    ///
    /// - Parameter mixedFolders: Those that hold unrelated files, such as the working directory.
    package mutating func add(_ later: FileChanges, mixedFolders: [String]) {
        func exists(_ path: [UInt8]) -> Bool { FileStatus(path: Path(path), followsLinks: false) != nil }
        var stateFolders: Set<[UInt8]> = []
        for case (let path, .file(_, _, let use)) in later.changes
        where use.isRewriting && (changes[path] != nil || exists(path)) {
            stateFolders.insert(Path(path).parts.directory.bytes)
        }
        let wholeFolders: [[UInt8]] = stateFolders.filter { !mixedFolders.contains($0.text) }.map { $0 + "/".utf8 }
        // Beside the state in a mixed folder, only text passes for output.
        func isInState(_ path: [UInt8], _ content: [UInt8]) -> Bool {
            wholeFolders.contains { path.starts(with: $0) }
                || stateFolders.contains(Path(path).parts.directory.bytes) && content.contains(0)
        }
        for (path, change) in changes where later.changes[path] == nil {
            if case .removed = change { changes[path] = nil }
            guard case .file(let content, _, let use) = change else { continue }
            guard use.isRewriting && exists(path) || isInState(path, content) else { continue }
            changes[path] = nil
            if content != Path(path).wholeContent { omitted.insert(path.text) }
        }
        runCount += 1
        for (path, change) in later.changes {
            if case .file(_, _, let use) = change, use.hasExisted { extended.insert(path) }
            guard case .file(let old, _, _)? = changes.updateValue(change, forKey: path),
                case .file(let new, let permissions, let use) = change
            else { continue }
            if !isInState(path, new), let joined = use.join(old, new) {
                changes[path] = .file(joined, permissions: permissions, use)
            } else if !isInState(path, new), use.first == .invents, old != new {
                changes[Self.numbered(path, runCount)] = .file(old, permissions: permissions, use)
            } else if old != new, !omitted.contains(path.text), old != Path(path).wholeContent {
                omitted.insert(path.text)
            }
        }
    }

    /// Keeps the extension, which is shorter than the six letters that `mkstemp` chooses.
    private static func numbered(_ path: [UInt8], _ number: Int) -> [UInt8] {
        let end: Int = path.suffix(min(6, Path(path).parts.name.bytes.count)).lastIndex(of: 46) ?? path.count
        return Array(path[..<end]) + "-\(number)".utf8 + path[end...]
    }

    /// The changes that would alter a real file, each folder before its content.
    var effective: [(path: Path, change: Change)] {
        var gone: Set<[UInt8]> = []
        return changes.sorted { $0.key.lexicographicallyPrecedes($1.key) }.compactMap { bytes, change in
            let (path, real) = (Path(bytes), FileStatus(path: Path(bytes), followsLinks: false))
            guard !gone.contains(path.parts.directory.bytes) else {
                gone.insert(bytes)
                return nil
            }
            switch change {
            case .directory(let permissions):
                return real?.kind == .directory && real?.permissions == permissions ? nil : (path, change)
            case .file(let content, let permissions, _) where real?.size == content.count:
                if real?.permissions == permissions, path.wholeContent == content { return nil }
            case .removed, .link, .file: break
            }
            gone.insert(bytes)
            if case .removed = change, real == nil { return nil }
            return (path, change)
        }
    }

    package var isEmpty: Bool { effective.isEmpty }
}
