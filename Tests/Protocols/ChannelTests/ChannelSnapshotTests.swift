import ChannelTestKit
import MeshChannels
import MeshCore
import MeshTestKit
import Testing

@Suite("Snapshots of a channel")
struct ChannelSnapshotTests {
    private static var settings: Channel.Settings {
        var settings = Channel.Settings()
        settings.compactionThreshold = 500
        settings.memberTimeout = .seconds(3)
        return settings
    }

    private static func noise(_ count: Int, seed: UInt64) -> Bytes {
        var rng = RandomStream(seed: seed)
        return Bytes((0..<count).map { _ in UInt8(truncatingIfNeeded: rng.bits()) })
    }

    /// Increments a counter and writes a register 40 times, then waits until those batches are compacted.
    private static func count(in cluster: inout ChannelCluster, at indices: [Int]) {
        for turn in 0..<40 {
            let requests = [
                Channel.EditRequest("count", .add(1)), Channel.EditRequest("name", .write("a value with a hash")),
            ]
            cluster.append(requests, at: indices[turn % indices.count])
        }
        cluster.run(for: .seconds(8))
    }

    /// Five members that have compacted, of which the last has lost its disk and is isolated.
    private static func wiped() -> ChannelCluster {
        var cluster = ChannelCluster(5, seed: 1, settings: settings)
        count(in: &cluster, at: [0, 1, 2])
        cluster.crash(4, wiped: true)
        cluster.isolated = [4]
        cluster.start(4)
        return cluster
    }

    /// The ID of a compacted batch n3:1 that never existed.
    private static func claim() throws -> Channel.Message {
        var reader = WireReader([2, 3, 1] + [UInt8](repeating: 7, count: 16))
        return .push([try Channel.SyncItem(from: &reader)])
    }

    /// Makes the first member offer a snapshot to the last one.
    private static func offer(_ snapshot: Bytes, in cluster: inout ChannelCluster) throws {
        cluster.deliver(try claim(), from: 0, to: 4)
        cluster.deliver(.state(.none, size: snapshot.count, from: 0, snapshot), from: 0, to: 4)
    }

    /// A snapshot of arbitrary batches, without the values that they or the additional edits overwrite.
    private static func snapshot(of batches: [Channel.Batch], prunedBy requests: [Channel.EditRequest] = []) throws
        -> Bytes
    {
        var (replica, history) = (Channel.Replica(), Channel.Snapshot())
        for batch in batches { _ = replica.add(batch) }
        history.add(batches, of: replica)
        _ = replica.add(try #require(replica.batch(requests, by: NodeID(9), time: .zero)))
        history.prune(by: Channel.LiveValues(of: replica))
        return history.excerpt(after: []).bytes
    }

    private static func expectRejection(of snapshot: Bytes, in cluster: ChannelCluster) throws {
        var cluster = cluster
        try offer(snapshot, in: &cluster)
        #expect(cluster.nodes[4].batchCount == 0 && cluster.nodes[4].rejectedSnapshotCount == 1)
        cluster.isolated = []
        cluster.run(for: .seconds(10))
        #expect(cluster.isConverged)
    }

    @Test("A snapshot is accepted from a single member, and is served to others after a restart")
    func survivor() {
        var cluster = Self.wiped()
        for index in 0...3 { cluster.crash(index) }
        cluster.start(3)
        cluster.isolated = []
        cluster.run(for: .seconds(20))
        cluster.crash(3)
        cluster.crash(4)
        cluster.start(4)
        cluster.crash(0, wiped: true)
        cluster.start(0)
        cluster.run(for: .seconds(20))
        #expect(cluster.isConverged && cluster.nodes[0].content(of: "count")?.counter.value == 40)
    }

    @Test("A snapshot with a forged edit is rejected, even if other members sign batches that depend on it")
    func forgedEdit() throws {
        let cluster = Self.wiped()
        var batches = cluster.nodes[0].compactedBatches
        var replica = Channel.Replica()
        for batch in batches { _ = replica.add(batch) }
        for (author, signer) in [(3, 1), (1, 1), (2, 2), (4, 4)] as [(UInt64, UInt64)] {
            var batch = try #require(
                replica.batch([Channel.EditRequest("count", .add(1))], by: NodeID(author), time: .zero))
            batch.signature = Bytes("\(signer) signs \(batch.hash)")
            _ = replica.add(batch)
            batches.append(batch)
        }
        try Self.expectRejection(of: Self.snapshot(of: batches), in: cluster)
    }

    @Test("After a compaction, the past shows no replaced value, removed element or deleted text, however short")
    func erasedShortValues() throws {
        var cluster = ChannelCluster(2, seed: 1, settings: Self.settings)
        cluster.append(
            [.write("hunter2"), .insert("pin"), .type("keep secret", at: 0)].map { Channel.EditRequest("s", $0) }, at: 0
        )
        cluster.run(for: .seconds(1))
        cluster.append(
            [.write("new"), .remove("pin"), .erase(at: 4, count: 7)].map { Channel.EditRequest("s", $0) }, at: 0)
        func values() -> [Bytes?] { cluster.nodes[0].history(of: "s")?.flatMap(\.action.values) ?? [] }
        #expect(values() == ["hunter2", "pin", "keep secret", "new", "pin"])
        let time =
            Instant.zero + .milliseconds(Int64(try #require(cluster.nodes[0].history()?.first).time.milliseconds))
        #expect(cluster.nodes[0].content(of: "s", at: time)?.register.value == "hunter2")
        Self.count(in: &cluster, at: [0])
        #expect(values() == [nil, "keep", "new"])
        #expect(cluster.nodes[0].content(of: "s", at: time) == nil)
    }

    @Test("An edit by a clock that is far ahead dates no later one, and hides none from a read of the past")
    func fastClock() throws {
        var cluster = ChannelCluster(2, seed: 1, settings: Self.settings)
        cluster.append([Channel.EditRequest("s", .append("first"))], at: 0)
        cluster.run(for: .seconds(1))
        let month = Interval.seconds(30 * 86_400)
        var replica = Channel.Replica()
        for (batch, _) in cluster.nodes[0].timeline { _ = replica.add(batch) }
        var batch = try #require(
            replica.batch([Channel.EditRequest("s", .append("fast"))], by: NodeID(2), time: .init(wall: .zero + month)))
        batch.signature = Bytes("2 signs \(batch.hash)")
        cluster.deliver(.push([Channel.SyncItem(batch)]), from: 1, to: 0)
        cluster.append([Channel.EditRequest("s", .append("later"))], at: 0)
        let (node, now) = (cluster.nodes[0], Instant.zero + .seconds(100))
        let dates = try #require(node.history()).map { $0.date.milliseconds < 100_000 }
        #expect(
            dates == [true, false, true] && node.content(of: "s")?.log.entries.last?.date == node.history()?.last?.date)
        #expect(node.content(of: "s", at: now, now: now)?.log.entries.map(\.value) == ["first", "fast", "later"])
    }

    @Test("A snapshot that omits a live value is rejected")
    func missingLiveValue() throws {
        var cluster = Self.wiped()
        let batches = cluster.nodes[0].compactedBatches
        try Self.expectRejection(
            of: Self.snapshot(of: batches, prunedBy: [Channel.EditRequest("name", .write(nil))]), in: cluster)
        try Self.offer(Self.snapshot(of: batches), in: &cluster)
        #expect(cluster.nodes[4].canonicalEncoding == cluster.nodes[0].canonicalEncoding)
    }

    @Test("A snapshot with a duplicate batch, which would lose its signature, is rejected")
    func twice() throws {
        let cluster = Self.wiped()
        let batches = cluster.nodes[0].compactedBatches
        try Self.expectRejection(of: Self.snapshot(of: batches + batches.suffix(1)), in: cluster)
    }

    @Test("A snapshot with any bit flipped yields the true contents or nothing")
    func changedBits() throws {
        let cluster = Self.wiped()
        let snapshot = try Self.snapshot(of: cluster.nodes[0].compactedBatches).storage
        let encoding = cluster.nodes[0].canonicalEncoding
        for index in 0..<8 * snapshot.count {
            var (bytes, trial) = (snapshot, cluster)
            bytes[index / 8] ^= 1 << (index % 8)
            try Self.offer(Bytes(bytes), in: &trial)
            #expect(trial.nodes[4].batchCount == 0 || trial.nodes[4].canonicalEncoding == encoding)
        }
    }

    @Test(
        "A member gets a snapshot although all but one of its peers keep sending forged ones", arguments: [false, true])
    func endlessForgeries(isSlow: Bool) throws {
        var cluster = Self.wiped()
        let claim = try Self.claim()
        cluster.isolated = [0, 1, 2]
        var rounds = 0
        while rounds < 200, cluster.nodes[4].canonicalEncoding != cluster.nodes[3].canonicalEncoding {
            for byzantine in 0...2 {
                cluster.deliver(claim, from: byzantine, to: 4)
                cluster.deliver(
                    .state(.none, size: isSlow ? 1_000 : 1, from: isSlow ? rounds : 0, "x"), from: byzantine, to: 4)
            }
            cluster.run(for: .seconds(1))
            rounds += 1
        }
        #expect(rounds < (isSlow ? 120 : 60))
    }

    @Test("Snapshots drop overwritten values and keep live ones")
    func pruning() {
        var cluster = ChannelCluster(2, seed: 1, settings: Self.settings)
        for turn in 0..<200 as Range<UInt64> {
            let value = Self.noise(1_000, seed: turn)
            let requests = [
                Channel.EditRequest("s", .at(Bytes("k\(turn % 2)"), .write(value))),
                Channel.EditRequest("s", .place([value], at: 0)),
            ]
            cluster.append(requests + (turn > 2 ? [Channel.EditRequest("s", .drop(at: 2, count: 1))] : []), at: 0)
            cluster.run(for: .milliseconds(100))
        }
        cluster.run(for: .seconds(5))
        #expect(
            cluster.nodes[0].snapshotBytes + cluster.nodes[0].uncompactedBytes < 60_000, "of 400,000 that were written")
        #expect(cluster.nodes[0].content(of: "s", at: .zero + .seconds(5)) == nil)
        cluster.crash(0)
        cluster.start(0)
        cluster.crash(1, wiped: true)
        cluster.start(1)
        cluster.run(for: .seconds(5))
        #expect(cluster.isConverged)
        #expect(cluster.nodes[1].content(of: "s")?.map["k1"]?.register.value == Self.noise(1_000, seed: 199))
    }

    @Test("The history lists an erased value as erased, which hides the past of no other stream")
    func erasedHistory() throws {
        var cluster = ChannelCluster(1, seed: 1, settings: Self.settings)
        for turn in 0..<40 as Range<UInt64> {
            let value = Self.noise(turn == 0 ? 100_000 : 1_000, seed: turn)
            cluster.append([Channel.EditRequest("s", .write(value))], at: 0)
            cluster.append([Channel.EditRequest("count", .add(1))], at: 0)
            cluster.run(for: .milliseconds(100))
        }
        cluster.run(for: .seconds(5))
        let node = cluster.nodes[0]
        let writes = try #require(node.history(of: "s"))
        #expect(writes.count == 40 && writes.prefix(2).map(\.action) == [.write(nil), .write(nil)])
        #expect(writes.last?.action == .write(Self.noise(1_000, seed: 39)))
        #expect(node.history(of: "s", after: writes[3].id, limit: 2) == Array(writes[4...5]))
        let time = Instant.zero + .milliseconds(Int64(writes[1].time.milliseconds))
        #expect(node.content(of: "s", at: time) == nil && node.content(of: "count", at: time)?.counter.value == 2)
        #expect(node.rewound(to: time, for: "s") { keys, type in !keys.isEmpty || type != .register } != nil)
    }

    @Test("An earlier time can be read from a snapshot if all of its values are retained")
    func earlier() {
        var cluster = ChannelCluster(1, seed: 1, settings: Self.settings)
        for _ in 0..<100 {
            cluster.append([Channel.EditRequest("count", .add(1))], at: 0)
            cluster.run(for: .milliseconds(100))
        }
        #expect(cluster.nodes[0].compactedBatches.count > 50)
        #expect(cluster.nodes[0].content(of: "count", at: .zero + .milliseconds(1_950))?.counter.value == 20)
    }

    @Test("A member that was offline receives little more than it lacks")
    func excerpt() {
        var cluster = ChannelCluster(2, seed: 1, settings: Self.settings)
        for turn in 0..<300 as Range<UInt64> {
            if turn == 100 { cluster.run(for: .seconds(3)) }
            cluster.append([Channel.EditRequest("log", .append(Self.noise(10_000, seed: turn)))], at: 0)
        }
        cluster.run(for: .seconds(3))
        cluster.isolated = [1]
        Self.count(in: &cluster, at: [0])
        // A snapshot request makes the first member compact.
        cluster.deliver(.recall(.none, from: 0, behind: []), from: 1, to: 0)
        cluster.run(for: .seconds(2))
        let before = cluster.sentBytes
        cluster.isolated = []
        cluster.run(for: .seconds(15))
        #expect(cluster.nodes[0].uncompactedBytes == 0 && cluster.nodes[0].snapshotBytes > 3_000_000)
        #expect(cluster.isConverged && cluster.sentBytes - before < 100_000)
    }

    @Test(
        "Compaction proceeds although a Byzantine node sends empty acknowledgements, even under new keys",
        arguments: [false, true])
    func emptyAcknowledgements(hasNewKeys: Bool) throws {
        var cluster = ChannelCluster(2, seed: 1, settings: Self.settings, isOpen: true)
        cluster.crash(1)
        for _ in 0..<40 { cluster.append([Channel.EditRequest("count", .add(1))], at: 0) }
        for number in 1...8 as ClosedRange<UInt64> {
            let author = hasNewKeys ? 1 + number : 2
            var text = WireWriter()
            text.fields(NodeID(author), number, 0)
            var hash = WireReader(SHA256.hash(text.bytes + [1]))
            let tag = try (0..<4).map { _ in try hash.byte() }.map {
                String($0 >> 4, radix: 16) + String($0 & 15, radix: 16)
            }
            text.field(Bytes("\(author) signs " + tag.joined()))
            var reader = WireReader([1] + text.bytes)
            cluster.deliver(.push([try Channel.SyncItem(from: &reader)]), from: 1, to: 0)
            cluster.run(for: .seconds(1))
        }
        #expect(cluster.nodes[0].uncompactedBytes == 0 && cluster.nodes[0].members.count == (hasNewKeys ? 9 : 2))
    }

    @Test("Snapshots from both sides of an undetected equivocation merge")
    func hiddenEquivocation() throws {
        var cluster = ChannelCluster(3, seed: 1, settings: Self.settings)
        cluster.crash(2)
        cluster.isolated = [0, 1]
        for side in 0...1 {
            var byzantine = Channel.Replica()
            for _ in 0..<30 {
                let request = Channel.EditRequest("count", .add(Int64(1 + side)))
                var batch = try #require(byzantine.batch([request], by: NodeID(3), time: .zero))
                _ = byzantine.add(batch)
                batch.signature = Bytes("3 signs \(batch.hash)")
                cluster.deliver(.push([Channel.SyncItem(batch)]), from: 2, to: side)
            }
        }
        cluster.run(for: .seconds(8))
        #expect(cluster.nodes.allSatisfy { $0.uncompactedBytes == 0 })
        cluster.isolated = []
        cluster.run(for: .seconds(15))
        #expect(cluster.isConverged && cluster.nodes[0].content(of: "count")?.counter.value == 90)
        #expect(cluster.nodes.allSatisfy { $0.rejectedSnapshotCount == 0 })
    }

    @Test("Snapshots of members that started in isolation merge", arguments: 1...5 as ClosedRange<UInt64>)
    func apart(seed: UInt64) {
        var cluster = ChannelCluster(4, seed: seed, settings: Self.settings, isOpen: true)
        cluster.isolated = [0, 1, 2, 3]
        for index in 0..<4 { Self.count(in: &cluster, at: [index]) }
        #expect(cluster.nodes.allSatisfy { $0.uncompactedBytes == 0 })
        cluster.isolated = []
        cluster.run(for: .seconds(20))
        #expect(cluster.isConverged && cluster.nodes[0].content(of: "count")?.counter.value == 160)
    }

    @Test("A legacy snapshot loads and grows, and reaches another node only as a copy of the disk", arguments: 0...2)
    func legacySnapshot(tableRows: Int) throws {
        var first = ChannelCluster(2, seed: 1, settings: Self.settings, isOpen: true)
        first.isolated = [0, 1]
        for index in 0...1 { Self.count(in: &first, at: [index]) }
        let encodings = first.nodes.prefix(max(1, tableRows)).map { Bytes($0.canonicalEncoding) }
        var snapshot = WireWriter()
        if tableRows > 0 {
            snapshot.byte(0)
            snapshot.number(tableRows)
            for encoding in encodings {
                snapshot.fields(Channel.BatchHash.none, encoding.count, 1, NodeID(1), "seal" as Bytes)
            }
        }
        for encoding in encodings { snapshot.block(encoding) }
        // The legacy records: a list of witnesses, a signature and a snapshot.
        var records = WireWriter(
            appendingTo: [3, 1, 1] + [0, 3, 1, 40, 0] + [UInt8](repeating: 7, count: 16) + [0] + [1])
        records.fields(Bytes(snapshot.take()), 0, 0)
        var reader = WireReader(records.take())
        var cluster = ChannelCluster(3, seed: 1, settings: Self.settings, isOpen: true)
        cluster.crash(0)
        while reader.remaining > 0 { cluster.store(try Channel.Stable.Record(from: &reader), at: 0) }
        cluster.start(0)
        Self.count(in: &cluster, at: [0])
        Self.count(in: &cluster, at: [0])
        #expect(cluster.nodes[0].hasLegacySnapshot && !cluster.nodes[0].compactedBatches.isEmpty)
        #expect(cluster.nodes[2].batchCount == 0 && cluster.nodes[2].rejectedSnapshotCount > 0)
        for index in 1...2 {
            cluster.crash(index, wiped: true)
            for record in cluster.disks[0].records { cluster.store(record, at: index) }
            cluster.start(index)
        }
        cluster.isolated = [2]
        for _ in 0..<3 { Self.count(in: &cluster, at: [0, 1]) }
        cluster.isolated = []
        cluster.run(for: .seconds(15))
        #expect(cluster.isConverged)
        #expect(cluster.nodes[2].content(of: "count")?.counter.value == 200 + 40 * Int64(encodings.count))
    }
}
