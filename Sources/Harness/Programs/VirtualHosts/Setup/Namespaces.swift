/// Gives a new host its user, its name, its address and its view of the file system.
enum Namespaces {
    /// The user of a host with a disk, whoever runs `mesh`; databases refuse to run as root.
    static let userNumber: Int = 1_000

    /// Returns the mounts, and the index of the interface that has the address.
    static func prepare(_ settings: HostSettings, _ owner: Owner?) throws(SetupError) -> (Mounts, interface: Int) {
        if let owner {
            let inner = settings.hasDisk ? Owner(user: userNumber, group: userNumber) : owner
            let isMapped =
                Path("/proc/self/setgroups").write("deny")
                && Path("/proc/self/uid_map").write("\(inner.user) \(owner.user) 1")
                && Path("/proc/self/gid_map").write("\(inner.group) \(owner.group) 1")
            try SetupError.check(isMapped ? 0 : Errno.permission, "map the user")
        }
        let name = HostAddress.name(of: settings.address)
        try SetupError.check(system(.sethostname, name, name.utf8.count), "set the host name")
        let mounts = try Mounts(settings)
        if settings.lastProcessID > 0 { Path("/proc/sys/kernel/ns_last_pid").write("\(settings.lastProcessID)") }
        return (mounts, NetworkInterface.add(address: settings.address))
    }
}

extension HostSettings {
    /// The files in `/etc` that name hosts and users.
    var configuration: [(name: String, text: String)] {
        // Programs that try only the first address of a name must find the servers that listen only in IPv4.
        let names: [String] = hosts.map { address in
            let (name, twin) = (HostAddress.name(of: address), Endpoint(address: address, port: 0, isIPv6: true))
            return "\(HostAddress.text(of: address)) \(name)\n\(twin.addressText) ip6-\(name)\n"
        }
        let files: [(name: String, text: String)] = [
            ("hosts", "127.0.0.1 localhost\n::1 ip6-localhost ip6-loopback\n" + names.joined()),
            ("hostname", HostAddress.name(of: address) + "\n"), ("resolv.conf", "nameserver 127.0.0.1\n"),
            ("nsswitch.conf", "passwd: files\ngroup: files\nhosts: files dns\n"),
        ]
        guard hasDisk else { return files }
        let user: Int = Namespaces.userNumber
        return files + [
            ("passwd", "root:x:0:0::/root:/bin/sh\nmesh:x:\(user):\(user)::/tmp:/bin/sh\n"),
            ("group", "root:x:0:\nmesh:x:\(user):\n"),
        ]
    }
}
