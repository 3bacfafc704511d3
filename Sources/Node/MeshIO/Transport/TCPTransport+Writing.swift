import Glibc
import MeshCore

// The write path, from a link's queue to its socket.
extension TCPTransport {
    /// Writes the queued bytes of all links.
    mutating func flushAll(into events: inout [TransportEvent]) {
        takeQueuedReports()
        guard !dirty.isEmpty else { return }
        let now = SystemClock.now.elapsed
        var taken: [Link] = []
        swap(&taken, &dirty)
        for link in taken {
            link.isDirty = false
            flush(link, at: now, into: &events)
            resume(link, at: now, into: &events)
        }
        // Reuse the array's memory, unless links were marked dirty meanwhile.
        taken.removeAll(keepingCapacity: true)
        if dirty.isEmpty { swap(&taken, &dirty) }
    }

    /// Encrypts and writes as many queued bytes as the socket accepts.
    mutating func flush(_ link: Link, at now: Instant, into events: inout [TransportEvent]) {
        guard link.phase != .closed, link.phase != .connecting else { return }
        while true {
            while link.session.isEstablished, link.waitingBytes > 0 {
                var count = 0
                let progress = link.session.write(link.outgoing, from: link.head, count: &count)
                link.head += count
                if progress == .waiting { break }
                guard progress == .done else { return disconnect(link, .brokenTLS, at: now, into: &events) }
            }
            link.compact()
            let written = unsafe link.session.withOutput { start, count in
                unsafe Glibc.send(link.descriptor, start, count, Int32(MSG_NOSIGNAL))
            }
            guard let written else { return waitForWritable(link, false, at: now) }
            if written > 0 {
                counters.bytesSent += UInt64(written)
                link.health.lastWriteProgress = now
            } else if errno == EAGAIN {
                return waitForWritable(link, true, at: now)
            } else if errno != EINTR {
                return closeLink(link, .system(errno), at: now, into: &events)
            }
        }
    }

    private mutating func waitForWritable(_ link: Link, _ isFull: Bool, at now: Instant) {
        guard link.waitsForWritable != isFull else { return }
        link.waitsForWritable = isFull
        link.health.lastWriteProgress = now
        poller.change(link.descriptor, tag: link.slot.tag, forReading: link.throttledUntil == nil, forWriting: isFull)
    }
}
