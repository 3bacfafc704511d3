import MeshCore
import MeshTab
import Testing

@Suite("What the calls of a tab promise")
struct PromiseTests {
    private typealias Host = TestPair.Host

    private static let long = Bytes((0..<70_000).map { UInt8(97 + $0 % 26) })

    private func edits(_ edits: [CBOR], in tab: Host) -> CBOR? {
        tab.call("channel.edit", .field("channel", .word("doc")), .field("edits", .list(edits)))
    }

    private func edit(_ kind: StaticString, _ arguments: CBOR..., at path: [Bytes] = []) -> CBOR {
        .item("stream", [.list(path.map { .bytes($0) }), .word(kind)] + arguments)
    }

    private func linkedPair(bytesPerTick: Int? = nil) -> TestPair {
        let pair = TestPair()
        pair.advance(ticks: 12)
        pair.bytesPerTick = bytesPerTick
        return pair
    }

    @Test("Edits of several batches are stored in one commit, and a peer shows them at once")
    func largeEdit() {
        let pair = linkedPair(bytesPerTick: 16 << 10)
        let (writer, reader) = (pair.tabs[0], pair.tabs[1])
        writer.edit("type", .integer(0), .word("old"))
        _ = reader.watch("text")
        pair.advance(ticks: 20)
        let (commitCount, reportCount) = (writer.stored.count, reader.items.count { $0[at: 0].isWord("value") })
        let replacement = [edit("erase", .integer(0), .integer(3)), edit("type", .integer(0), .bytes(Self.long))]
        #expect(edits(replacement, in: writer) == .null && writer.stored.count == commitCount + 1)
        pair.advance(ticks: 30)
        #expect(reader.lastValue == .bytes(Self.long))
        #expect(reader.items.count { $0[at: 0].isWord("value") } == reportCount + 1)
    }

    @Test("A peer that types while a large call arrives slowly shows none of it before the end")
    func typingDuringLargeEdit() {
        let pair = linkedPair(bytesPerTick: 1 << 10)
        let (writer, reader) = (pair.tabs[0], pair.tabs[1])
        _ = reader.watch("text")
        pair.advance(ticks: 20)
        writer.edit("type", .integer(0), .bytes(Self.long))
        var arrived: Set<Int> = []
        for typed in 1...20 {
            pair.advance(ticks: 8)
            reader.edit("type", .integer(0), .word("!"))
            arrived.insert((reader.lastValue?.content?.count ?? 0) - typed)
        }
        #expect(arrived == [0, Self.long.count])
    }

    @Test("A large call with one impossible edit changes nothing")
    func refusal() {
        let tab = TestPair.host(0)
        let insertion = edit("type", .integer(0), .bytes(Self.long))
        #expect(
            edits([insertion, edit("place", .integer(0), .list([.bytes(Self.long)]))], in: tab) == .word("too-large"))
        #expect(edits([insertion, edit("drop", .integer(5), .integer(1))], in: tab) == .word("bad-argument"))
        #expect(tab.watch("text") == .bytes("") && tab.stored.isEmpty)
        #expect(tab.edit("type", .integer(0), .word("a")) == .null)
    }

    @Test("A key is deleted with all that it holds, whatever the size")
    func largeDeletion() {
        let tab = TestPair.host(0)
        let writes = (0..<400).map { edit("write", .word("v"), at: ["key", Self.long.part(0..<100 + $0)]) }
        #expect(edits(writes + [edit("type", .integer(0), .bytes(Self.long), at: ["key"])], in: tab) == .null)
        #expect(tab.watch("map")?.elements.count == 1)
        #expect(tab.edit("clear", .word("key")) == .null && tab.lastValue == .list([]))
    }

    @Test(
        "A flush ends when the peer has the broadcasts, and fails if the link carries nothing", arguments: [0, 8 << 10])
    func flush(bytesPerTick: Int) {
        let pair = linkedPair(bytesPerTick: bytesPerTick)
        let (sender, receiver) = (pair.tabs[0], pair.tabs[1])
        #expect(sender.call("send", .field("data", .bytes(Self.long))) == .null && sender.call("flush") == nil)
        let count = sender.replies.count
        for _ in 0..<130 where sender.replies.count == count { pair.advance(ticks: 1) }
        #expect(sender.replies.dropFirst(count) == [bytesPerTick == 0 ? .word("undeliverable") : .null])
        #expect(receiver.events("message").count == (bytesPerTick == 0 ? 0 : 1))
    }

    @Test("A sync counts a peer only if that has the channel")
    func sync() {
        let pair = linkedPair()
        pair.tabs[0].edit("add", .integer(1))
        for count in [0, 1] {
            pair.tabs[0].call("sync", .field("timeout", .integer(9_000)), .field("channels", .list([.word("doc")])))
            pair.advance(ticks: 24)
            #expect(pair.tabs[0].replies.last?.elements.count == count && pair.tabs[0].replies.last != .null)
            _ = pair.tabs[1].watch("counter")
        }
    }

    @Test("Shared state refuses a write that no peer would accept, until the clock is corrected")
    func clock() {
        let pair = linkedPair()
        for (skew, result) in [(120_000_000, .word("clock")), (0, .null)] as [(Int64, CBOR)] {
            pair.tabs[0].skew = skew
            pair.advance(ticks: 28)
            #expect(pair.tabs[0].call("state.set", .field("key", .word("k")), .field("value", .word("v"))) == result)
        }
        for tab in pair.tabs { #expect(tab.events("problem").count { $0["code"].isWord("clock") } == 1) }
    }

    @Test("A tab merges what another has stored, compacted or not", arguments: [0, 2_600])
    func merge(idleTicks: Int) {
        let (own, other) = (TestPair.host(0), TestPair.host(1))
        own.edit("add", .integer(1))
        for amount in [10, 100] as [Int64] {
            other.edit("add", .integer(amount))
            other.edit("write", .bytes(Self.long.part(0..<Int(amount))))
            if amount == 10 { other.advance(ticks: idleTicks) }
        }
        other.call("state.set", .field("key", .word("k")), .field("value", .word("v")))
        let merged = Host(stored: own.stored, others: [other.stored, ["damaged"]])
        #expect(merged.items.count { $0[at: 0].isWord("unmerged") } == 1)
        let next = Host(stored: merged.stored)
        #expect(next.watch("counter") == .integer(111) && next.events("state").count == 1)
        #expect(Host(stored: merged.stored, others: [other.stored]).stored == merged.stored)
    }
}
