/// What the programs of a host have changed in its ``Overlays``; it keeps those files in memory after the host's end.
package struct FileChanges: @unchecked Sendable {
    struct Change {
        let path: Path
        /// The new version; `nil` if the path was removed.
        let source: Path?
        let isFolder: Bool
    }

    /// Each folder before its content.
    private(set) var changes: [Change] = []
    private let memory: Descriptor?

    package init() { memory = nil }

    /// Reads the overlays of a host whose programs are stopped.
    init(in memory: Descriptor, folders: [String]) {
        self.memory = memory
        for (index, folder) in folders.enumerated() {
            read(memory.path / "\(index)/upper", as: "\(folder)", isOpaque: false)
        }
    }

    private mutating func read(_ upper: Path, as folder: Path, isOpaque: Bool) {
        let names: [Path] = FileTree.names(in: upper)
        let isOpaque: Bool = isOpaque || system(.lgetxattr, upper, "user.overlay.opaque") > 0
        for name in isOpaque ? FileTree.names(in: folder) : [] where !names.contains(name) {
            changes.append(Change(path: folder / name, source: nil, isFolder: false))
        }
        for name in names {
            let (source, path) = (upper / name, folder / name)
            guard let status = FileStatus(path: source, followsLinks: false) else { continue }
            let real: FileStatus? = FileStatus(path: path, followsLinks: false)
            // An overlay copies a file that is merely opened for writing, and marks a removal by a device.
            let isSame: Bool =
                switch status.kind {
                case .directory: real?.kind == .directory
                case .link: source.target == path.target
                case _:
                    real?.modificationDate == status.modificationDate && real?.size == status.size
                        && real?.permissions == status.permissions
                }
            let isFolder: Bool = status.kind == .directory
            if !isSame {
                changes.append(Change(path: path, source: status.kind == .device ? nil : source, isFolder: isFolder))
            }
            if isFolder { read(source, as: path, isOpaque: isOpaque) }
        }
    }

    /// Leaves out the changes in some folders, and the new folders that lead to them.
    package func excluding(_ folders: [String]) -> FileChanges {
        var rest: FileChanges = self
        rest.changes.removeAll { change in
            let path: String = change.path.bytes.text
            return path.isIn(folders) || change.isFolder && folders.contains { $0.isIn([path]) }
        }
        return rest
    }

    package var paths: [String] { changes.map(\.path.bytes.text) }
    package var isEmpty: Bool { changes.isEmpty }

    /// The absolute paths of the files that are new or have changed, each with one at which it can be read.
    package var files: [(path: String, source: String)] {
        changes.filter { !$0.isFolder }.compactMap { change in
            change.source.map { (change.path.bytes.text, $0.bytes.text) }
        }
    }

    package var removed: [String] { changes.filter { $0.source == nil }.map(\.path.bytes.text) }

    /// Copies what is new or has changed at and below a path, and returns whether all of that has arrived.
    ///
    /// - Parameter target: What stands for that path.
    package func copy(_ root: String, to target: String) -> Bool {
        var isWhole: Bool = true
        for change in changes where change.path.bytes.text.isIn([root]) {
            guard let source = change.source, let status = FileStatus(path: source, followsLinks: false),
                [.regular, .link, .directory].contains(status.kind)
            else { continue }
            let copy: Path = Path(Array(target.utf8) + change.path.bytes.dropFirst(root.utf8.count))
            FileTree.makeFolders(change.isFolder ? copy : copy.parts.directory)
            guard !change.isFolder else { continue }
            FileTree.copy(source, to: copy, keepsDates: true)
            if FileStatus(path: copy, followsLinks: false)?.size != status.size { isWhole = false }
        }
        withExtendedLifetime(memory) {}
        return isWhole
    }
}
