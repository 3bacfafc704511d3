/// A host's view of the file system.
///
/// A host with a disk sees the files of the machine, or of its image, read-only. It writes to its disk, and to memory
/// that a power failure erases.
struct Mounts {
    /// The upper layers of all overlays, and what the kernel needs beside each.
    private static let layers: String = "/run/mesh/layers"

    /// The command line of a shell, up to its arguments.
    private(set) var shell: [String] = ["/bin/sh"]
    private let settings: HostSettings
    /// The folders that programs can change in memory.
    private var overlays: [String] = ["/tmp"]
    /// The folders of an image that show those of the same paths on the disk.
    private var volumes: [Path] = []
    private var initialEntries: [Path] = []

    /// The folders in memory that start empty; an image keeps what it has in `/var/tmp`.
    private var plainMemory: [String] { (settings.image == nil ? ["/var/tmp"] : []) + ["/dev/shm"] }

    init(_ settings: HostSettings) throws(SetupError) {
        self.settings = settings
        try SetupError.check(
            system(.mount, 0, "/", 0, MountFlag.recursive | MountFlag.makePrivate), "make the mounts private")
        if settings.hasDisk, settings.image == nil { try coverConfiguration() }
        if settings.hasDisk { try mountDisk() }
        if !settings.privateFolders.isEmpty {
            try Self.setReadOnly(true, "/")
            // The overlays are named through the rest of /proc.
            try Self.mountMemory(at: "/proc/sys")
            try Overlays.mount(settings, in: "/proc/sys")
            Self.unmount("/proc/sys")
        }
        if let sockets = settings.hiddenSockets {
            // Its processes keep the ids that they have on the machine.
            try? Self.setReadOnly(false, "/proc")
            for path in sockets { system(.mount, "/dev/null", path, 0, MountFlag.bind) }
        } else {
            if !settings.hasDisk { try coverConfiguration() }
            let withoutProgramsAndDevices = 14
            try SetupError.check(system(.mount, "proc", "/proc", "proc", withoutProgramsAndDevices), "mount /proc")
        }
        let folder = settings.hasDisk ? HostSettings.diskFolder : settings.folder
        try SetupError.check(system(.chdir, folder), "enter \(folder)")
        guard settings.hasDisk else { return }
        fillDisk()
        try mountMemory()
        initialEntries = entriesInMemory
    }

    private func coverConfiguration() throws(SetupError) {
        // The files need a place only until they are mounted, and /proc is about to be covered anyway.
        try Self.mountMemory(at: "/proc")
        for (name, text) in settings.configuration {
            Path("/proc/\(name)").write(text)
            let result = system(.mount, "/proc/\(name)", "/etc/\(name)", 0, MountFlag.bind)
            if name == "hosts" { try SetupError.check(result, "cover /etc/hosts") }
        }
        Self.unmount("/proc")
        // The cache of the name service would answer with the real names.
        try? Self.mountMemory(at: "/var/run/nscd")
    }

    private mutating func mountDisk() throws(SetupError) {
        try SetupError.check(system(.chdir, settings.folder), "enter \(settings.folder)")
        try Self.setReadOnly(true, "/")
        if let image = settings.image { try enter(image) }
        try Self.mountMemory(at: "/run")
        for folder in ["/run/mesh", HostSettings.diskFolder, HostSettings.filesFolder, Self.layers] {
            system(.mkdir, folder, 0o755)
        }
        let result = system(.mount, ".", HostSettings.filesFolder, 0, MountFlag.bind | MountFlag.recursive)
        try SetupError.check(result, "mount \(settings.folder)")
        let size = settings.capacity > 0 ? ",size=\(settings.capacity)" : ""
        try Self.mountMemory(at: HostSettings.diskFolder, options: "mode=700" + size)
        Path("\(HostSettings.assertionsFile)").write("")
    }

    // MARK: Images

    private mutating func enter(_ image: String) throws(SetupError) {
        func lend(_ source: Path, as target: String) throws(SetupError) {
            let result = system(.mount, source, image + target, 0, MountFlag.bind | MountFlag.recursive)
            try SetupError.check(result, "mount \(target) in the image")
        }
        for folder in ["/dev", "/sys"] { try lend("\(folder)", as: folder) }
        if FileStatus(path: "\(image)\(ImageLayout.shell)") != nil {
            guard let loader = Descriptor(opening: "/lib64/ld-linux-x86-64.so.2", OpenFlag.path)?.name else {
                throw SetupError(text: "the image has no /bin/sh, and this machine has no glibc to lend it one")
            }
            shell = [ImageLayout.loader, "--library-path", ImageLayout.libraries, ImageLayout.shell]
            try lend(loader, as: ImageLayout.loader)
            try lend(loader.parts.directory, as: ImageLayout.libraries)
            try lend("/bin/sh", as: ImageLayout.shell)
        }
        try SetupError.check(system(.chroot, image), "enter the image")
        volumes = Path("\(ImageLayout.volumes)").content.split(separator: 0).map { Path(Array($0)) }
        overlays = FileTree.names(in: "/").map { "/" + $0.bytes.text }.filter { folder in
            FileStatus(path: "\(folder)", followsLinks: false)?.kind == .directory
                && !(ImageLayout.mountPoints + [ImageLayout.folder]).contains(folder)
        }
    }

    /// Gives an empty disk the volumes of the image.
    func fillDisk() {
        if settings.image != nil { FileTree.copyContent(of: "\(ImageLayout.disk)", to: "\(HostSettings.diskFolder)") }
    }

    /// Mounts the volumes, again after the folders of the disk have been replaced.
    func mountVolumes() throws(SetupError) {
        for volume in volumes {
            if FileStatus(path: volume)?.id.device == FileStatus(path: "\(HostSettings.diskFolder)")?.id.device {
                Self.unmount(volume.bytes.text)
            }
            for folder in [volume, volume.onDisk] { FileTree.makeFolders(folder) }
            try SetupError.check(system(.mount, volume.onDisk, volume, 0, MountFlag.bind), "mount \(volume.bytes.text)")
        }
    }

    // MARK: Memory

    private func mountMemory() throws(SetupError) {
        try Self.mountMemory(at: Self.layers)
        for (index, folder) in overlays.enumerated() {
            let (upper, work) = ("\(Self.layers)/\(index)", "\(Self.layers)/\(index).work")
            for place in [upper, work] { system(.mkdir, place, 0o755) }
            if folder == "/tmp" { system(.chmod, upper, 0o1777) }
            if folder == "/etc" { for (name, text) in settings.configuration { Path("\(upper)/\(name)").write(text) } }
            let options = "lowerdir=\(folder),upperdir=\(upper),workdir=\(work),userxattr"
            if system(.mount, "overlay", folder, "overlay", 0, options) < 0 {
                try Overlays.imitate(over: folder, with: upper)
            }
        }
        for folder in plainMemory { try? Self.mountMemory(at: folder) }
        if settings.image != nil { FileTree.copyContent(of: "\(ImageLayout.run)", to: "/run") }
        try mountVolumes()
    }

    /// Forgets what a power failure erases outside the disk.
    func clearMemory() throws(SetupError) {
        for folder in volumes.map(\.bytes.text) + plainMemory + [Self.layers] + overlays { Self.unmount(folder) }
        for name in FileTree.names(in: "/run") where name != "mesh" { FileTree.remove("/run" / name) }
        try mountMemory()
        let ipcNamespace = 0x800_0000
        system(.unshare, ipcNamespace)
    }

    /// Whether programs have left anything outside the disk.
    var hasChangedMemory: Bool { entriesInMemory != initialEntries }

    /// The name, the permissions and the size of each file.
    private var entriesInMemory: [Path] {
        func tree(_ path: Path) -> [Path] {
            guard let status = FileStatus(path: path, followsLinks: false), !volumes.contains(path) else {
                return [path]
            }
            guard status.kind == .directory else { return [path / "\(status.permissions) \(status.size)"] }
            // Every JVM makes this folder, and empties it at its end.
            let names: [Path] = FileTree.names(in: path).filter { $0 != "hsperfdata_mesh" }
            return [path / "\(status.permissions)"]
                + names.filter { path != "/run" || $0 != "mesh" }.flatMap { tree(path / $0) }
        }
        let uppers: [String] = overlays.indices.map { "\(Self.layers)/\($0)" }
        return (["/run"] + plainMemory + uppers).flatMap { tree("\($0)") }
    }

    // MARK: Questions

    /// Whether a path is outside all that programs can change, unless it leads through a link.
    func isReadOnly(_ path: Path) -> Bool {
        settings.hasDisk && settings.image == nil && path.isAbsolute
            && !["/run", "/tmp", "/var/tmp", "/dev", "/proc"].contains { path.bytes.starts(with: $0.utf8) }
    }

    func isOnDisk(_ name: Path) -> Bool {
        (["\(HostSettings.diskFolder)"] + volumes).contains { name.bytes.starts(with: ($0 / "").bytes) }
    }

    /// Whether a file with this real name comes from the machine, and so may differ on another one.
    func isInput(_ name: Path) -> Bool {
        if name.bytes.starts(with: HostSettings.filesFolder.utf8) { return true }
        return settings.image == nil && name.isAbsolute && !(settings.hasDisk && name.bytes.starts(with: "/run/".utf8))
            && !settings.configuration.contains { name == "/etc/\($0.name)" }
    }

    /// Applies to a mount and to all below it.
    private static func setReadOnly(_ isReadOnly: Bool, _ folder: String) throws(SetupError) {
        let (wholeTree, change): (Int, [Int]) = (0x8000, isReadOnly ? [1, 0, 0, 0] : [0, 1, 0, 0])
        try SetupError.check(
            system(.mount_setattr, OpenFlag.workingDirectory, folder, wholeTree, change, 8 * change.count),
            "make the file system read-only")
    }

    private static func mountMemory(at folder: String, options: String = "mode=1777") throws(SetupError) {
        try SetupError.check(system(.mount, "tmpfs", folder, "tmpfs", 0, options), "mount \(folder)")
    }

    private static func unmount(_ folder: String) {
        let detach = 2
        system(.umount2, folder, detach)
    }
}
