import CLinux
import Glibc
import MeshCore

/// Something that a process has opened.
class Descriptor {
    var name: String { "\(type(of: self))" }
    /// Whether it can be read or written, or is broken, in the terms of epoll.
    var events: UInt32 { 0 }

    /// The process closes it, or is gone.
    func close() {}
}

/// A socket for streams that listens, or has not connected yet.
final class Listener: Descriptor {
    /// Connections that nobody has accepted.
    var waiting: [Connection] = []

    override var events: UInt32 { waiting.isEmpty ? 0 : EPOLLIN.rawValue }
    override func close() { for connection in waiting { connection.reset() } }
}

/// A socket for datagrams.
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
    /// The position of plain reads.
    var position = 0
    override var name: String { path }

    init(_ inode: FileSystem.Inode, _ path: String) {
        self.inode = inode
        self.path = path
    }
}

/// A counter that wakes a loop.
final class Counter: Descriptor {
    var isRaised = false
    override var events: UInt32 { isRaised ? EPOLLIN.rawValue : 0 }
}

/// The descriptors that a loop waits for.
final class WatchList: Descriptor {
    typealias Entry = (events: UInt32, mark: UInt64)

    private var entries: [Int: Entry] = [:]

    func control(_ operation: Int32, _ number: Int, _ events: UInt32, _ mark: UInt64) -> Int {
        switch operation {
        case EPOLL_CTL_DEL: return entries.removeValue(forKey: number) == nil ? -Int(ENOENT) : 0
        case EPOLL_CTL_ADD where entries[number] != nil: return -Int(EEXIST)
        case EPOLL_CTL_MOD where entries[number] == nil: return -Int(ENOENT)
        case _:
            entries[number] = (events, mark)
            return 0
        }
    }

    /// What happens now; the system forgets what is closed.
    private func ready(_ process: Process) -> [Entry] {
        entries.compactMap { number, entry in
            let wanted = entry.events | EPOLLERR.rawValue | EPOLLHUP.rawValue
            let events = (process.descriptors[number]?.events ?? 0) & wanted
            return events == 0 ? nil : (events, entry.mark)
        }
    }

    /// Waits until something happens, and returns it in an order of chance; `milliseconds` below 0 have no end.
    func wait(_ milliseconds: Int, _ process: Process) -> [Entry] {
        let end = milliseconds < 0 ? nil : process.computer.now + Int64(milliseconds) * 1_000_000
        process.wait(until: end) { !self.ready(process).isEmpty }
        return process.isDead ? [] : ready(process).sorted { $0.mark < $1.mark }.shuffled(using: &process.computer.dice)
    }
}
