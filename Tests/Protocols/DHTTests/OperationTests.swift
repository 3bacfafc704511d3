import DHTSimulation
import MeshCore
import MeshCryptography
import MeshDHT
import Simulator
import Testing

@Suite("Operations of the DHT")
struct OperationTests {
    private let key: DHT.Key = .named("greeting")

    @Test("Any member replaces and deletes a named value, and all of it survives a power failure")
    func named() {
        var cluster = Cluster(3)
        #expect(cluster.get(key, on: 2) == "missing")
        #expect(cluster.write(DHT.Write(key, "hello"), on: 1) == "stored 1 on 3")
        #expect(cluster.write(DHT.Write(key, "bye"), on: 3) == "stored 2 on 3")
        for node in cluster.simulation.nodes { cluster.simulation.crash(node) }
        for node in cluster.simulation.nodes { cluster.simulation.start(node) }
        cluster.wait(.milliseconds(100))
        #expect(cluster.get(key, on: 2) == "bye")
        #expect(cluster.write(DHT.Write(key, nil), on: 2) == "stored 3 on 3")
        #expect(cluster.get(key, on: 1) == "missing")
    }

    @Test("A get overtakes dead replicas, and later ones do not wait for them at all", arguments: [false, true])
    func deadReplicas(isStale: Bool) {
        var cluster = Cluster(12) { $0.republishInterval = .seconds(600) }
        cluster.write(DHT.Write(key, "hello"), on: 1)
        let ranked = cluster.ranked(for: key)
        for node in ranked.prefix(3) { cluster.simulation.crash(node) }
        // The time is virtual.
        for limit: Interval in [.milliseconds(120), .milliseconds(20)] {
            let start = cluster.simulation.now
            #expect(cluster.get(key, on: ranked[11].rawValue, isStale: isStale) == "hello")
            #expect(cluster.simulation.now - start < limit)
            cluster.wait(.seconds(2))
            // A stale get has asked only the closest node.
            if isStale { break }
        }
    }

    @Test("A stale get needs only one copy, but calls a key missing only after asking a majority")
    func stale() {
        var cluster = Cluster(3)
        cluster.write(DHT.Write(key, "hello"), on: 1)
        #expect(cluster.get(.named("other"), on: 1, isStale: true) == "missing")
        for node in [NodeID(2), NodeID(3)] { cluster.simulation.crash(node) }
        #expect(cluster.get(key, on: 1, isStale: true) == "hello" && cluster.get(key, on: 1) == "timed out")
        #expect(cluster.get(.named("other"), on: 1, isStale: true) == "timed out")
    }

    @Test("The answer of a member that is removed during a get does not complete a smaller majority")
    func removal() {
        var cluster = Cluster(4)
        cluster.write(DHT.Write(key, "hello"), on: 1)
        for node in [NodeID(2), NodeID(3)] { cluster.simulation.crash(node) }
        cluster.simulation.command(.direct(.get(id: 100, key, timeout: Cluster.timeout)), at: NodeID(1))
        cluster.wait(.milliseconds(200))
        let remaining = [NodeID(2), NodeID(3)].map { SimulatedDHT.contact(of: $0) }
        cluster.simulation.command(.direct(.members(remaining)), at: NodeID(1))
        cluster.wait(Cluster.timeout)
        #expect(Cluster.text(cluster.outputs.outcomes[100]) == "timed out")
    }

    @Test("A minority times out instead of calling a key missing")
    func minority() {
        var cluster = Cluster(3)
        cluster.simulation.crash(NodeID(3))
        // While a voter is silent, the sequence number is the time in milliseconds.
        #expect(cluster.write(DHT.Write(key, "hello"), on: 1) == "stored 1600000001150 on 2")
        cluster.simulation.crash(NodeID(2))
        let outcome = cluster.request(on: [1]) { .get(id: $0, .named("other"), timeout: .seconds(2)) }[0]
        #expect(outcome == .failed(.timedOut(silent: [NodeID(2), NodeID(3)])))
        #expect(cluster.write(DHT.Write(key, "bye"), on: 1) == "timed out")
    }

    @Test(
        "A node that missed a deletion or an expired value does not bring the old value back", arguments: [false, true])
    func staleNode(expires: Bool) {
        var cluster = Cluster(3) { $0.retention = .seconds(1) }
        cluster.write(DHT.Write(key, "old"), on: 1)
        cluster.simulation.crash(NodeID(3))
        cluster.write(expires ? DHT.Write(key, "brief", timeToLive: .seconds(1)) : DHT.Write(key, nil), on: 1)
        cluster.wait(.seconds(10))
        cluster.simulation.crash(NodeID(1))
        cluster.simulation.start(NodeID(3))
        cluster.wait(.milliseconds(10))
        #expect(cluster.get(key, on: 3) == "missing")
        #expect(cluster.holders(of: key).isEmpty)
    }

    @Test("An expired value is erased, and its tombstone is forgotten after the retention")
    func expiry() {
        var cluster = Cluster(3) { $0.retention = .seconds(5) }
        cluster.write(DHT.Write(key, "brief", timeToLive: .seconds(2)), on: 1)
        #expect(cluster.get(key, on: 2) == "brief")
        cluster.wait(.seconds(3))
        #expect(cluster.holders(of: key).isEmpty && cluster.simulation.stable(of: NodeID(2)).count == 1)
        cluster.wait(.seconds(6))
        #expect(cluster.simulation.stable(of: NodeID(2)).byteCount == 0)
        #expect(cluster.write(DHT.Write(key, "again"), on: 3) == "stored 1 on 3")
    }

    @Test("While the only replica is down, its value is unavailable, and a deletion still wins")
    func oneReplica() throws {
        var cluster = Cluster(3)
        for value in ["one", "two"] as [Bytes] { cluster.write(DHT.Write(key, value, replicas: 1), on: 1) }
        let holders = cluster.holders(of: key)
        try #require(holders.count == 1)
        cluster.simulation.crash(holders[0])
        #expect(cluster.get(key, on: cluster.survivor) == "unavailable")
        #expect(cluster.write(DHT.Write(key, nil), on: cluster.survivor) == "stored 1600000003158 on 2")
        cluster.simulation.start(holders[0])
        cluster.wait(.milliseconds(10))
        #expect(cluster.get(key, on: holders[0].rawValue) == "missing")
    }

    @Test("A value survives the loss of all but one of its replicas twice, and is read once they are removed")
    func survival() {
        var cluster = Cluster(24)
        cluster.write(DHT.Write(key, "hello"), on: 1)
        for _ in 0..<2 {
            let holders = cluster.holders(of: key)
            #expect(holders.count == 8)
            for node in holders.dropLast() { cluster.simulation.crash(node) }
            #expect(cluster.get(key, on: cluster.survivor) == "timed out")
            #expect(cluster.get(key, on: cluster.survivor, isStale: true) == "hello")
            cluster.setMembers(cluster.simulation.nodes.filter { cluster.simulation.status(of: $0) == .running })
            #expect(cluster.get(key, on: cluster.survivor) == "hello")
            cluster.wait(.seconds(6))
        }
    }

    @Test("Nodes that are cut off from a key's whole closest set neither call it missing nor delete it")
    func cutOff() {
        var cluster = Cluster(14)
        for value in ["one", "two"] as [Bytes] { cluster.write(DHT.Write(key, value), on: 1) }
        let holders = cluster.holders(of: key)
        let others = cluster.simulation.nodes.filter { !holders.contains($0) }
        _ = cluster.simulation.partition(holders, others)
        #expect(cluster.get(key, on: others[0].rawValue) == "timed out")
        #expect(cluster.write(DHT.Write(key, nil), on: others[0].rawValue) == "timed out")
    }

    @Test("A key is written only while a majority of its eight closest members answers", arguments: [nil, 1, 16])
    func fixedVoters(replicas: Int?) {
        var cluster = Cluster(20) { $0.republishInterval = .seconds(600) }
        let ranked = cluster.ranked(for: key)
        let client = ranked[19].rawValue
        cluster.write(DHT.Write(key, "old"), on: client)
        for node in ranked.prefix(4) { cluster.simulation.crash(node) }
        #expect(cluster.write(DHT.Write(key, "refused", replicas: replicas), on: client) == "timed out")
        cluster.simulation.start(ranked[3])
        #expect(cluster.write(DHT.Write(key, "new", replicas: replicas), on: client).hasPrefix("stored 16000"))
        for node in ranked.prefix(3) { cluster.simulation.start(node) }
        #expect(cluster.get(key, on: ranked[0].rawValue) == "new")
    }

    @Test("Republication alone restores the replicas of a value that nobody reads")
    func republication() {
        var cluster = Cluster(20)
        cluster.write(DHT.Write(key, "hello"), on: 1)
        for node in cluster.holders(of: key).dropFirst() { cluster.simulation.crash(node) }
        cluster.wait(.seconds(6))
        #expect(cluster.holders(of: key).count == 8)
    }

    @Test(
        "Of simultaneous compare-and-swaps exactly one succeeds, and its value is read",
        arguments: 1...5 as ClosedRange<UInt64>)
    func compareAndSwap(seed: UInt64) {
        var cluster = Cluster(5, seed: seed)
        #expect(cluster.write(DHT.Write(key, "first", expectedSequence: 0), on: 1) == "stored 1 on 5")
        #expect(cluster.write(DHT.Write(key, "again", expectedSequence: 0), on: 2) == "mismatch 1")
        let outcomes = cluster.request(on: [1, 2, 3, 4, 5]) {
            .write(id: $0, DHT.Write(key, Bytes("v\($0)"), expectedSequence: 1), timeout: Cluster.timeout)
        }
        let winners = outcomes.compactMap {
            if case .stored(let record, _)? = $0 { record.value?.description } else { nil }
        }
        #expect(winners == [cluster.get(key, on: 3)], "\(outcomes.map(Cluster.text))")
    }

    @Test("Only its owner writes an owned key, and an immutable value has only its hash as key")
    func restrictedKeys() {
        var cluster = Cluster(3)
        let owned = DHT.Key.owned("greeting", by: SimulatedCryptography.key(of: NodeID(1)))
        #expect(cluster.write(DHT.Write(owned, "mine"), on: 1) == "stored 1 on 3")
        #expect(cluster.write(DHT.Write(owned, "theirs"), on: 2) == "only its owner may write this key")
        #expect(cluster.get(owned, on: 3) == "mine" && cluster.get(key, on: 3) == "missing")
        #expect(
            cluster.write(DHT.Write(.hash(of: "a"), "b"), on: 1) == "the key of an immutable value must be its SHA-256")
        #expect(cluster.write(DHT.Write(.hash(of: "a"), "a"), on: 1) == "stored 1 on 3")
        // A shorter life from another writer does not take the value away.
        cluster.write(DHT.Write(.hash(of: "a"), "a", timeToLive: .milliseconds(100)), on: 2)
        cluster.wait(.seconds(2))
        #expect(cluster.get(.hash(of: "a"), on: 3) == "a")
    }

    @Test("A full quota refuses one origin's values, keeps the old one, and is freed by a deletion")
    func quota() {
        var cluster = Cluster(3) { $0.quota = 1_000 }
        let large = Bytes([UInt8](repeating: 120, count: 500))
        #expect(cluster.write(DHT.Write(.named("a"), large), on: 1) == "stored 1 on 3")
        #expect(cluster.write(DHT.Write(key, "small"), on: 2) == "stored 1 on 3")
        let refused = cluster.request(on: [1]) {
            .write(id: $0, DHT.Write(key, large, replicas: 1), timeout: Cluster.timeout)
        }
        #expect(refused == [.failed(.quotaExceeded(isPartial: true))])
        #expect(cluster.get(key, on: 3) == "small")
        cluster.write(DHT.Write(.named("a"), nil), on: 1)
        #expect(cluster.write(DHT.Write(key, large), on: 1) == "stored 2 on 3")
    }

    @Test("A watch reports changes, expiry and an interruption, and catches up afterwards")
    func watch() {
        var cluster = Cluster(3)
        cluster.simulation.command(.direct(.watch(id: 99, key)), at: NodeID(3))
        cluster.wait(.milliseconds(100))
        cluster.write(DHT.Write(key, "brief", timeToLive: .milliseconds(300)), on: 1)
        cluster.wait(.milliseconds(400))
        #expect(cluster.outputs.changes == ["absent", "brief", "absent"])
        _ = cluster.simulation.partition([NodeID(1), NodeID(2)], [NodeID(3)])
        cluster.write(DHT.Write(key, "missed"), on: 1)
        cluster.wait(.seconds(7))
        cluster.simulation.healNetwork()
        cluster.wait(.seconds(3))
        #expect(cluster.outputs.changes.dropFirst(3) == ["interrupted", "missed"])
    }

    @Test("A query tells answers, refusals and silence apart")
    func query() {
        var cluster = Cluster(3)
        cluster.simulation.crash(NodeID(3))
        cluster.simulation.command(.direct(.serve(topic: "echo", false)), at: NodeID(1))
        let outcome = cluster.request(on: [1]) { .query(id: $0, topic: "echo", "?", timeout: .seconds(1)) }[0]
        guard case .gathered(let responses, let silent)? = outcome else {
            Issue.record("the query ended with \(Cluster.text(outcome))")
            return
        }
        #expect(responses.map(\.value) == [nil, "n2?"] && silent == [NodeID(3)])
    }
}
