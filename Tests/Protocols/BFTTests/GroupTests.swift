import BFTSimulation
import MeshBFT
import MeshCore
import MeshCryptography
import Simulator
import Testing

@Suite("A group under Byzantine consensus")
struct GroupTests {
    @Test("A write at one node is read at another, and then no event is left", arguments: [1, 2, 4, 7])
    func writeAndRead(count: UInt64) {
        var group = Group(nodes: count, voters: Int(count))
        #expect(group.ask(.put(key: "k", value: "v"), at: 1) == .done)
        #expect(group.ask(.get(key: "k"), at: count) == .value("v"))
        let events = group.simulation.eventCount
        group.run(for: .seconds(3_600))
        #expect(group.simulation.eventCount == events)
        #expect(group[1].ledger.height == 2)
    }

    @Test("Six voters decide with five and not with four, although four are 2f + 1")
    func quorum() {
        var group = Group(nodes: 6, voters: 6)
        group.simulation.crash(NodeID(1))
        #expect(group.ask(.put(key: "k", value: "v"), at: 2) == .done)
        group.simulation.crash(NodeID(6))
        #expect(group.ask(.put(key: "k", value: "w"), at: 2) == nil)
    }

    @Test("Commands that arrive together share one block and its signatures")
    func batching() {
        var group = Group()
        for _ in 0..<64 { group.submit(.opaque("x"), at: 2) }
        group.run(for: .seconds(1))
        #expect(group.replies.count == 64 && group[1].ledger.height == 1)
        for node in group.simulation.nodes {
            let tally = group.simulation[node].tally
            #expect(tally.signatures <= 3 && tally.verifications <= 6)
        }
    }

    @Test("A session applies a command once, and no other origin can use or close it")
    func sessions() throws {
        var group = Group()
        guard case .session(let session) = group.ask(.openSession, at: 1) else { throw WireError.truncated }
        let stamp = Sessions.CommandID(session: session, sequence: 1, answeredUpTo: 0)
        #expect(group.ask(.put(key: "k", value: "stolen"), in: stamp, at: 2) == .refused(.expired))
        #expect(group.ask(.closeSession(session), at: 2) == .refused(.expired))
        let swap = KeyValueStore.Operation.compareAndSwap(key: "k", expected: nil, value: "v")
        #expect(group.ask(swap, in: stamp, at: 1) == .done)
        #expect(group.ask(swap, in: stamp, at: 1) == .done)
        #expect(group.ask(swap, at: 1) == .mismatch("v"))
    }

    @Test("A full store refuses writes until a key is deleted, and overwriting never fills it")
    func capacity() {
        var group = Group(storeBytes: 1 << 10)
        let value = Bytes([UInt8](repeating: 1, count: 600))
        for key: Bytes in ["a", "a", "a", "b"] { #expect(group.ask(.put(key: key, value: value), at: 1) == .done) }
        #expect(group.ask(.put(key: "c", value: "v"), at: 2) == .refused(.full))
        #expect(group.ask(.get(key: "b"), at: 3) == .value(value))
        #expect(group.ask(.delete(key: "a"), at: 3) == .done)
        #expect(group.ask(.put(key: "c", value: "v"), at: 2) == .done)
        #expect(group[4].ledger.appliedIndex == 8)
    }

    @Test("A node refuses what it could never have decided")
    func refusals() {
        var group = Group(nodes: 5)
        let longKey = Bytes([UInt8](repeating: 1, count: KeyValueStore.keyByteLimit + 1))
        group.submit(.request(KeyValueStore.Request(id: 0, .get(key: longKey))), at: 1)
        group.submit(.approval(epoch: 0, voters: [contact(1), KeyedNode(NodeID(2), key: contact(1).key)]), at: 1)
        group.submit(.opaque("not a voter"), at: 5)
        group.run(for: .seconds(1))
        #expect(group.replies.map { $0.result } == [nil, nil, nil])
        #expect(group[1].ledger.height == 0)
    }

    @Test("Voters change only once a quorum approves, and newcomers continue from a snapshot, also after restarts")
    func epochs() {
        var group = Group(nodes: 8)
        group.ask(.put(key: "k", value: "v"), at: 1)
        let approval = BFT.Entry.approval(epoch: 0, voters: (5...8).map { contact($0) })
        for voter: UInt64 in [1, 1, 2] { group.decide(approval, at: voter) }
        group.decide(.approval(epoch: 0, voters: [contact(4)]), at: 4)
        for voter: UInt64 in [2, 3, 4] { group.decide(.approval(epoch: 0, voters: []), at: voter) }
        group.decide(approval, at: 3)
        #expect(group[1].epoch == 0)
        group.decide(approval, at: 2)
        #expect((1...8).allSatisfy { group[$0].epoch == 1 })
        #expect(group.decide(.opaque("removed"), at: 1).map { $0.result == nil } == true)
        for node in group.simulation.nodes { group.simulation.crash(node) }
        for number: UInt64 in 5...8 { group.simulation.start(NodeID(number)) }
        #expect(group.ask(.get(key: "k"), at: 7) == .value("v"))
        #expect(group.decide(approval, at: 5)?.result == .mismatch(nil))
    }

    @Test("A node that was away catches up by blocks, or by a snapshot", arguments: [(1 << 20, 0), (1 << 10, 1)])
    func catchUp(checkpointBytes: Int, snapshots: Int) {
        var group = Group(checkpointBytes: checkpointBytes)
        group.simulation.crash(NodeID(4))
        for index in 0..<24 { group.ask(.put(key: Bytes("k\(index)"), value: "v"), at: 1) }
        group.simulation.start(NodeID(4))
        group.run(for: .seconds(5))
        #expect(group[4].ledger.store == group[1].ledger.store && group[4].ledger.store.count == 24)
        #expect(group.simulation[NodeID(4)].tally.installed == snapshots)
    }
}
