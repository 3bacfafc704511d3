import MeshCore
import Simulator

/// Makes clocks jump back and forth, like the strobe of Jepsen's clock nemesis.
extension BasicRun {
    mutating func beginJitter(of nodes: [NodeID], within bound: Interval) {
        let first: UInt64 = faults.count
        begin(nodes) { .jitter($0, bound: bound) }
        for number in first..<faults.count { scheduleJitter(number) }
    }

    /// Makes the next jump of a fault, unless it has ended.
    mutating func performJitter(_ number: UInt64) {
        guard case .jitter(let node, let bound)? = faults.entries.first(where: { $0.number == number })?.fault else {
            return
        }
        jitterClock(of: node, within: bound)
        scheduleJitter(number)
    }

    /// Sets a clock to the other side of the time that it would show without jitter; a bound of zero restores that.
    mutating func jitterClock(of node: NodeID, within bound: Interval) {
        let bits: UInt64 = random.bits(.clockJitter, node.rawValue, UInt64(bitPattern: now.nanoseconds))
        let distance: Interval = Random.interval(bound / 2, bound, from: bits)
        let previous: Interval = faults.jitterOffsets[node] ?? .zero
        let offset: Interval = previous > .zero ? .zero - distance : distance
        faults.jitterOffsets[node] = offset
        jumpClock(of: node, by: offset - previous)
    }

    /// The pace is a guess: from within one round trip to about one heartbeat.
    private mutating func scheduleJitter(_ number: UInt64) {
        let bits: UInt64 = random.bits(.clockJitter, 0, UInt64(bitPattern: now.nanoseconds))
        agenda.add(.jitter(number), at: now + Random.interval(.milliseconds(1), .milliseconds(100), from: bits))
    }
}

extension Random.Purpose {
    fileprivate static var clockJitter: Random.Purpose { Random.Purpose(0x2031) }
}
