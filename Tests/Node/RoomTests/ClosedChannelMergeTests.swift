import MeshCore
import MeshTab
import RoomSimulation
import Testing

@Suite("Merging the closed channels of a profile's other tabs")
struct ClosedChannelMergeTests {
    private typealias Host = TestPair.Host

    private let channel = CBOR.Field.field("channel", .list([.word("plans"), CBOR(TestRoom.key(0))]))

    @discardableResult
    private func add(_ amount: Int64, in tab: Host) -> CBOR? {
        let edit = CBOR.item("stream", [.list([]), .word("add"), .integer(amount)])
        return tab.call("channel.edit", channel, .field("edits", .list([edit])))
    }

    private func sum(in tab: Host) -> Int64? {
        tab.call("channel.watch", channel, .field("stream", .word("stream")), .field("type", .word("counter")))
        return tab.lastValue?.number
    }

    private func assign(_ role: CBOR, in creator: Host) {
        let reply = creator.call("channel.assign", channel, .field("key", CBOR(TestRoom.key(1))), .field("role", role))
        #expect(reply == .null)
    }

    private func open(_ index: Int, _ stored: [Bytes] = [], others: [[Bytes]] = [], seconds: Int64 = 5_000) -> Host {
        Host(stored: stored, seconds: seconds, key: TestRoom.key(index), signalling: "manual", others: others)
    }

    @Test("Every start shows all that was saved, and only members write", arguments: 1...12 as ClosedRange<UInt64>)
    func generatedVisits(seed: UInt64) {
        let random = Random(seed: seed)
        var (databases, saved, isMember) = ([[Bytes]](repeating: [], count: 3), Int64(0), false)
        for visit in 0..<10 as Range<Int64> {
            func draw(_ count: Int, _ salt: UInt64) -> Int {
                Random.index(in: count, from: random.bits(Random.Purpose(1), UInt64(visit), salt))
            }
            // These tabs are open at the same time, and have no link.
            let before = (databases: databases, saved: saved, isMember: isMember)
            for index in 0..<3 where draw(3, UInt64(index)) > 0 {
                let others = (0..<3).filter { $0 != index }.map { before.databases[$0] }
                let tab = open(index, databases[index], others: others, seconds: 1_000 * (visit + 1))
                #expect(sum(in: tab) == before.saved)
                let (amount, mayWrite) = (1 << (3 * visit + Int64(index)) as Int64, index < (before.isMember ? 2 : 1))
                #expect(add(amount, in: tab) == (mayWrite ? .null : .word("forbidden")))
                if mayWrite { saved += amount }
                // Long enough for a compaction.
                if draw(4, 3) == 0 { tab.advance(ticks: 2_600) }
                if index == 0, !isMember, draw(2, 4) == 0 {
                    assign(.word("writer"), in: tab)
                    isMember = true
                }
                databases[index] = tab.stored
            }
        }
        let last = open(3, others: databases, seconds: 20_000)
        #expect(sum(in: last) == saved && saved > 0)
        #expect(open(3, last.stored, others: databases, seconds: 20_000).stored == last.stored)
    }

    @Test("A merge keeps a former writer's edits that the creator had seen, and brings back no withdrawn one")
    func removal() {
        let first = open(0)
        assign(.word("writer"), in: first)
        let writer = open(1, others: [first.stored])
        add(1, in: writer)
        let creator = open(0, first.stored, others: [writer.stored], seconds: 6_000)
        assign(.null, in: creator)
        add(10, in: writer)
        #expect(sum(in: open(0, creator.stored, others: [writer.stored])) == 1)
        #expect(sum(in: open(2, others: [creator.stored, writer.stored])) == 1)
        #expect(sum(in: open(2, others: [writer.stored, creator.stored])) == 1)
        let removed = open(1, writer.stored, others: [creator.stored])
        #expect(sum(in: removed) == 11 && add(100, in: removed) == .word("forbidden"))
    }

    @Test("A copy does not count for a sync until its tab is a member, which then continues from it")
    func copyOfOutsider() {
        let creator = open(0)
        add(1, in: creator)
        let pair = TestPair(creator, open(1, others: [creator.stored]))
        add(10, in: creator)
        for (count, shown) in [(0, 1), (1, 11)] as [(Int, Int64)] {
            pair.advance(ticks: 24)
            let name = CBOR.list([.word("plans"), CBOR(TestRoom.key(0))])
            creator.call("sync", .field("timeout", .integer(9_000)), .field("channels", .list([name])))
            pair.tabs[1].call("sync", .field("timeout", .integer(9_000)), .field("channels", .list([])))
            pair.advance(ticks: 40)
            #expect(creator.replies.last?.elements.count == count && creator.replies.last?.content == nil)
            #expect(pair.tabs[1].replies.last?.elements.count == 1)
            #expect(sum(in: pair.tabs[1]) == shown)
            assign(.word("writer"), in: creator)
        }
    }
}
