/// Keeps all that a host writes outside its disk in memory, and makes the folders that it cannot cover read-only.
package enum Overlays {
    /// The tracer's descriptor of that memory, which has a numbered folder for each overlay.
    static let descriptor: Int = 200

    /// The folders that stay read-only unless the user works in them.
    private static let systemFolders: [String] = ["/boot", "/dev", "/etc", "/proc", "/snap", "/sys", "/usr"]
    /// The folders whose own mounts stay read-only, because a machine may have hundreds.
    private static let busyFolders: [String] = ["/run", "/var"]
    /// The largest file of a folder with a mount in it that a program can change.
    private static let copyLimit: Int = 1 << 20

    /// The writable and the read-only mounts of this process.
    static var mounts: [(folder: String, isWritable: Bool)] {
        Path("/proc/self/mounts").wholeContent.text.split(separator: "\n").map { $0.split(separator: " ") }.compactMap {
            $0.count > 3 ? (String($0[1]).replacing("\\040", with: " "), $0[3].hasPrefix("rw")) : nil
        }
    }

    /// Returns the folders to cover, each before those in it.
    ///
    /// The kernel cannot cover a folder with a mount in it, nor copy one of another user into an overlay.
    ///
    /// - Parameter places: The folders in which programs must be able to write, the working directory first.
    package static func folders(for places: [String]) -> [String] {
        let mounts: [(folder: String, isWritable: Bool)] = mounts
        func hasMount(_ folder: String) -> Bool { mounts.contains { $0.folder.hasPrefix(folder + "/") } }
        func children(_ folder: String) -> [String] {
            FileTree.names(in: "\(folder)/").map { "\(folder)/\($0.bytes.text)" }.filter(isFolder)
        }
        func parts(_ folder: String) -> [String] {
            [folder] + (hasMount(folder) ? children(folder).flatMap(parts) : [])
        }
        let volumes: [String] = mounts.filter(\.isWritable).map(\.folder).filter { !$0.isIn(busyFolders) }
        var all: Set<String> = Set((children("") + volumes).filter { !$0.isIn(systemFolders) && !hasMount($0) })
        let owner: Owner = Owner(user: system(.geteuid), group: system(.getegid))
        for (index, name) in places.enumerated() {
            guard let place = Descriptor(opening: "\(name)", OpenFlag.path)?.name.bytes.text else { continue }
            let names: [Substring] = place.split(separator: "/")
            let ancestors: [String] = names.indices.reversed().map { "/" + names[...$0].joined(separator: "/") }
            // A project may reach above the working directory.
            let own: [String] = ancestors.prefix {
                FileStatus(path: "\($0)")?.owner == owner && (index == 0 || !hasMount($0))
            }
            let top: String = own.last ?? place
            let parent: String = Path(Array(top.utf8)).parts.directory.bytes.text
            if !all.contains(parent) || hasMount(parent) || hasMount(top) { all.formUnion(parts(top)) }
        }
        return all.filter { $0 != "/" && isFolder($0) }.sorted()
    }

    private static func isFolder(_ path: String) -> Bool {
        FileStatus(path: "\(path)", followsLinks: false)?.kind == .directory
    }

    /// Rebuilds a real directory in its overlay, which can rename only its own; returns whether it has.
    static func makeMovable(_ directory: Path, to target: Path) -> Bool {
        func move(_ source: Path, to copy: Path) -> Bool {
            guard let status = FileStatus(path: source, followsLinks: false), status.kind == .directory else {
                return false
            }
            system(.mkdir, copy, 0o700)
            let isEmptied: Bool = FileTree.names(in: source).allSatisfy {
                system(.rename, source / $0, copy / $0) == 0 || move(source / $0, to: copy / $0)
            }
            return isEmptied && system(.chmod, copy, status.permissions) == 0 && system(.rmdir, source) == 0
        }
        let copy: Path = directory.parts.directory / ".mesh-rename"
        guard let status = FileStatus(path: directory, followsLinks: false), status.kind == .directory,
            status.id.device == FileStatus(path: target.parts.directory)?.id.device
        else { return false }
        if move(directory, to: copy) { return system(.rename, copy, directory) == 0 }
        _ = move(copy, to: directory)
        return false
    }

    /// Covers the folders of a new host whose files are read-only; the memory must be mounted at `place`.
    static func mount(_ settings: HostSettings, in place: String) throws(SetupError) {
        let folders: [String] = settings.privateFolders
        let originals: [Descriptor?] = folders.map { Descriptor(opening: "\($0)", OpenFlag.path) }
        defer { withExtendedLifetime(originals) {} }
        for case (let index, let real?) in originals.enumerated() {
            for name in ["", "/upper", "/work"] { system(.mkdir, "\(place)/\(index)\(name)", 0o700) }
            let (folder, upper) = (folders[index], "\(place)/\(index)/upper")
            system(.chmod, upper, real.status?.permissions ?? 0o755)
            let layers: String = "lowerdir=\(real.path.bytes.text),upperdir=\(upper),workdir=\(place)/\(index)/work"
            // With `xino`, a file has the device of its folder, and the number by which that lists it.
            let result: Int = system(.mount, "overlay", folder, "overlay", 0, layers + ",userxattr,xino=on")
            guard result < 0 else { continue }
            if mounts.contains(where: { $0.folder.hasPrefix(folder + "/") }) {
                try imitate(over: folder, with: upper, copyLimit: copyLimit)
            } else if folders.last(where: { settings.folder.isIn([$0]) }) == folder {
                throw SetupError(text: "no overlay file system can cover \(folder) (error \(-result))")
            }
        }
        guard let memory = Descriptor(opening: "\(place)") else { throw SetupError(text: "too many open files") }
        system(.dup3, memory, descriptor, OpenFlag.closeOnExec)
    }

    /// Covers a folder with a mount in it: its small files are copied, and each other entry is mounted by itself.
    static func imitate(over folder: String, with upper: String, copyLimit: Int = -1) throws(SetupError) {
        guard let real = Descriptor(opening: "\(folder)") else { return }
        defer { withExtendedLifetime(real) {} }
        try SetupError.check(system(.mount, upper, folder, 0, MountFlag.bind), "cover \(folder)")
        for name in FileTree.names(in: real.path) {
            let (source, target) = (real.path / name, "\(folder)" / name)
            guard FileStatus(path: target, followsLinks: false) == nil,
                let status = FileStatus(path: source, followsLinks: false)
            else { continue }
            switch status.kind {
            case .directory: system(.mkdir, target, 0o755)
            case _ where status.kind == .link || status.kind == .regular && status.size <= copyLimit:
                FileTree.copy(source, to: target, keepsDates: true)
                continue
            case .regular:
                target.write("")
                system(.truncate, target, status.size)
                FileTree.copyDates(of: source, to: target)
            case _: continue
            }
            let result: Int = system(.mount, source, target, 0, MountFlag.bind | MountFlag.recursive)
            // Another program may have removed it by now.
            if result != Errno.noEntry { try SetupError.check(result, "keep \(target.bytes.text) visible") }
        }
    }
}

extension String {
    /// Whether this path is one of some folders, or below one.
    package func isIn(_ folders: [String]) -> Bool { folders.contains { (self + "/").hasPrefix($0 + "/") } }
}
