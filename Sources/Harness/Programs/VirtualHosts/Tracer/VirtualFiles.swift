/// An object that the tracer emulates, and that a program holds as one end of a pair of Unix sockets.
///
/// The kernel therefore shares, inherits, polls and closes it like any descriptor.
class VirtualFile {
    /// The tracer's end; `nil` once either side has closed.
    var end: Descriptor?
    /// The position in the order of creation.
    var number: Int = 0
    private var isRaised: Bool = false

    /// The type of the pair's sockets.
    var pairType: Int { SocketKind.stream }

    /// Makes the program's end readable.
    func raise() {
        if !isRaised { end?.send([0]) }
        isRaised = true
    }

    func lower(through descriptor: Descriptor) {
        if isRaised { descriptor.receive(count: 1) }
        isRaised = false
    }
}

/// A `signalfd`.
final class SignalFile: VirtualFile {
    var signals: Int = 0
    weak var process: TracedProcess?
}

/// A `timerfd`.
final class TimerFile: VirtualFile {
    var expirations: Int = 0
}

/// The virtual files of a host.
final class VirtualFiles {
    /// The `epoll` descriptor that reports what programs do with their ends.
    let changes: Descriptor
    var signalFiles: [SignalFile] = []
    private let buffer: Buffer = Buffer(count: 12 * 256)
    private var byInode: [Int: VirtualFile] = [:]
    /// The sockets to which the programs' ends are connected, by type.
    private var listeners: [Int: Descriptor] = [:]

    init() throws(SetupError) {
        guard let changes = Descriptor(system(.epoll_create1, OpenFlag.closeOnExec)) else {
            throw SetupError(text: "too many open files")
        }
        self.changes = changes
        for type in [SocketKind.stream, SocketKind.packets] {
            let number = try SetupError.check(system(.socket, SocketKind.unix, type | OpenFlag.closeOnExec), "listen")
            listeners[type] = Descriptor(number)
            system(.bind, number, Self.address(type), Self.address(type).count)
            system(.listen, number, 16)
        }
    }

    /// A name in the abstract namespace, which belongs to this host.
    private static func address(_ type: Int) -> [UInt8] { [1, 0, 0] + Array("mesh\(type)".utf8) }

    subscript(status: FileStatus) -> VirtualFile? { status.kind == .socket ? byInode[status.id.inode] : nil }

    /// Connects a program's new Unix socket to the tracer.
    func add(_ file: VirtualFile, _ descriptor: Descriptor) {
        guard let inode = descriptor.status?.id.inode, let listener = listeners[file.pairType] else { return }
        let address = Self.address(file.pairType)
        guard system(.connect, descriptor, address, address.count) == 0,
            let end = Descriptor(system(.accept4, listener, 0, 0, OpenFlag.closeOnExec))
        else { return }
        (file.end, file.number) = (end, byInode.count)
        byInode[inode] = file
        if let file = file as? SignalFile { signalFiles.append(file) }
        let (add, edgeTriggered) = (1, 1 << 31)
        let event = [UInt8](PollEvent.readable | PollEvent.writable | edgeTriggered, size: 4) + [UInt8](inode, size: 8)
        system(.epoll_ctl, changes, add, end, event)
    }

    /// Returns the files that programs have written, read or closed, in the order of their creation.
    func takeChanged() -> [VirtualFile] {
        let entries = buffer.prefix(12 * system(.epoll_wait, changes, buffer, 256, 0))
        return stride(from: 4, to: entries.count, by: 12).compactMap { byInode[entries.field(at: $0)] }
            .sorted { $0.number < $1.number }
    }
}

extension Tracer {
    /// Replaces the present call by one that opens the program's end of a file, and returns that descriptor.
    func open(_ file: VirtualFile, in thread: TracedThread, flags: Int) -> Int {
        let type = file.pairType | flags & (OpenFlag.nonblocking | OpenFlag.closeOnExec)
        let number = execute(thread, .socket, [SocketKind.unix, type, 0])
        if number >= 0, let descriptor = thread.descriptor(number) { files.add(file, descriptor) }
        return number
    }

    /// The virtual file that an argument of the present call names, with the program's end of it.
    func virtualFile(_ thread: TracedThread, _ argument: Int) -> (file: VirtualFile, descriptor: Descriptor)? {
        guard let descriptor = thread.descriptor(thread[argument]), let status = descriptor.status else { return nil }
        return files[status].map { ($0, descriptor) }
    }

    /// Reacts to what programs have done with virtual files, and returns whether there was anything.
    @discardableResult
    func serviceFiles() -> Bool {
        let changed = files.takeChanged()
        for file in changed {
            if let socket = file as? Socket {
                network.service(socket, at: now)
            } else if file.end?.poll(0).has(PollEvent.hangUp) == true {
                file.end = nil
                timers.removeAll { $0.file === file }
                files.signalFiles.removeAll { $0 === file }
            }
        }
        return !changed.isEmpty
    }
}
