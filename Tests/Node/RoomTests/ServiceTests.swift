import MeshCore
import MeshRoom
import MeshTab
import Testing

@Suite("Messages, blocking and the log of commands in a tab")
struct ServiceTests {
    private static let head: [UInt8] = [0xff] + Array("mesh-log-1".utf8)

    private func pair(inboxes: [Bool]) -> TestPair {
        let tabs = inboxes.indices.map {
            TestPair.Host(key: TestRoom.key($0), signalling: "manual", hasInbox: inboxes[$0])
        }
        let pair = TestPair(tabs[0], tabs[1])
        pair.advance(ticks: 2)
        return pair
    }

    private func voter() -> TestPair.Host {
        let tab = TestPair.host(0)
        tab.advance(ticks: 10)
        tab.call("raft.create")
        tab.call("raft.follow")
        return tab
    }

    @Test(
        "No attempt of a direct message is confirmed until the page takes it", arguments: [false, true], [false, true])
    func receipts(isSenderNew: Bool, isTaken: Bool) {
        let pair = pair(inboxes: [isSenderNew, true])
        let (sender, receiver) = (pair.tabs[0], pair.tabs[1])
        let count = sender.replies.count
        sender.call("send", .field("data", .word("hello")), .field("to", sender.events("join")[0]))
        pair.advance(ticks: 36)
        #expect(sender.replies.count == count)
        if isTaken { receiver.call("message.take", .field("receipt", receiver.events("message")[0]["receipt"])) }
        pair.advance(ticks: 16)
        #expect(sender.replies.dropFirst(count) == [isTaken ? .null : .word("undeliverable")])
        #expect(receiver.events("message").count == 1)
        #expect(receiver.events("message.expired").count == (isTaken ? 0 : 1))
    }

    @Test("A sealed message is not sent to a tab that cannot open it")
    func olderReceiver() {
        let sender = pair(inboxes: [true, false]).tabs[0]
        let reply = sender.call(
            "send", .field("data", .word("a")), .field("to", sender.events("join")[0]), .field("sealed", .flag(true)))
        #expect(reply == .word("unsupported"))
    }

    @Test("A tab neither makes nor answers offers for a peer that it has blocked", arguments: [0, 1])
    func blockedOffers(side: Int) {
        let tabs = [TestPair.host(0), TestPair.host(1)]
        var writer = WireWriter()
        writer.fixed64(Room.id(of: TestRoom.key(1 - side)).rawValue)
        tabs[side].call("block", .field("peer", .bytes(Bytes(writer.take()))), .field("on", .flag(true)))
        TestPair(tabs[0], tabs[1]).advance(ticks: 4)
        #expect(!tabs[side].items.contains { $0[at: 0].isWord("rtc.create") })
    }

    @Test("A snapshot deletes the earlier one and the old segments, unless it is too large", arguments: [1, 1_000_001])
    func compaction(size: Int) {
        let tab = voter()
        for _ in 0..<33 {
            let start = tab.items.count
            tab.call("raft.propose", .field("command", .bytes(Bytes([UInt8](repeating: 1, count: 2_048)))))
            for item in tab.items[start...] where item[at: 2][at: 0].isWord("snapshot") {
                let state = CBOR.bytes(Bytes([UInt8](repeating: 2, count: size)))
                let reply = tab.call("raft.snapshot", .field("index", item[at: 2][at: 1]), .field("state", state))
                #expect(reply == (size == 1 ? .null : .word("too-large")))
            }
        }
        func stored(_ kind: UInt8) -> [UInt8] {
            (0...33).filter { tab.call("raft.get", .field("key", .bytes(Bytes(Self.head + [kind, $0])))) != .null }
        }
        #expect(stored(0) == Array((size == 1 ? 24 : 0)...32))
        #expect(stored(1) == (size == 1 ? [32] : []))
    }

    @Test("A log that has lost commands is reported, and is not written again")
    func lostCommands() {
        let tab = voter()
        #expect(tab.call("raft.propose", .field("command", .word("a"))) == .null)
        tab.call("raft.delete", .field("key", .bytes(Bytes(Self.head))))
        #expect(tab.call("raft.propose", .field("command", .word("b"))) == .word("outcome-unknown"))
        #expect(tab.items.filter { $0[at: 0].isWord("interrupted") }.map { $0[at: 2] } == [.word("store-damaged")])
        #expect(tab.call("raft.get", .field("key", .bytes(Bytes(Self.head)))) == .null)
    }
}
