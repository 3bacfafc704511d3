import CLinux
import Glibc
import MeshCore

/// One end of a simulated TCP connection, which models only the behaviour that a process can observe.
final class Connection: Descriptor {
    private unowned let host: SimulatedHost
    let peer: NodeID
    private(set) var endpoints: Packet.Endpoints
    var needsAck: Bool

    /// The segments that the peer's process has not yet read, with their stream offsets.
    private var unread: [(offset: Int, bytes: Bytes)] = []
    private var sentCount = 0
    /// The time of the next retransmission, and the number of retransmissions so far.
    private var retransmitTime: Int64 = 0, retransmitCount = 0

    /// Segments that arrived out of order, by offset.
    private var outOfOrder: [Int: Bytes] = [:]
    private var arrived: [UInt8] = []
    private var arrivedCount = 0

    /// Whether the peer has ended its stream, this end is shut down for writing, and the descriptor is closed.
    private var hasEnded = false, isWriteShutDown = false, isClosed = false
    private var isBroken = false
    private var error: Int32 = 0

    private static let retransmitTimeout: Int64 = 200_000_000

    /// - Parameter caller: The ID of the endpoint that requested the connection, or 0 if this end requests it.
    init(_ host: SimulatedHost, to peer: NodeID, initiatedBy initiator: UInt64 = 0) {
        (self.host, self.peer) = (host, peer)
        endpoints = Packet.Endpoints(local: host.generator.next() | 1, remote: initiator)
        needsAck = initiator != 0
        super.init()
        host.connections.append(self)
    }

    private var isConnecting: Bool { endpoints.remote == 0 }
    private var sendWindow: Int { host.socketBufferBytes - (unread.first.map { sentCount - $0.offset } ?? 0) }

    /// Whether the host can discard the connection.
    var isOver: Bool { isBroken || (isClosed && (unread.isEmpty || retransmitCount > 8)) }

    override var events: UInt32 {
        if isBroken { return EPOLLIN.rawValue | EPOLLOUT.rawValue | EPOLLERR.rawValue | EPOLLHUP.rawValue }
        if isConnecting { return 0 }
        let readable = !arrived.isEmpty || hasEnded ? EPOLLIN.rawValue : 0
        return readable | (sendWindow > 0 || isWriteShutDown ? EPOLLOUT.rawValue : 0)
            | (hasEnded && isWriteShutDown ? EPOLLHUP.rawValue : 0)
    }

    // MARK: System calls

    func takeError() -> Int32 {
        defer { error = 0 }
        return error
    }

    func send(_ bytes: UnsafeRawBufferPointer) -> Int {
        if error != 0 { return -Int(takeError()) }
        guard !isBroken, !isWriteShutDown else { return -Int(EPIPE) }
        guard sendWindow > 0, !isConnecting else { return -Int(EAGAIN) }
        let count = host.shortened(min(sendWindow, bytes.count))
        if count > 0 { queue(Bytes(unsafe Array(bytes.prefix(count)))) }
        return count
    }

    func read(into buffer: UnsafeMutableRawBufferPointer) -> Int {
        if error != 0 { return -Int(takeError()) }
        guard !arrived.isEmpty else { return hasEnded || isBroken ? 0 : -Int(EAGAIN) }
        let count = host.shortened(min(buffer.count, arrived.count))
        unsafe buffer.copyBytes(from: arrived[..<count])
        arrived.removeFirst(count)
        needsAck = true
        return count
    }

    func shutDownWriting() {
        if !isWriteShutDown, !isConnecting, !isBroken { queue(Bytes()) }
        isWriteShutDown = true
    }

    override func close() {
        isClosed = true
        // As in TCP, closing with unread data sends a reset.
        if arrived.isEmpty { shutDownWriting() } else { reset() }
    }

    // MARK: Packets

    /// The number of segments at the end of the queue that have not been sent yet.
    private var newCount = 0

    private func queue(_ bytes: Bytes) {
        if unread.isEmpty { (retransmitTime, retransmitCount) = (host.now + Self.retransmitTimeout, 0) }
        // Coalesce the writes of one turn; the reader sees different boundaries anyway.
        if newCount > 0, !bytes.isEmpty, unread[unread.count - 1].bytes.count < 16 << 10 {
            unread[unread.count - 1].bytes.storage += bytes.slice
        } else {
            unread.append((sentCount, bytes))
            newCount += 1
        }
        sentCount += max(bytes.count, 1)
    }

    /// Sends new segments, and retransmits overdue ones with exponential backoff.
    func transmit() {
        guard !isBroken else { return }
        if needsAck { host.send(.ack(endpoints, read: arrivedCount - arrived.count), to: peer) }
        var parts = unread.suffix(newCount)
        if retransmitTime <= host.now, isConnecting || !unread.isEmpty {
            retransmitCount += 1
            retransmitTime = host.now + Self.retransmitTimeout << min(retransmitCount, 3)
            if isConnecting { host.send(.open(endpoints.local), to: peer) }
            parts = unread[...]
        }
        for part in parts { host.send(.data(endpoints, at: part.offset, part.bytes), to: peer) }
        (needsAck, newCount) = (false, 0)
    }

    func isAddressed(by theirs: Packet.Endpoints) -> Bool {
        theirs.remote == endpoints.local && (isConnecting || theirs.local == endpoints.remote)
    }

    func receive(_ packet: Packet) {
        if case .ack(let theirs, let read) = packet {
            endpoints.remote = theirs.local
            let done = unread.prefix { $0.offset + max($0.bytes.count, 1) <= read }.count
            unread.removeFirst(done)
            if done > 0 { (retransmitTime, retransmitCount) = (host.now + Self.retransmitTimeout, 0) }
        } else if case .data(let theirs, let offset, let bytes) = packet {
            endpoints.remote = theirs.local
            guard offset >= arrivedCount else { return needsAck = true }
            guard !isClosed || bytes.isEmpty else { return reset() }
            outOfOrder[offset] = bytes
            while let next = outOfOrder.removeValue(forKey: arrivedCount) {
                arrived += next.slice
                arrivedCount += max(next.count, 1)
                if next.isEmpty { (hasEnded, needsAck) = (true, true) }
            }
        }
    }

    func reset() {
        if !isConnecting { host.send(.reset(endpoints), to: peer) }
        abort()
    }

    /// Marks the connection as broken and discards received data that has not been read.
    func abort() {
        isBroken = true
        error = isConnecting ? ECONNREFUSED : ECONNRESET
        arrived = []
    }
}
