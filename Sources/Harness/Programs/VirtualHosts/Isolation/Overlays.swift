/// Keeps what a host writes to some real folders in memory.
package enum Overlays {
    /// The tracer's descriptor of that memory, which has a numbered folder for each overlay.
    static let descriptor: Int = 200

    /// Returns the folders in which a command probably writes: its project, the home, and the temporary ones.
    ///
    /// The kernel cannot cover a folder with mounts in it, nor copy one that belongs to another user.
    package static func folders(around workingDirectory: String, others: [String]) -> [String] {
        let mounts: [String] = Path("/proc/self/mounts").wholeContent.split(separator: 10).compactMap {
            $0.split(separator: 32).dropFirst().first.map { Array($0).text }
        }
        func isFree(_ folder: String) -> Bool {
            !mounts.contains { $0.hasPrefix(folder + "/") } && FileStatus(path: "\(folder)")?.kind == .directory
        }
        let names: [Substring] = workingDirectory.split(separator: "/")
        let ancestors: [String] = names.indices.map { "/" + names[...$0].joined(separator: "/") }
        let own: [String] = ancestors.reversed().prefix { system(.access, $0, 2) == 0 && isFree($0) }
        let rest: [String] = others.compactMap { Descriptor(opening: "\($0)", OpenFlag.path)?.name.bytes.text }
        let hidden: [String] = rest.filter { !isFree($0) }.flatMap { folder in
            FileTree.names(in: "\(folder)").filter { $0.bytes.first == 46 }.map { "\(folder)/\($0.bytes.text)" }
        }
        let all: [String] = Set(own.suffix(1) + (rest + hidden).filter(isFree)).sorted()
        return all.filter { folder in folder != "/" && !all.contains { folder.hasPrefix($0 + "/") } }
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

    /// Mounts the overlays of a new host; the memory must be mounted at `place`.
    static func mount(_ settings: HostSettings, in place: String) throws(SetupError) {
        for (index, folder) in settings.privateFolders.enumerated() {
            for name in ["", "/upper", "/work"] { system(.mkdir, "\(place)/\(index)\(name)", 0o700) }
            let upper: Path = "\(place)/\(index)/upper"
            system(.chmod, upper, FileStatus(path: "\(folder)")?.permissions ?? 0o755)
            guard let initial = settings.initialFiles else { continue }
            FileTree.copyContent(of: "\(initial)\(folder)", to: upper, keepsDates: true)
            guard FileTree.files(in: upper).count == FileTree.files(in: "\(initial)\(folder)").count else {
                throw SetupError(text: "cannot copy the files of \(initial)")
            }
        }
        for (index, folder) in settings.privateFolders.enumerated() {
            // The name of the folder could have the characters that separate the options.
            let layers: String = "lowerdir=.,upperdir=\(place)/\(index)/upper,workdir=\(place)/\(index)/work,userxattr"
            let result: Int = min(system(.chdir, folder), system(.mount, "overlay", folder, "overlay", 0, layers))
            guard result == 0 else { throw SetupError(text: "cannot cover \(folder) (error \(-result))") }
        }
        guard let memory = Descriptor(opening: "\(place)") else { throw SetupError(text: "too many open files") }
        system(.dup3, memory, descriptor, OpenFlag.closeOnExec)
    }
}
