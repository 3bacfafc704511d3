/// Gives a new host its user, its name, its address and its view of the file system.
enum Namespaces {
    /// The user of a host with a disk, whoever runs `mesh`; databases refuse to run as root.
    private static let userNumber: Int = 1_000
    private static let bind: Int = 0x5000

    static func prepare(_ settings: HostSettings, _ owner: Owner?) throws(SetupError) {
        if let owner {
            let inner = settings.hasDisk ? Owner(user: userNumber, group: userNumber) : owner
            let isMapped =
                Path("/proc/self/setgroups").write("deny")
                && Path("/proc/self/uid_map").write("\(inner.user) \(owner.user) 1")
                && Path("/proc/self/gid_map").write("\(inner.group) \(owner.group) 1")
            try SetupError.check(isMapped ? 0 : Errno.permission, "map the user")
        }
        let recursivelyPrivate = 0x4_4000
        try SetupError.check(system(.mount, 0, "/", 0, recursivelyPrivate), "make the mounts private")
        let name = HostAddress.name(of: settings.address)
        try SetupError.check(system(.sethostname, name, name.utf8.count), "set the host name")
        try replaceConfiguration(settings)
        if settings.hasDisk { try mountDisk(settings) }
        if !settings.privateFolders.isEmpty {
            // Copying the initial files needs the rest of /proc.
            try mountMemory(at: "/proc/sys")
            try Overlays.mount(settings, in: "/proc/sys")
            unmount("/proc/sys")
        }
        let withoutProgramsAndDevices = 14
        try SetupError.check(system(.mount, "proc", "/proc", "proc", withoutProgramsAndDevices), "mount /proc")
        if settings.lastProcessID > 0 { Path("/proc/sys/kernel/ns_last_pid").write("\(settings.lastProcessID)") }
        let folder = settings.hasDisk ? HostSettings.diskFolder : settings.folder
        try SetupError.check(system(.chdir, folder), "enter \(folder)")
        addAddress(settings.address)
    }

    /// Covers the files in `/etc` that name hosts and users.
    private static func replaceConfiguration(_ settings: HostSettings) throws(SetupError) {
        let hosts = settings.hosts.map { "\(HostAddress.text(of: $0)) \(HostAddress.name(of: $0))\n" }
        var files = [
            "hosts": "127.0.0.1 localhost\n" + hosts.joined(),
            "hostname": HostAddress.name(of: settings.address) + "\n",
            "resolv.conf": "nameserver 127.0.0.1\n", "nsswitch.conf": "passwd: files\ngroup: files\nhosts: files\n",
        ]
        if settings.hasDisk {
            files["passwd"] = "root:x:0:0::/root:/bin/sh\nmesh:x:\(userNumber):\(userNumber)::/tmp:/bin/sh\n"
            files["group"] = "root:x:0:\nmesh:x:\(userNumber):\n"
        }
        // The files need a place only until they are mounted, and /proc is about to be covered anyway.
        try mountMemory(at: "/proc")
        for (name, text) in files {
            Path("/proc/\(name)").write(text)
            let result = system(.mount, "/proc/\(name)", "/etc/\(name)", 0, bind)
            if name == "hosts" { try SetupError.check(result, "cover /etc/hosts") }
        }
        unmount("/proc")
        // The cache of the name service would answer with the real names.
        try? mountMemory(at: "/var/run/nscd")
    }

    private static func mountDisk(_ settings: HostSettings) throws(SetupError) {
        try SetupError.check(system(.chdir, settings.folder), "enter \(settings.folder)")
        let (recursive, readOnly) = (0x8000, 1)
        try SetupError.check(
            system(.mount_setattr, OpenFlag.workingDirectory, "/", recursive, [readOnly, 0, 0, 0], 32),
            "make the file system read-only")
        try mountMemory(at: "/run")
        for folder in ["/run/mesh", HostSettings.diskFolder, HostSettings.filesFolder, "/run/mesh/tmp"] {
            system(.mkdir, folder, 0o755)
        }
        try SetupError.check(system(.mount, ".", HostSettings.filesFolder, 0, bind), "mount \(settings.folder)")
        let size = settings.capacity > 0 ? ",size=\(settings.capacity)" : ""
        try mountMemory(at: HostSettings.diskFolder, options: "mode=700" + size)
        Path("\(HostSettings.assertionsFile)").write("")
        mountTemporaryFolders()
    }

    /// Forgets what a power failure erases outside the disk.
    static func clearMemory() {
        for folder in ["/tmp", "/run/mesh/tmp", "/var/tmp", "/dev/shm"] { unmount(folder) }
        mountTemporaryFolders()
        for name in FileTree.names(in: "/run") where name != "mesh" { FileTree.remove("/run" / name) }
        let ipcNamespace = 0x800_0000
        system(.unshare, ipcNamespace)
    }

    private static func mountTemporaryFolders() {
        for folder in ["/run/mesh/tmp", "/var/tmp", "/dev/shm"] { try? mountMemory(at: folder) }
        for folder in ["upper", "work"] { system(.mkdir, "/run/mesh/tmp/\(folder)", 0o777) }
        // An overlay keeps the programs and files in the real /tmp readable.
        let layers = "lowerdir=/tmp,upperdir=/run/mesh/tmp/upper,workdir=/run/mesh/tmp/work,userxattr"
        if system(.mount, "overlay", "/tmp", "overlay", 0, layers) < 0 { try? mountMemory(at: "/tmp") }
    }

    private static func mountMemory(at folder: String, options: String = "mode=1777") throws(SetupError) {
        try SetupError.check(system(.mount, "tmpfs", folder, "tmpfs", 0, options), "mount \(folder)")
    }

    private static func unmount(_ folder: String) {
        let detach = 2
        system(.umount2, folder, detach)
    }

    /// Lists the address among those of the interfaces, for programs that look; no packet uses them.
    private static func addAddress(_ address: Int) {
        guard let socket = Descriptor(system(.socket, SocketKind.internet, SocketKind.datagram)) else { return }
        func request(_ name: String, _ value: [UInt8]) -> Buffer {
            Buffer(Array(name.utf8) + [UInt8](zeros: 16 - name.utf8.count) + value + [UInt8](zeros: 24))
        }
        Path("/proc/sys/net/ipv6/conf/all/disable_ipv6").write("1")
        let (setFlags, setAddress) = (0x8914, 0x8916)
        system(.ioctl, socket, setFlags, request("lo", [1, 0]))
        system(.ioctl, socket, setAddress, request("lo:0", Endpoint(address: address, port: 0).socketAddress))
    }
}
