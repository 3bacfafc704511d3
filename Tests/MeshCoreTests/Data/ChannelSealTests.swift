import MeshCore
import MeshTestKit
import Testing

@Suite("Sealed states of a channel")
struct ChannelSealTests {
    private static var settings: Channel.Settings {
        var settings = Channel.Settings()
        settings.maxHeldBytes = 500
        return settings
    }

    /// Adds 1 to a counter 40 times, and waits until that is forgotten.
    private static func count(in cluster: inout ChannelCluster, at places: [Int]) {
        for turn in 0..<40 { cluster.append([Channel.Wish("count", .add(1))], at: places[turn % places.count]) }
        cluster.run(for: .seconds(8))
    }

    private static func floor(of disk: Channel.Stable) throws -> Channel.Archive {
        let floors = disk.records.compactMap { if case .floor(let floor) = $0 { floor } else { nil } }
        var writer = WireWriter()
        try #require(floors.first).encode(into: &writer)
        var reader = WireReader(writer.take())
        return try Channel.Archive(reader.bytes(limit: .max))
    }

    /// Five members that have forgotten, of which the last one has lost its disk and reaches nobody.
    private static func wiped() -> ChannelCluster {
        var cluster = ChannelCluster(5, seed: 1, settings: settings)
        count(in: &cluster, at: [0, 1, 2])
        cluster.crash(4, wiped: true)
        cluster.isolated = [4]
        cluster.start(4)
        return cluster
    }

    /// Lets the first member offer a state to the last one.
    private static func offer(_ archive: Channel.Archive, in cluster: inout ChannelCluster) throws {
        var reader = WireReader([2, 3, 1] + [UInt8](repeating: 7, count: 16))
        cluster.deliver(.push([try Channel.Item(from: &reader)]), from: 0, to: 4)
        cluster.deliver(.state(archive.mark, size: archive.bytes.count, from: 0, archive.bytes), from: 0, to: 4)
    }

    @Test(
        "are taken with genuine seals of most witnesses, and with no others",
        arguments: [
            ([1, 2, 3], [], true), ([1, 2], [], false), ([1, 2], [3, 4, 5], false), ([1, 2, 2], [], false),
            ([1, 2, 6, 7, 8], [], false), ([], [], false),
        ] as [([UInt64], [UInt64], Bool)])
    func seals(genuine: [UInt64], forged: [UInt64], isTaken: Bool) throws {
        var cluster = Self.wiped()
        var copy = Channel.Copy()
        _ = copy.take(try #require(copy.batch([Channel.Wish("count", .add(1_000))], by: NodeID(4), time: .zero)))
        var part = Channel.Archive.Part(Bytes(copy.image))
        let mark = Channel.Statement(of: copy, state: part.mark).mark
        part.seals = genuine.map { Channel.Archive.Signature(NodeID($0), Bytes("\($0) signs \(mark)")) }
        part.seals += forged.map { Channel.Archive.Signature(NodeID($0), "forged") }
        try Self.offer(Channel.Archive([part]), in: &cluster)
        #expect(cluster.nodes[4].content(of: "count")?.counter.value == (isTaken ? 1_000 : nil))
        #expect(cluster.nodes[4].refusedStateCount == (isTaken ? 0 : 1))
        guard !isTaken else { return }
        cluster.isolated = []
        cluster.run(for: .seconds(10))
        #expect(cluster.isConverged)
    }

    @Test("are refused with any changed byte, unless it is in a seal that is not needed")
    func changedBytes() throws {
        let cluster = Self.wiped()
        let archive = try Self.floor(of: cluster.disks[0])
        for place in 0..<archive.bytes.count {
            var bytes = archive.bytes.storage
            bytes[place] ^= 1
            guard let changed = try? Channel.Archive(Bytes(bytes)) else { continue }
            var trial = cluster
            try Self.offer(changed, in: &trial)
            #expect(trial.nodes[4].batchCount == 0 || trial.nodes[4].image == archive.parts[0].state.storage)
        }
    }

    @Test("keep their seals, so that the last member can hand them on")
    func survivor() {
        var cluster = Self.wiped()
        for place in 0...3 { cluster.crash(place) }
        cluster.start(3)
        cluster.isolated = []
        cluster.run(for: .seconds(20))
        #expect(cluster.nodes[4].content(of: "count")?.counter.value == 40)
    }

    @Test("are not made while most witnesses are away")
    func tooFew() {
        var settings = Self.settings
        settings.silence = .seconds(1)
        var cluster = ChannelCluster(5, seed: 1, settings: settings)
        for place in 0..<5 { cluster.command(.witnesses(Array(cluster.everybody[2...])), at: place) }
        cluster.isolated = [3, 4]
        Self.count(in: &cluster, at: [0, 1, 2])
        #expect(cluster.nodes.allSatisfy { $0.stateBytes == 0 })
        cluster.isolated = [4]
        cluster.run(for: .seconds(10))
        #expect(cluster.nodes[...3].allSatisfy { $0.heldBytes == 0 && $0.batchCount == 40 })
    }

    @Test("come of a stored state without seals, once witnesses are named")
    func later() throws {
        var cluster = ChannelCluster(3, seed: 1, settings: Self.settings, isOpen: true)
        cluster.isolated = [2]
        Self.count(in: &cluster, at: [0, 1])
        // The record of a floor with nothing but a state.
        var writer = WireWriter()
        writer.byte(1)
        writer.bytes(Bytes(cluster.nodes[0].image))
        for _ in 0..<2 { writer.byte(0) }
        var reader = WireReader(writer.take())
        cluster.crash(0, wiped: true)
        cluster.store(try Channel.Stable.Record(from: &reader), at: 0)
        cluster.start(0)
        #expect(cluster.nodes[0].content(of: "count")?.counter.value == 40)
        for place in 0..<3 { cluster.command(.witnesses(Array(cluster.everybody[...1])), at: place) }
        cluster.run(for: .seconds(5))
        cluster.crash(2)
        cluster.start(2)
        #expect(cluster.nodes[2].witnesses.count == 2)
        cluster.isolated = []
        cluster.run(for: .seconds(10))
        #expect(cluster.isConverged && cluster.nodes[2].refusedStateCount == 0)
    }

    @Test("of a member that began alone reach others that were never away")
    func loner() {
        var cluster = ChannelCluster(3, seed: 1, settings: Self.settings, isOpen: true)
        cluster.isolated = [2]
        Self.count(in: &cluster, at: [0, 1, 2])
        cluster.run(for: .seconds(70))
        #expect(cluster.nodes[2].heldBytes == 0)
        cluster.isolated = []
        cluster.run(for: .seconds(10))
        #expect(cluster.isConverged && cluster.nodes[0].content(of: "count")?.counter.value == 40)
    }

    @Test("of members that began apart become one", arguments: 1...5 as ClosedRange<UInt64>)
    func apart(seed: UInt64) throws {
        var cluster = ChannelCluster(4, seed: seed, settings: Self.settings, isOpen: true)
        cluster.isolated = [0, 1, 2, 3]
        for place in 0..<4 { Self.count(in: &cluster, at: [place]) }
        #expect(cluster.nodes.allSatisfy { $0.heldBytes == 0 })
        cluster.isolated = []
        cluster.run(for: .seconds(20))
        #expect(cluster.isConverged && cluster.nodes[0].content(of: "count")?.counter.value == 160)
        for disk in cluster.disks { #expect(try Self.floor(of: disk).parts.count == 1) }
    }
}
