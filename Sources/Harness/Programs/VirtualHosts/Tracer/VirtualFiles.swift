/// An object that the tracer emulates, and that a program holds as one end of a pair of Unix sockets.
///
/// The kernel therefore shares, inherits, polls and closes it like any descriptor.
class VirtualFile {
    /// The tracer's end; `nil` once either side has closed.
    var end: Descriptor?
    /// The position in the order of creation.
    var number: Int = 0
    /// The program's end.
    fileprivate(set) var id: FileID?
    /// Whether the program may have written or closed since the tracer last read all.
    var mayHaveOutput: Bool = true
    /// Whether the program has shut its end for writing, so that an end of file follows its bytes.
    fileprivate(set) var hasEndedOutput: Bool = false
    /// The set that reports the program's changes, until it also reports its reads.
    fileprivate var changes: EventSet?
    /// Where the program has got its end.
    fileprivate weak var opener: TracedProcess?
    fileprivate var openedAs: Int = 0
    private var isRaised: Bool = false

    /// The type of the pair's sockets.
    var pairType: Int { SocketKind.stream }

    /// From now on, reports the file as changed when the program has read from it.
    func watchReads() {
        guard let end, let id else { return }
        changes.take()?.control(.modify, end.number, events: VirtualFiles.events | PollEvent.writable, key: id.inode)
    }

    /// Makes the program's end poll as failed once the tracer's is closed, unless the program has moved it.
    func leaveError() {
        // A Unix socket has an error if its peer closes with unread data.
        if let descriptor = opener?.threads.first?.descriptor(openedAs), descriptor.status?.id == id {
            descriptor.send([0])
        }
    }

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
    fileprivate static let events: Int = PollEvent.readable | PollEvent.peerClosed | EventSet.edgeTriggered

    /// Reports what programs do with their ends.
    let changes: EventSet
    var signalFiles: [SignalFile] = []
    private var byInode: [Int: VirtualFile] = [:]
    /// The sockets to which the programs' ends are connected, by type.
    private var listeners: [Int: Descriptor] = [:]

    init() throws(SetupError) {
        changes = try EventSet()
        for type in [SocketKind.stream, SocketKind.packets] {
            let number = try SetupError.check(system(.socket, SocketKind.unix, type | OpenFlag.closeOnExec), "listen")
            listeners[type] = Descriptor(number)
            system(.bind, number, Self.address(type), Self.address(type).count)
            system(.listen, number, 16)
        }
    }

    /// How the names of those sockets begin.
    static let namePrefix: String = "mesh-virtual-"

    /// A name in the abstract namespace, which belongs to this host.
    private static func address(_ type: Int) -> [UInt8] { [1, 0, 0] + Array("\(namePrefix)\(type)".utf8) }

    subscript(status: FileStatus) -> VirtualFile? { status.kind == .socket ? byInode[status.id.inode] : nil }

    func contains(inode: Int) -> Bool { byInode[inode] != nil }

    /// Connects a program's new Unix socket to the tracer.
    func add(_ file: VirtualFile, _ descriptor: Descriptor) {
        guard let id = descriptor.status?.id, let listener = listeners[file.pairType] else { return }
        let address = Self.address(file.pairType)
        guard system(.connect, descriptor, address, address.count) == 0,
            let end = Descriptor(system(.accept4, listener, 0, 0, OpenFlag.closeOnExec))
        else { return }
        (file.end, file.number, file.id, file.changes) = (end, byInode.count, id, changes)
        byInode[id.inode] = file
        if let file = file as? SignalFile { signalFiles.append(file) }
        changes.control(.add, end.number, events: Self.events, key: id.inode)
    }

    /// Returns the files that programs have written, read or closed, in the order of their creation.
    func takeChanged() -> [VirtualFile] {
        var changed: [VirtualFile] = []
        for (inode, events) in changes.takeReady() {
            guard let file = byInode[inode] else { continue }
            if events.has(~PollEvent.writable) { file.mayHaveOutput = true }
            if events.has(PollEvent.peerClosed | PollEvent.hangUp) { file.hasEndedOutput = true }
            changed.append(file)
        }
        return changed.count > 1 ? changed.sorted { $0.number < $1.number } : changed
    }
}

extension Tracer {
    /// Replaces the present call by one that opens the program's end of a file, and returns that descriptor.
    func open(_ file: VirtualFile, in thread: TracedThread, flags: Int) -> Int {
        let type = file.pairType | flags & (OpenFlag.nonblocking | OpenFlag.closeOnExec)
        let number = execute(thread, .socket, [SocketKind.unix, type, 0])
        if number >= 0, let descriptor = thread.descriptor(number) { files.add(file, descriptor) }
        (file.opener, file.openedAs) = (thread.process, number)
        return number
    }

    /// The virtual file that the present call names, with the program's end of it.
    func virtualFile(_ thread: TracedThread) -> (file: VirtualFile, descriptor: Descriptor)? {
        guard let descriptor = thread.file, let status = descriptor.status else { return nil }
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
                removeTimers { $0.file === file }
                files.signalFiles.removeAll { $0 === file }
            }
        }
        return !changed.isEmpty
    }
}
