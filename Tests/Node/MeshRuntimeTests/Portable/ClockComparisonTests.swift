import MeshCore
import MeshRuntime
import Testing

@Suite("No single clock decides what time it is")
struct ClockComparisonTests {
    private let hour = Interval.seconds(3_600)
    private let start = Instant.zero + .seconds(1_700_000_000)

    private func reading(_ error: Interval) -> ClockReading { ClockReading(wall: start + error, elapsed: .zero) }

    private func comparison(own: Interval, _ peers: [Interval]) -> ClockComparison {
        var clocks = ClockComparison()
        for (index, error) in peers.enumerated() {
            clocks.note(start + error, of: NodeID(UInt64(index + 1)), since: .zero, at: reading(own))
        }
        return clocks
    }

    @Test("Any minority of wrong clocks is outvoted, and only those report an error", arguments: 3...7)
    func minority(count: Int) {
        for pattern in 0..<(1 << (2 * count)) {
            let errors = (0..<count).map { [.zero, .zero, hour, .zero - hour * 700][pattern >> (2 * $0) & 3] }
            guard errors.count(where: { $0 != .zero }) * 2 < count else { continue }
            var clocks = comparison(own: errors[0], Array(errors.dropFirst()))
            let verdict = clocks.verdict(at: reading(errors[0]))
            #expect(errors[0] + verdict.correction == .zero && errors[0] + verdict.cautiousCorrection == .zero)
            #expect((verdict.error != nil) == (errors[0] != .zero))
        }
    }

    @Test("Of two clocks that differ, both report an error, and data expires by the earlier")
    func tie() {
        var (fast, right) = (comparison(own: hour, [.zero]), comparison(own: .zero, [hour]))
        #expect(fast.verdict(at: reading(hour)).error == hour && right.verdict(at: reading(.zero)).error != nil)
        #expect(fast.verdict(at: reading(hour)).cautiousCorrection == .zero - hour)
        #expect(right.verdict(at: reading(.zero)).cautiousCorrection == .zero)
    }

    @Test("A jump takes effect only once a peer confirms it")
    func jump() {
        var clocks = comparison(own: .zero, [.zero])
        #expect(clocks.verdict(at: reading(.zero - hour)).cautiousCorrection == hour)
        #expect(clocks.verdict(at: reading(.zero - hour)).error == nil)
        var confirmed = clocks
        confirmed.note(start - hour, of: NodeID(1), since: .zero, at: reading(.zero - hour))
        #expect(confirmed.verdict(at: reading(.zero - hour)).correction == .zero)
        clocks.note(start, of: NodeID(1), since: .zero, at: reading(.zero - hour))
        #expect(clocks.verdict(at: reading(.zero - hour)).error == .zero - hour)
    }

    @Test("Nothing is erased before a peer has answered, nor on a single node just after a jump")
    func erasure() {
        var clocks = comparison(own: .zero, [])
        #expect(!clocks.verdict(at: reading(.zero)).confirmsDate(isAlone: false, at: .zero))
        #expect(clocks.verdict(at: reading(.zero)).confirmsDate(isAlone: true, at: .zero))
        #expect(!clocks.verdict(at: reading(hour)).confirmsDate(isAlone: true, at: .zero))
        #expect(clocks.verdict(at: reading(hour)).confirmsDate(isAlone: true, at: .zero + hour * 2))
    }

    @Test("A late answer is no wrong clock, and a wrong one is forgotten with its link")
    func delays() {
        var clocks = comparison(own: .zero, [])
        let later = ClockReading(wall: start + hour, elapsed: .zero + hour)
        clocks.note(start, of: NodeID(1), since: .zero, at: later)
        #expect(clocks.verdict(at: later).error == nil && clocks.verdict(at: later).cautiousCorrection == .zero)
        clocks = comparison(own: .zero, [hour])
        clocks.noteClosedLink(with: NodeID(1), at: reading(.zero))
        #expect(clocks.verdict(at: reading(.zero)) == ClockComparison.Verdict())
    }
}
