import CTracer

/// The process that forks a tracer for each virtual host.
///
/// It is a second instance of the executable, because only a process with one thread can fork safely. Each tracer is
/// process 1 of its own namespaces, so the kernel kills a host's programs with it. A tracer dies with the server, and
/// the server with `mesh`.
package enum HostServer {
    static let argument: String = "--serve-virtual-hosts"

    /// The namespaces of mounts, host names, IPC, processes and the network.
    private static let namespaces: Int = 0x6c02_0000
    private static let userNamespace: Int = 0x1000_0000

    /// Becomes the server if this process was started as one; call it before any thread starts.
    package static func runIfRequested() {
        guard CommandLine.arguments.dropFirst().first == argument else { return }
        let setName = 15
        system(.prctl, setName, "mesh-host")
        system(.close_range, 4, Int(UInt32.max))
        // The kernel reaps the children of a process that ignores this signal.
        system(.rt_sigaction, Signal.child, [1, 0, 0, 0], 0, 8)
        while let socket = Descriptor(mesh_receive_descriptor(3)) {
            var owner: Owner? = Owner(user: system(.geteuid), group: system(.getegid))
            var id = system(.clone, namespaces | userNamespace | Signal.child)
            if id < 0, owner?.user == 0 {
                owner = nil
                id = system(.clone, namespaces | Signal.child)
            }
            if id == 0 { runTracer(Channel(socket), owner) }
            system(.write, 3, [id], 8)
        }
        system(.exit_group, 0)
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
            tracer.restartTimer()
            channel.send(HostResponse())
            while let request: HostRequest = channel.receive() {
                if request.actions.contains(.reuseSetup), let folder = channel.receiveDescriptor() {
                    tracer.preparedDisk = channel.receive().map { PreparedDisk($0, folder: folder) }
                }
                channel.send(tracer.step(request))
            }
        } catch {
            channel.send(HostResponse(events: [.failed(error.text)]))
        }
    }
}

/// The user who runs `mesh`.
struct Owner {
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
