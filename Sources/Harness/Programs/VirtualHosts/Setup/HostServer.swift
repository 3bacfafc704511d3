import CTracer

/// The process that forks a tracer for each virtual host.
///
/// It is a second instance of the executable, because only a process with one thread can fork safely. Each tracer is
/// process 1 of its own namespaces, so the kernel kills a host's programs with it. A tracer dies with the server, and
/// the server with `mesh`. Each waits for its children, or `time` would not count them.
package enum HostServer {
    static let argument: String = "--serve-virtual-hosts"

    /// The real date at which the first host was needed.
    static let start: Int = FileIdentities.realDate

    /// The namespaces of mounts, host names, IPC, processes and the network.
    private static let namespaces: Int = 0x6c02_0000
    private static let userNamespace: Int = 0x1000_0000, mountNamespace: Int = 0x2_0000
    /// The milliseconds for which an exit waits for hosts to end; one that was never closed does not.
    private static let exitWait: Int = 100

    /// Becomes the server if this process was started as one; call it before any thread starts.
    package static func runIfRequested() {
        guard CommandLine.arguments.dropFirst().first == argument else { return }
        _ = start
        let setName = 15
        system(.prctl, setName, "mesh-host")
        system(.close_range, 4, Int(UInt32.max))
        // As root, the thread that has started this process may have reset its own priority.
        let nicenessBase: Int = 20
        system(.setpriority, 0, 0, nicenessBase - system(.getpriority, 0, system(.getppid)))
        while let socket = Descriptor(mesh_receive_descriptor(3)) {
            reapTracers()
            let isolation: Int = Int.reading { system(.read, 3, $0, 8) }.word
            guard isolation == 0 else {
                if system(.fork) == 0 { forkTracer(Channel(socket), within: isolation) }
                continue
            }
            var owner: Owner? = Owner(user: system(.geteuid), group: system(.getegid))
            var id = system(.clone, namespaces | userNamespace | Signal.child)
            if id < 0, owner?.user == 0 {
                owner = nil
                id = system(.clone, namespaces | Signal.child)
            }
            if id == 0 { runTracer(Channel(socket), owner) }
            system(.write, 3, [id], 8)
        }
        for _ in 0..<exitWait where reapTracers() { system(.nanosleep, [0, Time.millisecond], 0) }
        system(.exit_group, 0)
    }

    /// Makes a sibling that sees the files of an ``Isolation``, and ends this process.
    private static func forkTracer(_ channel: Channel, within isolation: Int) {
        let (handle, sameParent) = (system(.pidfd_open, isolation), 0x8000)
        var id: Int = system(.setns, handle, userNamespace | mountNamespace)
        if id < 0 { id = system(.setns, handle, mountNamespace) }
        if id == 0 { id = system(.clone, namespaces | sameParent | Signal.child) }
        if id == 0 { runTracer(channel, nil) }
        system(.write, 3, [id], 8)
        system(.exit_group, 0)
    }

    /// Returns whether one is still running.
    @discardableResult
    private static func reapTracers() -> Bool {
        var result: Int
        repeat { result = system(.wait4, -1, 0, WaitFlag.noHang) } while result > 0
        return result == 0
    }

    private static func endPrograms() {
        // Only in the host's own namespace does -1 stand for its programs.
        guard system(.getpid) == 1 else { return }
        system(.kill, -1, Signal.kill)
        while system(.wait4, -1, 0, WaitFlag.allChildren) != Errno.noChild {}
    }

    /// Explains why namespaces could not be made.
    static func explanation(_ error: Int) -> String {
        "this system does not allow user namespaces (error \(-error)); on Ubuntu, set the sysctl "
            + "kernel.apparmor_restrict_unprivileged_userns to 0, and start a container with --privileged"
    }

    private static func runTracer(_ channel: Channel, _ owner: Owner?) {
        defer { system(.exit_group, 0) }
        let setParentDeathSignal = 1
        system(.prctl, setParentDeathSignal, Signal.kill)
        system(.close, 3)
        // The kernel need not prepare a signal at each stop.
        let notAtStops = 1
        system(.rt_sigaction, Signal.child, [0, notAtStops, 0, 0], 0, 8)
        guard let settings: HostSettings = channel.receive() else { return }
        do throws(SetupError) {
            let tracer = try Tracer(settings, owner)
            mesh_catch_alarms()
            if settings.hiddenSockets == nil { tracer.restartTimer() }
            channel.send(HostResponse())
            while let request: HostRequest = channel.receive() {
                if request.actions.contains(.reuseSetup), let folder = channel.receiveDescriptor() {
                    tracer.preparedDisk = channel.receive().map { PreparedDisk($0, folder: folder) }
                }
                channel.send(tracer.step(request))
            }
            endPrograms()
        } catch {
            channel.send(HostResponse(events: [.failed(error.text)]))
        }
    }
}

/// The user who runs `mesh`, or who owns a file.
struct Owner: Equatable {
    var user: Int
    var group: Int
}

/// Why a host cannot start.
struct SetupError: Error {
    var text: String

    /// Throws if a call failed.
    @discardableResult
    static func check(_ result: Int, _ what: String) throws(SetupError) -> Int {
        guard result < 0 else { return result }
        if result == Errno.permission || result == Errno.access {
            throw SetupError(text: HostServer.explanation(result))
        }
        let need = result == Errno.notImplemented ? "; processes need Linux 5.12 or later" : ""
        throw SetupError(text: "cannot \(what) (error \(-result))\(need)")
    }
}
