import MeshCore
import MeshTab
import Testing

@Suite("A tab that has not reached its peers")
struct UnreachedPeerTests {
    private typealias Whole = TestHost<Tab.AllServices>

    /// How the tab comes to know of a peer.
    enum Situation: CaseIterable { case counted, introduced, introducedLater, hubLost, hubRestarted }

    private static let methods: [StaticString] = ["dht.get", "dht.put", "vault.get", "vault.put", "raft.create"]

    private func call(_ method: StaticString, on tab: Whole, name: StaticString = "k") -> CBOR? {
        tab.call(method, .field("key", .word(name)), .field("name", .word(name)), .field("value", .word("v")))
    }

    @Test("Calls wait for the hub")
    func beforeWelcome() {
        for method in Self.methods {
            let tab = Whole()
            #expect(call(method, on: tab) == nil && tab.welcome().lastReply == .null)
        }
    }

    @Test("It neither answers, writes nor creates a Raft group by itself", arguments: Situation.allCases)
    func knownPeer(situation: Situation) {
        let tab = Whole().welcome(peers: situation == .introducedLater ? 0 : 1)
        if situation == .introducedLater { #expect(call("dht.put", on: tab) == .null) }
        if situation != .counted { tab.introduce(TestRoom.key(1)) }
        if situation == .hubLost || situation == .hubRestarted { tab.closeHub() }
        tab.advance(ticks: 2)
        if situation == .hubRestarted { tab.welcome() }
        for method in Self.methods {
            #expect(call(method, on: tab) == nil)
            tab.advance(ticks: 41)
            #expect(tab.lastReply == .word("unavailable"))
        }
    }

    @Test("Calls go on once the hub says that the peer is gone")
    func absentPeer() {
        let tab = Whole().welcome(peers: 1)
        tab.introduce(TestRoom.key(1))
        tab.advance(ticks: 12)
        #expect(call("dht.put", on: tab) == nil)
        tab.reportAbsence(of: TestRoom.key(1))
        tab.advance(ticks: 1)
        #expect(tab.lastReply == .null)
    }

    @Test("After 2 s offline it reads the values of its own replica, and gives no other answer")
    func offlineReads() {
        let first = Whole().welcome()
        #expect(call("dht.put", on: first) == .null && call("vault.put", on: first) == .null)
        #expect(first.call("dht.put", .field("key", .word("deleted"))) == .null)
        let tab = Whole(stored: first.stored)
        tab.closeHub()
        #expect(call("dht.get", on: tab) == nil)
        tab.advance(ticks: 8)
        #expect(tab.lastReply == .bytes("v") && call("vault.get", on: tab) == .bytes("v"))
        for name in ["other", "deleted"] as [StaticString] {
            #expect(call("dht.get", on: tab, name: name) == .word("unavailable"))
            #expect(call("vault.get", on: tab, name: name) == .word("unavailable"))
        }
    }
}
