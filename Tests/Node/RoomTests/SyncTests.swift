import MeshCore
import MeshTab
import Testing

@Suite("A sync between two tabs")
struct SyncTests {
    /// Two tabs with a link that carries a limited number of messages in each tick.
    private final class Pair {
        let tabs: [TestHost<Tab.NoServices>] = (0..<2).map { TestHost(key: TestRoom.key($0), signalling: "manual") }
        private var handledCounts: [Int] = [0, 0]
        /// The messages on their way to each tab.
        private var queues: [[CBOR]] = [[], []]

        func advance(messages limit: Int) {
            for side in 0..<2 {
                tabs[side].advance(ticks: 1)
                let arriving = Array(queues[side].prefix(limit))
                queues[side].removeFirst(arriving.count)
                tabs[side].step(arriving)
                while handledCounts[side] < tabs[side].items.count {
                    handledCounts[side] += 1
                    perform(tabs[side].items[handledCounts[side] - 1], of: side)
                }
            }
        }

        private func perform(_ item: CBOR, of side: Int) {
            let (name, connection) = (item[at: 0], CBOR.integer(1))
            if name.isWord("rtc.send") {
                queues[1 - side].append(.item("rtc.received", [connection, item[at: 2]]))
            } else if name.isWord("rtc.offer") || name.isWord("rtc.answer") {
                tabs[side].step([.item("rtc.described", [connection, .word("description")])])
            } else if name.isWord("rtc.accept") {
                let hash = CBOR.bytes(Bytes([UInt8](repeating: 1, count: 32)))
                for tab in tabs { tab.step([.item("rtc.opened", [connection, hash, hash])]) }
            } else if name.isWord("event"), item[at: 1].isWord("signal") {
                tabs[1 - side].call("signal.receive", .field("text", item[at: 2]["text"]))
            }
        }
    }

    @Test("It ends although the peer takes fewer messages in a tick than there are channels")
    func slowPeer() {
        let pair = Pair()
        for tab in pair.tabs {
            for number in 0..<24 {
                let edit = CBOR.item("n", [.list([]), .word("add"), .integer(1)])
                tab.call("channel.edit", .field("channel", .text(Bytes("c\(number)"))), .field("edits", .list([edit])))
            }
        }
        let first = pair.tabs[0]
        first.call("signal.connect", .field("key", CBOR(TestRoom.key(1))))
        first.call("sync", .field("timeout", .integer(30_000)))
        let count = first.replies.count
        var ticks = 0
        while ticks < 124, first.replies.dropFirst(count).allSatisfy({ $0 == .null }) {
            pair.advance(messages: 8)
            ticks += 1
        }
        #expect(first.replies.last?.elements.count == 1, "\(first.replies.suffix(1))")
    }
}
