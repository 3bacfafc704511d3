import Glibc
import MeshCore
import MeshRuntime

/// Sends datagrams that the node must refuse: stray, replayed and forged ones.
struct DatagramFlood {
    private let descriptor = socket(AF_INET, Int32(SOCK_DGRAM.rawValue), 0)
    private let context: AttackContext

    init(_ context: AttackContext) {
        self.context = context
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = context.port.bigEndian
        address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
        _ = unsafe withUnsafePointer(to: &address) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                unsafe connect(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
            }
        }
    }

    /// Sends `count` datagrams of each kind, no faster than the node receives them, and returns the numbers sent.
    func run(_ count: Int, against target: NodeUnderTest) -> [(reason: Refusal, sent: UInt64)] {
        defer { _ = close(descriptor) }
        // Reconnect periodically: an otherwise idle link times out, and its datagrams would then count as stray.
        for start in stride(from: 0, to: count, by: 5_000) {
            run(start..<min(start + 5_000, count), against: target)
        }
        return [.strayDatagram, .replayedDatagram, .forgedDatagram].map { ($0, UInt64(count)) }
    }

    /// Sends the datagrams of these rounds over one link.
    private func run(_ rounds: Range<Int>, against target: NodeUnderTest) {
        guard let link = HostileLink(to: context.port, context.trustedKey), link.secure(), link.sendHello(),
            let session = link.datagrams
        else { return }
        let good = session.seal([0])
        post(good)
        let before = target.counters.datagramsReceived
        for round in rounds {
            var forged = session.seal(context.noise(round, 20))
            forged[16 + round % (forged.count - 16)] ^= 0x80
            post(context.noise(round, round % 1_400))
            post(good)
            post(forged)
            // Do not overflow the socket buffer, because the node cannot refuse a datagram that the kernel dropped.
            let sent = UInt64(round - rounds.lowerBound) * 3
            wait { sent <= target.counters.datagramsReceived - before + 150 }
        }
        wait { target.counters.datagramsReceived - before >= UInt64(rounds.count) * 3 }
    }

    /// Waits for a condition for at most a few seconds, because the kernel may have dropped a datagram.
    private func wait(_ isDone: () -> Bool) {
        for _ in 0..<20_000 {
            if isDone() { return }
            usleep(100)
        }
    }

    private func post(_ bytes: [UInt8]) { _ = unsafe send(descriptor, bytes, bytes.count, 0) }
}

/// Opens connections that send nothing, or just enough to stay open.
struct IdleConnectionFlood {
    /// Opens `count` connections, a few hundred at a time, and returns how many succeeded.
    static func run(_ count: Int, _ context: AttackContext) -> Int {
        var held: [HostileLink] = []
        var opened = 0
        for round in 0..<count {
            guard let link = HostileLink(to: context.port, context.unknownKey) else { continue }
            // The start of a TLS handshake that is never completed.
            if round % 2 == 0 { link.sendRaw([22, 3, 1, 2, 0, 1]) }
            held.append(link)
            opened += 1
            if held.count > 300 { held.removeFirst(150) }
        }
        return opened
    }
}
