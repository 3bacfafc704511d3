import CLinux
import Glibc
import MeshCore

/// The object behind an open file descriptor.
class Descriptor {
    var name: String { "\(type(of: self))" }
    /// The epoll events that are ready: readable, writable or failed.
    var events: UInt32 { 0 }

    /// Called when the process closes the descriptor or exits.
    func close() {}
}

/// A stream socket that is listening or not yet connected.
final class Listener: Descriptor {
    /// The connections that have not been accepted yet.
    var waiting: [Connection] = []

    override var events: UInt32 { waiting.isEmpty ? 0 : EPOLLIN.rawValue }
    override func close() { for connection in waiting { connection.reset() } }
}

/// A datagram socket.
final class DatagramSocket: Descriptor {
    private var arrived: [(bytes: Bytes, sender: Int)] = []

    override var events: UInt32 { EPOLLOUT.rawValue | (arrived.isEmpty ? 0 : EPOLLIN.rawValue) }

    func arrive(_ bytes: Bytes, from sender: Int) { if arrived.count < 100 { arrived.append((bytes, sender)) } }

    func receive() -> (bytes: Bytes, sender: Int)? { arrived.isEmpty ? nil : arrived.removeFirst() }
}

/// An open file or folder.
final class OpenFile: Descriptor {
    let inode: FileSystem.Inode
    let path: String
    /// The file offset for `read` calls.
    var position = 0
    override var name: String { path }

    init(_ inode: FileSystem.Inode, _ path: String) {
        self.inode = inode
        self.path = path
    }
}

/// An eventfd, which wakes an event loop.
final class EventFD: Descriptor {
    var isSignalled = false
    override var events: UInt32 { isSignalled ? EPOLLIN.rawValue : 0 }
}

/// An epoll instance: the descriptors that an event loop waits for.
final class Epoll: Descriptor {
    typealias Entry = (events: UInt32, userData: UInt64)

    private var entries: [Int: Entry] = [:]

    func control(_ operation: Int32, _ number: Int, _ events: UInt32, _ userData: UInt64) -> Int {
        switch operation {
        case EPOLL_CTL_DEL: return entries.removeValue(forKey: number) == nil ? -Int(ENOENT) : 0
        case EPOLL_CTL_ADD where entries[number] != nil: return -Int(EEXIST)
        case EPOLL_CTL_MOD where entries[number] == nil: return -Int(ENOENT)
        case _:
            entries[number] = (events, userData)
            return 0
        }
    }

    /// The events that are ready; closed descriptors are ignored, as in epoll.
    private func ready(_ process: SimulatedProcess) -> [Entry] {
        entries.compactMap { number, entry in
            let wanted = entry.events | EPOLLERR.rawValue | EPOLLHUP.rawValue
            let events = (process.descriptors[number]?.events ?? 0) & wanted
            return events == 0 ? nil : (events, entry.userData)
        }
    }

    /// Waits for events and returns them in random order; a negative `milliseconds` means no timeout.
    func wait(_ milliseconds: Int, _ process: SimulatedProcess) -> [Entry] {
        let end = milliseconds < 0 ? nil : process.host.now + Int64(milliseconds) * 1_000_000
        process.wait(until: end) { !self.ready(process).isEmpty }
        return process.isDead
            ? [] : ready(process).sorted { $0.userData < $1.userData }.shuffled(using: &process.host.generator)
    }
}
