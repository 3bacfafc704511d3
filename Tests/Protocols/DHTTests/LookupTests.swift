import DHTSimulation
import Foundation
import MeshCore
import MeshCryptography
import MeshDHT
import Scenarios
import Testing

@Suite("Lookups of the DHT")
struct LookupTests {
    /// The size of the simulated clusters; the published figures need a release build.
    private static let nodes: Int = ProcessInfo.processInfo.environment["MESH_DHT_NODES"].flatMap { Int($0) } ?? 40
    private static let trials: Int = nodes > 100 ? 1_000 : 20

    @Test("Lookups find exactly the closest set within log2 N + 2 rounds")
    func exact() throws {
        var cluster = try #require(LookupExperiment(Convergence.Experiment(.journal, nodes: Self.nodes)))
        let lookups = cluster.lookUp(count: Self.trials)
        try #require(lookups.exactCount == Self.trials)
        #expect(Double(lookups.rounds[Self.trials - 1]) <= log2(Double(Self.nodes)) + 2)
        print(
            "\(Self.nodes) nodes: \(lookups.exactCount) exact; median \(lookups.rounds[Self.trials / 2]) rounds,",
            "at most \(lookups.rounds[Self.trials - 1]); \(lookups.messages / Int64(Self.trials)) messages each")
    }

    @Test(
        "Several paths find at least as many values as one among colluding nodes", .serialized,
        .enabled(if: nodes > 100, "every path succeeds unless MESH_DHT_NODES exceeds 100"),
        arguments: [10, 20] as [Int64])
    func byzantine(percent: Int64) throws {
        var found: [Int] = []
        for paths in [1, 3, 8] {
            var settings = DHT.Settings()
            settings.paths = paths
            let experiment = Convergence.Experiment(.journal, nodes: Self.nodes)
            var cluster = try #require(LookupExperiment(experiment, settings: settings, byzantine: .percent(percent)))
            found.append(cluster.putAndGet(count: Self.trials))
        }
        print("\(Self.nodes) nodes, \(percent) % Byzantine: found \(found) of \(Self.trials) on 1, 3 and 8 paths")
        #expect(found[0] <= found[1] && found[2] * 100 >= Self.trials * 95)
    }

    @Test("A full bucket keeps its old contacts, and replaces only a suspect")
    func buckets() throws {
        let center = SimulatedDHT.contact(of: NodeID(1)).id
        let far = (2...80).map { SimulatedDHT.contact(of: NodeID($0)) }.filter {
            center.commonPrefixLength(with: $0.id) == 0
        }
        try #require(far.count > DHT.bucketSize)
        var table = DHT.RoutingTable(center: center)
        for contact in far { #expect(table.insert(contact, suspects: [:]) == nil) }
        #expect(table.contacts == Array(far.prefix(DHT.bucketSize)))
        #expect(table.insert(far[DHT.bucketSize], suspects: [far[3].node: true]) == far[3].node)
        #expect(table.contains(far[DHT.bucketSize]) && table.contacts.count == DHT.bucketSize)
    }
}
