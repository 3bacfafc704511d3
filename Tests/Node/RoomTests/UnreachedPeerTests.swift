import MeshCore
import MeshTab
import Testing

@Suite("A tab that has not reached its peers")
struct UnreachedPeerTests {
    private typealias Whole = TestHost<Tab.AllServices>

    /// How the tab comes to know of a peer.
    enum Situation: CaseIterable { case counted, introduced, introducedLater, hubLost, hubRestarted }

    private static let creations: [StaticString] = ["storage.create", "raft.create"]
    private static let uses: [StaticString] = ["dht.get", "dht.put", "vault.get", "vault.put"]

    private func call(_ method: StaticString, on tab: Whole) -> CBOR? {
        tab.call(method, .field("key", .word("k")), .field("name", .word("n")), .field("value", .word("v")))
    }

    /// Makes a call that must not end at once, and returns how it ends.
    private func outcome(of method: StaticString, on tab: Whole) -> CBOR? {
        #expect(call(method, on: tab) == nil)
        let count = tab.replies.count
        // The DHT counts its own ticks, of which only one fires in each step.
        for _ in 0..<220 where tab.replies.count == count { tab.advance(ticks: 1) }
        return tab.replies.dropFirst(count).first
    }

    private func createReplicas(with others: Range<Int>, on tab: Whole) -> CBOR? {
        tab.call("storage.create", .field("keys", .list(others.map { CBOR(TestRoom.key($0)) })))
    }

    @Test("It creates neither replicas nor a Raft group while it knows of a peer", arguments: Situation.allCases)
    func knownPeer(situation: Situation) {
        let tab = Whole().welcome(peers: situation == .introducedLater ? 0 : 1)
        if situation != .counted { tab.introduce(TestRoom.key(1)) }
        if situation == .hubLost || situation == .hubRestarted { tab.closeHub() }
        tab.advance(ticks: 2)
        if situation == .hubRestarted { tab.welcome() }
        for method in Self.creations + Self.uses { #expect(outcome(of: method, on: tab) == .word("unavailable")) }
    }

    @Test("Creation goes on once the hub says that the peer is gone")
    func absentPeer() {
        let tab = Whole()
        #expect(call("raft.create", on: tab) == nil)
        tab.welcome(peers: 1).introduce(TestRoom.key(1))
        tab.advance(ticks: 12)
        #expect(tab.replies.isEmpty)
        tab.reportAbsence(of: TestRoom.key(1))
        tab.advance(ticks: 1)
        #expect(tab.replies == [.null])
    }

    @Test("A new tab that is alone does not take itself for the replica")
    func newTab() {
        for method in Self.uses { #expect(outcome(of: method, on: Whole().welcome()) == .word("no-replicas")) }
    }

    @Test("A minority of the replicas gives no definite answer, before or after a reload", arguments: [2, 3])
    func minority(replicaCount: Int) {
        let first = Whole().welcome()
        #expect(createReplicas(with: 1..<replicaCount, on: first)?.elements.count == replicaCount)
        for tab in [Whole(stored: first.stored).welcome(), first] {
            #expect(createReplicas(with: 0..<1, on: tab)?.elements.count == replicaCount)
            for method in Self.uses {
                #expect([.word("unavailable"), .word("outcome-unknown")].contains(outcome(of: method, on: tab)))
            }
        }
    }

    @Test("A sole replica works without its hub, and there are at most five")
    func offline() {
        let first = Whole().welcome()
        #expect(createReplicas(with: 1..<6, on: first) == .word("bad-argument"))
        #expect(createReplicas(with: 0..<1, on: first)?.elements.count == 1 && call("dht.put", on: first) == .null)
        let tab = Whole(stored: first.stored)
        #expect(call("dht.get", on: tab) == .bytes("v") && call("vault.put", on: tab) == .null)
    }
}
