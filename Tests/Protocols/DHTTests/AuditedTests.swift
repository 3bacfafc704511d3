import DHTSimulation
import MeshCore
import MeshCryptography
import MeshDHT
import Simulator
import Testing

@Suite("A DHT whose host audits the copies")
struct AuditedTests {
    private let key: DHT.Key = .named("greeting")

    private func settled(isAudited: Bool = true) -> Cluster {
        var cluster = Cluster(5) { ($0.republishInterval, $0.replicas, $0.isAudited) = (.seconds(600), 3, isAudited) }
        cluster.write(DHT.Write(key, "hello"), on: 1)
        cluster.wait(.seconds(10))
        return cluster
    }

    @Test("A value that is in place is not republished", arguments: [true, false])
    func idle(isAudited: Bool) {
        var cluster = settled(isAudited: isAudited)
        let before = cluster.outputs.targets.count
        cluster.wait(.seconds(3_600))
        #expect(cluster.outputs.targets[before...].contains(key.location) != isAudited)
    }

    @Test("Without any request, another node stands in for a silent replica until that returns")
    func standIn() {
        var cluster = settled()
        let ranked = cluster.ranked(for: key)
        cluster.simulation.crash(ranked[0], .losingUnsynced)
        cluster.wait(.seconds(700))
        #expect(cluster.holders(of: key) == ranked[1...3].sorted())
        cluster.simulation.start(ranked[0])
        cluster.wait(.seconds(1_300))
        #expect(cluster.holders(of: key) == ranked[0...2].sorted())
    }

    @Test("A replica that returns after weeks brings back no deleted or replaced value", arguments: [nil, "brief"])
    func absence(value: Bytes?) {
        var cluster = Cluster(3) { ($0.republishInterval, $0.isAudited) = (.seconds(86_400), true) }
        cluster.write(DHT.Write(key, "old"), on: 1)
        cluster.simulation.crash(NodeID(3), .losingUnsynced)
        cluster.write(DHT.Write(key, value, timeToLive: value.map { _ in .seconds(1) }), on: 1)
        cluster.wait(.seconds(30 * 86_400))
        cluster.simulation.start(NodeID(3))
        #expect(cluster.holders(of: key) == [NodeID(3)])
        cluster.wait(.seconds(10))
        #expect(cluster.holders(of: key).isEmpty && cluster.get(key, on: 3) == "missing")
    }
}
