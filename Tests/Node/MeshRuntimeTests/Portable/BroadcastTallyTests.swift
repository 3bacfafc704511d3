import MeshCore
import MeshRuntime
import Testing

@Suite("A listener learns of exactly the broadcasts that it has missed")
struct BroadcastTallyTests {
    @Test("Also beside direct messages, at the end, and after a restart of the sender", arguments: 1...40)
    func gaps(seed: Int) throws {
        let (origin, random) = (NodeID(1), Random(seed: UInt64(seed)))
        var (listener, now) = (BroadcastTally(run: 1), Instant.zero)
        var (lostCount, reportedCount) = (0, 0)
        func pass(_ count: BroadcastTally.Count) throws {
            guard case .broadcasts(let decoded)? = PeerNotice(PeerNotice.broadcasts(count).content) else {
                throw WireError.invalid("another notice")
            }
            listener.receive(decoded, from: origin, at: now)
        }
        for run in UInt64(1)...3 {
            var sender = BroadcastTally(run: run)
            try pass(sender.own)
            for step in UInt64(1)...200 {
                now = now + .milliseconds(100)
                let (bits, id) = (
                    random.bits(Random.Purpose(1), run, step),
                    Broadcast.MessageID(origin: origin, number: run << 24 | step)
                )
                if step < 120, bits % 3 > 0 {
                    sender.noteSent(id)
                    if (bits >> 8) % 5 == 0 { lostCount += 1 } else { listener.noteArrival(id, at: now) }
                }
                if let count = sender.takeDueCount(peerCount: 1, at: now) { try pass(count) }
                reportedCount += listener.takeGaps(at: now).reduce(0) { $0 + $1.count }
                #expect(reportedCount <= lostCount)
            }
            #expect(reportedCount == lostCount && lostCount > 0)
        }
    }
}
