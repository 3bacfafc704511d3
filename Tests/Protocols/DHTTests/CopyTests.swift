import DHTSimulation
import MeshCore
import MeshCryptography
import MeshDHT
import Simulator
import Testing

@Suite("Copies in the DHT")
struct CopyTests {
    private let immutable: DHT.Key = .hash(of: "release")

    /// The items of one node that name another, and which that does not confirm.
    private func lacking(on replica: NodeID, of holder: NodeID, _ cluster: Cluster) -> [DHT.Inventory.Item] {
        let (now, disk) = (cluster.simulation.localTime(of: holder), cluster.simulation.stable(of: replica))
        return cluster.simulation[holder].node.inventory.items(at: now).filter {
            $0.replicas.contains(replica) && !disk.covers($0.id, version: $0.version, at: now)
        }
    }

    @Test("An empty disk is refilled at once, whichever side asks", arguments: [1, 3] as [UInt64])
    func refill(asker: UInt64) {
        var cluster = Cluster(3) { $0.republishInterval = .seconds(600) }
        for index in 0..<20 { cluster.write(DHT.Write(.named(Bytes("k\(index)")), "v", replicas: 2), on: 1) }
        cluster.write(DHT.Write(.named("deleted"), nil), on: 1)
        cluster.write(DHT.Write(.named("expired"), "v", timeToLive: .milliseconds(1)), on: 1)
        cluster.simulation.crash(NodeID(3), .wiped)
        cluster.simulation.start(NodeID(3))
        let locations = lacking(on: NodeID(3), of: NodeID(1), cluster).map { $0.location }
        #expect(Set(locations).count == 22 && locations.count > 22)
        cluster.simulation.command(.direct(.repair(locations, peer: NodeID(4 - asker))), at: NodeID(asker))
        cluster.wait(.milliseconds(300))
        #expect(lacking(on: NodeID(3), of: NodeID(1), cluster).isEmpty)
    }

    @Test("A put or a deletion wins over a version that a lost disk has hidden from it", arguments: ["new", nil])
    func hiddenVersion(value: Bytes?) {
        let key = DHT.Key.named("greeting")
        var cluster = Cluster(3) { $0.republishInterval = .seconds(600) }
        cluster.simulation.crash(NodeID(3), .losingUnsynced)
        for _ in 0..<3 { cluster.write(DHT.Write(key, "old"), on: 1) }
        cluster.simulation.crash(NodeID(1), .losingUnsynced)
        cluster.simulation.crash(NodeID(2), .wiped)
        for node in [NodeID(2), NodeID(3)] { cluster.simulation.start(node) }
        cluster.write(DHT.Write(key, value), on: 3)
        let records = [1, 3].compactMap { cluster.simulation.stable(of: NodeID($0))[key.location] }
        #expect(records.map { $0.value } == ["old", value] && records[1].sequence > records[0].sequence)
    }

    @Test("A header does not confirm a value, but a later version and the end of the retention do")
    func confirmation() throws {
        let key = DHT.Key.named("greeting")
        var cluster = Cluster(3)
        cluster.write(DHT.Write(key, "one", timeToLive: .seconds(60), replicas: 1), on: 1)
        let (ranked, now) = (cluster.ranked(for: key), cluster.simulation.localTime(of: NodeID(1)))
        let items = cluster.simulation[ranked[1]].node.inventory.items(at: now)
        try #require(items.map { $0.replicas } == [[ranked[0]], ranked] && items.map { $0.isHeld } == [false, true])
        func confirms(_ store: DHT.Store, at now: Instant) -> [Bool] {
            items.map { store.covers($0.id, version: $0.version, at: now) }
        }
        #expect(confirms(cluster.simulation.stable(of: ranked[0]), at: now) == [true, true])
        #expect(confirms(cluster.simulation.stable(of: ranked[1]), at: now) == [false, true])
        #expect(confirms(DHT.Store(), at: now + .seconds(61)) == [false, false])
        #expect(confirms(DHT.Store(), at: now + .seconds(90_000)) == [true, true])
        #expect(!cluster.simulation.stable(of: ranked[0]).covers(items[0].id, version: "", at: now))
        cluster.write(DHT.Write(key, nil), on: 1)
        #expect(confirms(cluster.simulation.stable(of: ranked[1]), at: now) == [true, true])
    }

    @Test("Two leaving nodes do not rely on each other")
    func simultaneousLeaving() {
        var cluster = Cluster(2)
        cluster.write(DHT.Write(.named("greeting"), "hello"), on: 1)
        cluster.simulation.isProbing = true
        // The simulated node leaves while it has this fault, from its next step on.
        for node in cluster.simulation.nodes { cluster.simulation.switchFault("leaves", of: node, isOn: true) }
        for node in cluster.simulation.nodes { cluster.simulation.command(.direct(.leave(true)), at: node) }
        cluster.wait(.seconds(6))
        let progress = cluster.simulation[NodeID(1)].node.handOver
        #expect(progress?.isFinished == true && progress?.unconfirmedCount == 1 && progress?.silent == [NodeID(2)])
    }

    @Test(
        "An immutable value has the longest life and the most replicas of its puts, in any order",
        arguments: [[0, 1], [1, 0], []], [5, 12])
    func promises(order: [Int], replicas: Int) {
        var cluster = Cluster(12)
        let writes = [
            DHT.Write(immutable, "release", timeToLive: .seconds(5), replicas: replicas),
            DHT.Write(immutable, "release", timeToLive: .seconds(3_600), replicas: 1),
        ]
        for index in order { cluster.write(writes[index], on: 1 + UInt64(index)) }
        if order.isEmpty {
            _ = cluster.request(on: [1, 2]) { .write(id: $0, writes[Int($0 % 2)], timeout: Cluster.timeout) }
        }
        cluster.wait(.seconds(7))
        #expect(cluster.holders(of: immutable).count == replicas)
        // The copies are also restored to that number.
        for node in cluster.holders(of: immutable).dropFirst() {
            cluster.simulation.crash(node, .wiped)
            cluster.simulation.start(node)
        }
        cluster.wait(.seconds(4))
        #expect(cluster.holders(of: immutable).count == replicas)
    }

    @Test("A member cannot take an immutable value away with a later header")
    func bareHeader() {
        var cluster = Cluster(3)
        cluster.write(DHT.Write(immutable, "release"), on: 1)
        let key = SimulatedCryptography.key(of: NodeID(2))
        let later = cluster.simulation.localTime(of: NodeID(2)) + .seconds(1)
        var header = DHT.Record(key: immutable, value: "release", origin: key, sequence: 1, written: later, replicas: 8)
        header.signature = SimulatedCryptography.signature(of: header.signedBytes, context: DHT.Record.context, by: key)
        var node = cluster.simulation[NodeID(1)]
        var outbox = SimulatedDHT.Effects()
        node.step(.receive(.store(call: 0, header.header), from: NodeID(2)), at: later, into: &outbox)
        #expect(node.node.store[immutable.location] == header)
    }

    @Test("Each former member keeps its own quota for copies, while writers that are no members share one")
    func formerWriters() {
        var cluster = Cluster(5) { $0.quota = 1_000 }
        let (nodes, large) = (cluster.simulation.nodes, Bytes([UInt8](repeating: 120, count: 500)))
        cluster.setMembers(Array(nodes.prefix(3)))
        #expect(cluster.write(DHT.Write(.named("a"), large), on: 1) == "stored 1 on 3")
        #expect(cluster.write(DHT.Write(.named("b"), large), on: 2) == "stored 1 on 3")
        cluster.setMembers(Array(nodes.suffix(3)))
        cluster.wait(.seconds(1))
        #expect(cluster.holders(of: .named("a")) == nodes && cluster.holders(of: .named("b")) == nodes)
        // The first node has room in its own quota, but it is no member any more.
        #expect(cluster.write(DHT.Write(.named("c"), "v"), on: 1) == "stored 1 on 2")
    }
}
