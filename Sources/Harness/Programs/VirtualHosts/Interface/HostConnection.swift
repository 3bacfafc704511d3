import CTracer
import MeshCore
import Synchronization

/// The end in `mesh` of the channel to a host's tracer; all processes of the host end with it.
package final class HostConnection {
    /// The socket to the ``HostServer``, which starts with the first host.
    private static let server: Mutex<Descriptor?> = Mutex(nil)

    private var channel: Channel?
    private let preparedDisk: PreparedDisk?
    private let privateFolders: [String]
    private(set) var tracerID: Int = 0
    private var failure: String = "its tracer ended unexpectedly"
    private let affinity: ProcessorAffinity?

    package init(_ settings: HostSettings) {
        (preparedDisk, privateFolders) = (settings.preparedDisk, settings.privateFolders)
        affinity = settings.hiddenSockets == nil ? ProcessorAffinity.acquire() : nil
        guard let (near, far) = Self.socketPair() else {
            failure =
                system(.getpid) < 0 ? "processes can be simulated only on Linux for x86-64" : "too many open files"
            return
        }
        let id: Int? = Self.server.withLock { server in
            if server == nil { server = Self.startServer() }
            guard let server, mesh_send_descriptor(server.number, far.number) == 0 else { return nil }
            system(.sendto, server, [settings.isolation], 8, MessageFlag.noSignal)
            let reply = Buffer(count: 8)
            return system(.recvfrom, server, reply, 8, MessageFlag.waitAll) == 8 ? reply[0] : nil
        }
        withExtendedLifetime(far) {}
        guard let id, id > 0 else {
            failure = id.map(HostServer.explanation) ?? "mesh could not start itself as /proc/self/exe"
            return
        }
        tracerID = id
        affinity?.apply(to: id)
        channel = Channel(near)
        channel?.send(settings)
        let greeting: HostResponse? = channel?.receive()
        guard case .failed(let reason)? = greeting?.events.first else { return }
        (channel, failure) = (nil, reason)
    }

    package func exchange(_ request: HostRequest) -> HostResponse {
        channel?.send(request)
        if let preparedDisk, request.actions.contains(.reuseSetup) {
            channel?.send(descriptor: preparedDisk.folder)
            channel?.send(preparedDisk.result)
        }
        return channel?.receive() ?? HostResponse(events: [.failed(failure)])
    }

    /// The processes of the host, with the numbers by which other programs of this machine know them.
    package var processes: [(id: Int, command: String)] {
        let namespace = Path("/proc/\(tracerID)/ns/pid").target
        return FileTree.names(in: "/proc").compactMap { Int($0.bytes.text) }.sorted().compactMap { id in
            let command = Path("/proc/\(id)/cmdline").content.dropLast().map { $0 == 0 ? 32 : $0 }
            let isOfHost = id != tracerID && !command.isEmpty && Path("/proc/\(id)/ns/pid").target == namespace
            return isOfHost ? (id, command.text) : nil
        }
    }

    /// The folder in which this process sees the files of the host.
    package var root: String { "/proc/\(tracerID)/root" }

    /// The threads of the host's processes: for each id on the host, that on this machine.
    package var threadIDs: [Int: Int] {
        var ids: [Int: Int] = [:]
        for (process, _) in processes {
            for name in FileTree.names(in: "/proc/\(process)/task") {
                let lines = ("/proc/\(process)/task" / name / "status").content.text.split(separator: "\n")
                let inner: Substring? = lines.first { $0.hasPrefix("NSpid") }?.split(separator: "\t").last
                if let inner = inner.flatMap({ Int($0) }) { ids[inner] = Int(name.bytes.text) }
            }
        }
        return ids
    }

    /// The upper layers of its ``Overlays``.
    var memory: Descriptor? { Descriptor(opening: "/proc/\(tracerID)/fd/\(Overlays.descriptor)") }

    /// What the programs have changed in ``HostSettings/privateFolders``.
    package var changes: FileChanges { memory.map { FileChanges(in: $0, folders: privateFolders) } ?? FileChanges() }

    /// When a real file or its name last changed, in nanoseconds since 1970; `nil` if it does not exist.
    package static func changeDate(ofFile path: String) -> Int? { FileStatus(path: "\(path)")?.changeDate }

    /// A text that changes whenever a regular file does; `nil` if there is none.
    package static func stamp(ofFile path: String) -> String? {
        guard let status = FileStatus(path: "\(path)"), status.kind == .regular else { return nil }
        var digest: Digest = Digest()
        for number in [status.id.inode, status.size, status.modificationDate, status.changeDate] { digest.mix(number) }
        return String(digest.description.prefix(16))
    }

    private static func socketPair() -> (Descriptor, Descriptor)? {
        // A read from a stream would wake the sender, which doubles the task switches of a step.
        Descriptor.pair { system(.socketpair, SocketKind.unix, SocketKind.packets | OpenFlag.closeOnExec, 0, $0) }
    }

    private static func startServer() -> Descriptor? {
        guard let (near, far) = socketPair() else { return nil }
        let id: Int = far.withWord { unsafe mesh_spawn_self(HostServer.argument, $0) }
        guard id > 0 else { return nil }
        mesh_await_at_exit(id, near.number)
        return near
    }
}
