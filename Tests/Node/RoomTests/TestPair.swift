import MeshCore
import MeshTab

/// Two tabs with manual signalling, and a link that loses nothing.
final class TestPair {
    typealias Host = TestHost<Tab.AllServices>

    let tabs: [Host]
    /// The bytes that the link carries in each direction in a tick; `nil` if messages arrive at once.
    var bytesPerTick: Int?
    private var cursors: [Int] = [0, 0]
    private var connections: [CBOR] = [.null, .null]
    /// The messages of each side that are on their way, and the bytes of the first that have been carried.
    private var queues: [(messages: Ring<CBOR>, carried: Int)] = [(Ring(), 0), (Ring(), 0)]

    static func host(_ index: Int) -> Host { Host(key: TestRoom.key(index), signalling: "manual") }

    init(_ first: Host = host(0), _ second: Host = host(1), bytesPerTick: Int? = nil) {
        (tabs, self.bytesPerTick) = ([first, second], bytesPerTick)
        first.call("signal.connect", .field("key", CBOR(TestRoom.key(1))))
        settle()
    }

    /// Performs the items of both tabs until there are no more.
    func settle() {
        while let side = tabs.indices.first(where: { cursors[$0] < tabs[$0].items.count }) {
            cursors[side] += 1
            let time = tabs.map { $0.microseconds }.max() ?? 0
            for tab in tabs { tab.microseconds = time }
            perform(tabs[side].items[cursors[side] - 1], of: side)
        }
    }

    func advance(ticks: Int) {
        for _ in 0..<ticks {
            for tab in tabs { tab.advance(ticks: 1) }
            settle()
            for side in tabs.indices {
                queues[side].carried += bytesPerTick ?? 0
                while let size = queues[side].messages.first?.content?.count, size <= queues[side].carried {
                    queues[side].carried -= size
                    deliver(queues[side].messages.popFirst() ?? .null, of: side)
                }
                if queues[side].messages.isEmpty { queues[side].carried = 0 }
            }
            settle()
        }
    }

    private func deliver(_ message: CBOR, of side: Int) {
        tabs[1 - side].step([.item("rtc.received", [connections[1 - side], message])])
    }

    private func perform(_ item: CBOR, of side: Int) {
        let (tab, other) = (tabs[side], tabs[1 - side])
        switch item[at: 0].content ?? Bytes() {
        case "rtc.create": connections[side] = item[at: 1]
        case "rtc.offer", "rtc.answer": tab.step([.item("rtc.described", [item[at: 1], .word("description")])])
        case "rtc.accept" where !tab.items.contains { $0[at: 0].isWord("rtc.linked") }:
            let hashes = (0..<2).map { CBOR.bytes(Bytes([UInt8](repeating: UInt8($0), count: 32))) }
            for index in 0..<2 {
                tabs[index].step([.item("rtc.opened", [connections[index], hashes[index], hashes[1 - index]])])
            }
        case "rtc.send":
            if bytesPerTick == nil { deliver(item[at: 2], of: side) } else { queues[side].messages.append(item[at: 2]) }
        case "event" where item[at: 1].isWord("signal"):
            other.call("signal.receive", .field("text", item[at: 2]["text"]))
        case _: break
        }
    }

    func changeMedia() {
        tabs[0].step([.item("rtc.negotiate", [connections[0]])])
        settle()
    }
}

extension TestHost {
    /// The values of the events of this name.
    func events(_ name: StaticString) -> [CBOR] {
        items.filter { $0[at: 0].isWord("event") && $0[at: 1].isWord(name) }.map { $0[at: 2] }
    }
}
