import MeshCore
import MeshTestKit
import Simulator
import Testing

private let hour = Interval.seconds(3_600)

extension GossipCluster {
    fileprivate mutating func jump(_ ids: some Sequence<UInt64>, hours: Int64) {
        for id in ids { simulation.jumpClock(of: NodeID(id), by: hour * hours) }
    }

    /// Writes a value and lets it spread.
    fileprivate mutating func write(_ key: Bytes, _ value: Bytes, at id: UInt64) {
        set(key, value, at: id)
        run(for: .seconds(3))
    }

    fileprivate func isEverywhere(_ key: Bytes, _ value: Bytes?) -> Bool {
        isConverged && replicaCount(of: key, value) == running.count
    }
}

/// Returns a cluster whose clocks were all two hours ahead while it wrote, and are correct again.
private func correctedCluster(_ count: Int, started: Int? = nil) -> GossipCluster {
    var cluster = GossipCluster(count, started: started)
    cluster.jump(1...UInt64(started ?? count), hours: 2)
    cluster.write("a", "1", at: 1)
    cluster.jump(1...UInt64(started ?? count), hours: -2)
    cluster.run(for: .seconds(5))
    return cluster
}

@Suite("Gossip after several clocks were wrong")
struct GossipSharedStampTests {
    @Test(
        "Writes made while all clocks were ahead survive, in their order",
        arguments: [[2, 2], [2, 5], [2, 2, 2], [5, 2, 3], [2, 2, 2, 2, 0], [2, 2, 0, 0, 0]] as [[Int64]], [false, true])
    func allAhead(offsets: [Int64], restarts: Bool) {
        var cluster = GossipCluster(offsets.count)
        cluster.write("gone", "1", at: 1)
        for (id, hours) in zip(1..., offsets) { cluster.jump([UInt64(id)], hours: hours) }
        let (slower, faster): (UInt64, UInt64) = offsets[0] <= offsets[1] ? (1, 2) : (2, 1)
        cluster.write("a", "first", at: slower)
        cluster.write("a", "second", at: faster)
        cluster.delete("gone", at: faster)
        for (id, hours) in zip(UInt64(1)..., offsets) {
            cluster.write(Bytes("own\(id)"), "1", at: id)
            if restarts { cluster.crash(id) }
            cluster.jump([id], hours: -hours)
            if restarts { cluster.start(id) }
        }
        cluster.run(for: .seconds(15))
        #expect(cluster.isEverywhere("a", "second") && cluster.isEverywhere("gone", nil))
        for id in 1...offsets.count { #expect(cluster.isEverywhere(Bytes("own\(id)"), "1")) }
        cluster.set("a", "third", at: UInt64(offsets.count))
        cluster.run(for: .seconds(1))
        #expect(cluster.isEverywhere("a", "third"))
        #expect(cluster.log.faults.isEmpty)
    }

    @Test("Nodes whose clocks all fell behind by different amounts accept each other's writes")
    func allBehind() {
        var cluster = GossipCluster(3)
        cluster.jump(1...3, hours: 10)
        cluster.write("a", "1", at: 1)
        for id in 1...3 as ClosedRange<UInt64> { cluster.jump([id], hours: -Int64(id)) }
        cluster.write("a", "2", at: 3)
        cluster.write("b", "1", at: 2)
        #expect(cluster.isEverywhere("a", "2") && cluster.isEverywhere("b", "1"))
    }

    @Test("A node that joins later gets the values and the tombstones of expired ones")
    func lateJoiner() {
        var cluster = correctedCluster(3, started: 2)
        cluster.command(.setExpiring(key: "lease", value: "held", for: .seconds(100)), at: 1)
        cluster.run(for: .seconds(95))
        #expect(cluster.isEverywhere("lease", "held"))
        cluster.run(for: .seconds(10))
        cluster.start(3)
        cluster.run(for: .seconds(10))
        #expect(cluster.isEverywhere("a", "1") && cluster.isEverywhere("lease", nil))
    }

    @Test("Above a watermark, the later of two concurrent writes still wins")
    func concurrentWrites() {
        var cluster = correctedCluster(2)
        cluster.partition([[1], [2]])
        for turn in 0..<20 { cluster.set("a", Bytes("earlier\(turn)"), at: 2) }
        cluster.run(for: .seconds(1))
        cluster.write("a", "later", at: 1)
        cluster.heal()
        cluster.run(for: .seconds(5))
        #expect(cluster.isEverywhere("a", "later"))
    }

    @Test("Above a watermark, the drift limit still rejects a clock that is further ahead")
    func stillProtected() {
        var cluster = correctedCluster(3)
        cluster.jump([3], hours: 5)
        cluster.write("a", "fast", at: 3)
        #expect(cluster.replicaCount(of: "a", "1") == 2)
    }

    @Test("A restamped write does not return from a peer that the poll missed", arguments: [false, true])
    func missedReplica(restarts: Bool) {
        var cluster = GossipCluster(3)
        cluster.jump(1...2, hours: 2)
        cluster.write("a", "old", at: 1)
        cluster.partition([[1, 3], [2]])
        cluster.jump(1...2, hours: -2)
        cluster.run(for: .seconds(10))
        #expect(cluster[3].value(of: "a") == "old")
        cluster.write("a", "new", at: 1)
        if restarts {
            cluster.crash(1)
            cluster.start(1)
        }
        cluster.heal()
        cluster.run(for: .seconds(10))
        #expect(cluster.isEverywhere("a", "new"))
    }

    @Test(
        "A restamped write stays above the one it replaced, whatever the clock did since",
        arguments: [1, 2] as [UInt64])
    func severalOffsets(firstWriter: UInt64) {
        var cluster = GossipCluster(2)
        cluster.jump(1...2, hours: 10)
        cluster.write("a", "old", at: firstWriter)
        cluster.jump([1], hours: 2)
        cluster.write("a", "new", at: 1)
        cluster.jump([1], hours: 3)
        cluster.run(for: .seconds(3))
        cluster.jump([1], hours: -5)
        cluster.run(for: .seconds(10))
        #expect(cluster.isEverywhere("a", "new"))
    }

    @Test("A clock that is corrected in two steps restamps twice")
    func twoCorrections() {
        var cluster = GossipCluster(2)
        cluster.write("a", "old", at: 2)
        cluster.jump([1], hours: 7)
        cluster.write("a", "new", at: 1)
        for hours in [-2, -5] as [Int64] {
            cluster.jump([1], hours: hours)
            cluster.run(for: .seconds(5))
        }
        #expect(cluster.isEverywhere("a", "new"))
    }

    @Test("A fast clock does not shorten the life of a value", arguments: [false, true])
    func expiry(restarts: Bool) {
        var cluster = GossipCluster(3)
        cluster.jump([1], hours: 2)
        cluster.command(.setExpiring(key: "lease", value: "held", for: .seconds(restarts ? 600 : 40)), at: 2)
        cluster.run(for: .seconds(3))
        if restarts {
            cluster.crash(1)
            cluster.start(1)
        }
        cluster.run(for: .seconds(3))
        cluster.jump([1], hours: -2)
        cluster.run(for: .seconds(10))
        #expect(cluster.isEverywhere("lease", "held"))
    }

    @Test("A node that has restamped earlier takes back an ordinary write that its log has lost")
    func lostWriteAfterRestamp() {
        func entry(_ value: Bytes, _ milliseconds: UInt64) -> Gossip.Entry {
            let version = Gossip.Version(stamp: .init(milliseconds: milliseconds), origin: NodeID(1))
            return Gossip.Entry(key: "a", value: value, version: version)
        }
        var stable = Gossip.Stable()
        stable.apply(.ceiling(.init(milliseconds: 7_200_000)))
        stable.apply(.ceiling(.init(milliseconds: 10)))
        stable.apply(.put(entry("old", 1_000)))
        var harness = GossipHarness(1, peers: [2], stable: stable, now: .zero + .seconds(10))
        harness.receive(.push([entry("acknowledged", 2_000)]), from: 2)
        #expect(harness.node.value(of: "a") == "acknowledged")
    }

    @Test("Restamping resumes after a crash that kept only its first record, also from a compacted log")
    func interruptedRestamp() {
        let future = Gossip.Version(stamp: .init(milliseconds: 7_200_000), origin: NodeID(1))
        var stable = Gossip.Stable()
        stable.apply(.put(Gossip.Entry(key: "a", value: "1", version: future)))
        stable.apply(.ceiling(.init(milliseconds: 10)))
        var compacted = Gossip.Stable()
        for record in stable.records { compacted.apply(record) }
        for stable in [stable, compacted] {
            var harness = GossipHarness(1, peers: [2], stable: stable, now: .zero + .seconds(1))
            harness.round()
            harness.receive(.entries([]), from: 2)
            #expect(harness.node.version(of: "a").map { $0.stamp.lead(over: harness.now) <= .zero } == true)
        }
    }

    @Test("A watermark stores nothing, and one that would exhaust the stamps is ignored")
    func watermarks() {
        func watermark(_ stamp: Gossip.Stamp) -> Gossip.Message {
            .push([Gossip.Entry(key: "", value: nil, version: .init(stamp: stamp, origin: NodeID(2)), expires: .limit)])
        }
        var harness = GossipHarness(1, peers: [2])
        harness.receive(watermark(Gossip.Stamp(Gossip.Stamp.limit.rawValue - 1)), from: 2)
        #expect(harness.node.clock.last == .zero)
        harness.receive(watermark(.init(milliseconds: 7_200_000)), from: 2)
        #expect(harness.node.clock.last == .init(milliseconds: 7_200_000) && harness.records.isEmpty)
    }
}
