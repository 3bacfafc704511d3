import MeshCore
import Testing
import VirtualHosts

/// Two ends of a connection on a network that loses, duplicates and reorders, with readers that are often slow.
private struct Conversation {
    var ends: [TCPConnection]
    var unsent: [[UInt8]]
    var received: [[UInt8]] = [[], []]
    var flying: [(time: Int, to: Int, packet: Packet)] = []
    var now = 0
    var lossPercent: Int
    private let seed: UInt64
    private var count: UInt64 = 0

    init(seed: UInt64, lossPercent: Int, texts: [[UInt8]]) {
        let places = [1, 2].map { Endpoint(address: HostAddress.node($0), port: 80) }
        ends = [0, 1].map {
            TCPConnection(from: places[$0], to: places[1 - $0], number: 1, isAccepting: $0 == 1, at: 0)
        }
        (self.seed, self.lossPercent, unsent) = (seed, lossPercent, texts)
    }

    private mutating func number(below bound: Int) -> Int {
        count += 1
        return Int(Random.number(below: UInt64(bound), from: Random.further(seed, count)))
    }

    /// Returns whether anything is left to do.
    mutating func step() -> Bool {
        for side in 0..<2 { act(side) }
        let hasWork = (0..<2).contains { !ends[$0].inbound.isEmpty || ends[$0].room > 0 }
        now = (flying.map(\.time) + ends.map(\.deadline) + [hasWork ? now + 50_000_000 : .max]).min() ?? .max
        guard now < .max else { return false }
        for (time, side, packet) in flying where time == now {
            if ends[side].state != .closed {
                ends[side].receive(packet, at: now)
            } else if packet.kind != .reset {
                ends[side].packets.append(packet.reply(.reset))
            }
        }
        flying.removeAll { [now] in $0.time == now }
        for side in 0..<2 where ends[side].deadline <= now { ends[side].expire(at: now) }
        return true
    }

    private mutating func act(_ side: Int) {
        let length = min(ends[side].room, unsent[side].count, 1 << number(below: 19))
        ends[side].write(Array(unsent[side].prefix(length)))
        unsent[side].removeFirst(length)
        if unsent[side].isEmpty { ends[side].close() }
        if number(below: 20) == 0 {
            received[side] += ends[side].inbound
            ends[side].inbound = []
        }
        ends[side].transmit(at: now)
        for packet in ends[side].packets {
            for _ in 0..<(number(below: 10) == 0 ? 2 : 1) where number(below: 100) >= lossPercent {
                flying.append((now + 1 + number(below: 30_000_000), 1 - side, packet))
            }
        }
        ends[side].packets = []
    }
}

@Suite("The TCP of virtual hosts")
struct TCPConnectionTests {
    private let text = (0..<600_000).map { UInt8(truncatingIfNeeded: $0 % 251) }

    @Test("Both streams arrive whole and in order, and both ends close", arguments: [0, 5, 20])
    func delivers(lossPercent: Int) {
        for seed in UInt64(1)...24 {
            let texts = [text.count, 1, 0, 20_000, 16_384].map { Array(text.prefix($0)) }
            let chosen = [texts[Int(seed % 5)], texts[Int(seed / 5)]]
            var conversation = Conversation(seed: seed, lossPercent: lossPercent, texts: chosen)
            while conversation.step() {}
            let isWhole = conversation.received == chosen.reversed()
            #expect(isWhole, "seed \(seed)")
            #expect(conversation.ends.allSatisfy { $0.state == .closed && $0.error == nil }, "seed \(seed)")
        }
    }

    @Test("Only the end that closes first lingers")
    func lingers() {
        var conversation = Conversation(seed: 1, lossPercent: 0, texts: [[], text])
        while conversation.step() {}
        #expect(conversation.ends.map(\.mustLinger) == [true, false])
    }

    @Test("Without any answer, connecting ends after 127 s as in Linux")
    func givesUp() {
        var conversation = Conversation(seed: 1, lossPercent: 100, texts: [[], []])
        while conversation.ends[0].state == .connecting, conversation.step() {}
        #expect(conversation.now == 127_000_000_000)
        #expect(conversation.ends[0].error == -110)
    }
}
