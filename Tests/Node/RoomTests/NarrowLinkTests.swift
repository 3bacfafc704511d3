import MeshCore
import MeshTab
import Testing

@Suite("Tabs on a narrow link")
struct NarrowLinkTests {
    private static let value: Bytes = Bytes((0..<100_000).map { UInt8(truncatingIfNeeded: $0 / 251) })

    /// Returns linked tabs, of which the first is the only replica and the only voter.
    private func pair(kibibytesPerSecond: Int) -> TestPair {
        let pair = TestPair()
        pair.advance(ticks: 10)
        for method in ["storage.create", "raft.create"] as [StaticString] { pair.tabs[0].call(method) }
        pair.advance(ticks: 2)
        pair.bytesPerTick = kibibytesPerSecond << 8
        return pair
    }

    /// Waits for a condition, for at most three times as long as the value takes, and expects that the link survives.
    private func expect(on pair: TestPair, at location: SourceLocation = #_sourceLocation, _ condition: () -> Bool) {
        var ticks = 0
        while ticks < 3 * Self.value.count / (pair.bytesPerTick ?? 1) + 20, !condition() {
            pair.advance(ticks: 4)
            ticks += 4
        }
        #expect(condition(), sourceLocation: location)
        #expect(pair.tabs.allSatisfy { $0.events("leave").isEmpty }, sourceLocation: location)
    }

    @Test("Large messages arrive, in one direction and in both", arguments: [1, 8], [1, 2])
    func messages(rate: Int, senderCount: Int) {
        let pair = pair(kibibytesPerSecond: rate)
        for tab in pair.tabs.prefix(senderCount) { tab.call("send", .field("data", .bytes(Self.value))) }
        expect(on: pair) {
            pair.tabs.suffix(senderCount).allSatisfy { $0.events("message").map { $0["data"].content } == [Self.value] }
        }
    }

    @Test("A large direct message arrives", arguments: [1, 8])
    func direct(rate: Int) {
        let pair = pair(kibibytesPerSecond: rate)
        pair.tabs[0].call("send", .field("data", .bytes(Self.value)), .field("to", pair.tabs[0].events("join")[0]))
        expect(on: pair) { pair.tabs[1].events("message").map { $0["data"].content } == [Self.value] }
    }

    @Test("Large edits arrive", arguments: [1, 8])
    func edits(rate: Int) {
        let pair = pair(kibibytesPerSecond: rate)
        for tab in pair.tabs { _ = tab.watch("log") }
        pair.advance(ticks: 8)
        for _ in 0..<5 { pair.tabs[0].edit("append", .bytes(Self.value.part(0..<20_000))) }
        expect(on: pair) { pair.tabs[1].items.flatMap { $0[at: 2]["entries"].elements }.count == 5 }
    }

    @Test("Large values of the shared state arrive", arguments: [1, 8])
    func state(rate: Int) {
        let pair = pair(kibibytesPerSecond: rate)
        for key in 0..<5 as Range<UInt8> {
            pair.tabs[0].call(
                "state.set", .field("key", .bytes(Bytes([key]))), .field("value", .bytes(Self.value.part(0..<20_000))))
        }
        expect(on: pair) { pair.tabs[1].events("state").count == 5 }
    }

    @Test("A newcomer gets a long history and a large state", arguments: [1, 8], [false, true])
    func newcomer(rate: Int, isState: Bool) {
        let tabs = [TestPair.host(0), TestPair.host(1)]
        for tab in tabs { _ = tab.watch("log") }
        for key in 0..<20 as Range<UInt8> {
            let value = CBOR.bytes(Self.value.part(0..<5_000))
            if isState {
                tabs[0].call("state.set", .field("key", .bytes(Bytes([key]))), .field("value", value))
            } else {
                tabs[0].edit("append", value)
            }
        }
        tabs[0].advance(ticks: 8)
        let pair = TestPair(tabs[0], tabs[1], bytesPerTick: rate << 8)
        expect(on: pair) {
            (isState ? tabs[1].events("state") : tabs[1].items.flatMap { $0[at: 2]["entries"].elements }).count == 20
        }
    }

    @Test(
        "A read of the Raft store succeeds if its reply takes less than 10 s, and fails otherwise", arguments: [8, 16])
    func raft(rate: Int) {
        let pair = pair(kibibytesPerSecond: rate)
        pair.tabs[0].call("raft.put", .field("key", .word("k")), .field("value", .bytes(Self.value)))
        let count = pair.tabs[1].replies.count
        pair.tabs[1].call("raft.get", .field("key", .word("k")))
        expect(on: pair) { pair.tabs[1].replies.count > count }
        #expect(pair.tabs[1].replies.last == (rate < 10 ? .word("unavailable") : .bytes(Self.value)))
    }
}
