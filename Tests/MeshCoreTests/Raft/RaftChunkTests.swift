import MeshCore
import MeshTestKit
import Testing

private let three = [NodeID(1), NodeID(2), NodeID(3)]

/// The chunks of a snapshot, as a leader would split it.
private func chunks(
    _ state: Bytes, of size: Int, term: UInt64 = 1, round: UInt64 = 1, at index: UInt64 = 5
) -> [Raft.Message] {
    stride(from: 0, to: state.count, by: size).map { start in
        let end = min(start + size, state.count)
        return .snapshot(
            Raft.Snapshot(
                term: Raft.Term(term), round: round, index: Raft.LogIndex(index), indexTerm: Raft.Term(1),
                configuration: Raft.Configuration(voters: three), size: state.count,
                checksum: Checksum.crc32c(state.storage), offset: start, chunk: Bytes(Array(state.storage[start..<end]))
            ))
    }
}

extension RaftHarness {
    fileprivate func offsets(to id: UInt64) -> [Int] {
        sent(to: id).compactMap { if case .snapshot(let part) = $0 { part.offset } else { nil } }
    }

    fileprivate var received: Int? {
        for (_, message) in sent {
            if case .snapshotReply(let reply) = message { return reply.received }
        }
        return nil
    }

    fileprivate var installed: Bytes? {
        for case .installed(_, _, let state) in outputs { return state }
        return nil
    }

    fileprivate mutating func answer(_ received: Int, match: UInt64 = 0, round: UInt64 = 1) {
        let reply = Raft.SnapshotReply(
            term: node.term, round: round, match: Raft.LogIndex(match), index: Raft.LogIndex(5), received: received)
        receive(.snapshotReply(reply), from: 2)
    }

    /// A leader with a ten-byte snapshot at index 5, which node 2 needs.
    fileprivate static func sender(chunk: Int = 4, window: Int = 2) -> RaftHarness {
        var settings = Raft.Settings()
        settings.snapshotChunkBytes = chunk
        settings.snapshotWindow = window
        var disk = Raft.Stable.holding("1 1 1 1 1")
        disk.apply(
            .snapshot(
                index: Raft.LogIndex(5), term: Raft.Term(1), configuration: Raft.Configuration(voters: three),
                state: "0123456789"))
        disk.apply(.compact(upTo: Raft.LogIndex(5)))
        var harness = RaftHarness(settings: settings, disk: disk)
        harness.lead()
        harness.receive(RaftMessages.rejected(2, 5, hint: 0, of: 0), from: 2)
        return harness
    }
}

@Suite("Raft snapshots in chunks")
struct RaftChunkTests {
    @Test("A leader sends a window of chunks, then one for each that is acknowledged, then entries")
    func window() {
        var harness = RaftHarness.sender()
        #expect(harness.offsets(to: 2) == [0, 4])
        harness.answer(4)
        #expect(harness.offsets(to: 2) == [8])
        let progress = harness.peer(2)?.snapshot
        #expect(progress?.index == Raft.LogIndex(5) && progress?.acknowledged == 4 && progress?.size == 10)
        harness.answer(4)
        #expect(harness.sent.isEmpty)
        harness.answer(8)
        #expect(harness.sent.isEmpty)
        harness.answer(0, match: 5)
        #expect(harness.peer(2)?.state == .replicate && harness.peer(2)?.snapshot == nil)
        #expect(harness.appends(to: 2).map(\.prevIndex) == [Raft.LogIndex(5)])
    }

    @Test("Lost chunks are resent from the acknowledged offset after two heartbeats")
    func lost() {
        var harness = RaftHarness.sender()
        harness.answer(4)
        var resent: [UInt64: [Int]] = [:]
        for round in 2...7 as ClosedRange<UInt64> {
            harness.step(.timer(.heartbeat))
            harness.receive(RaftMessages.rejected(2, 5, hint: 0, of: 0, round: round), from: 2)
            if !harness.offsets(to: 2).isEmpty { resent[round] = harness.offsets(to: 2) }
        }
        #expect(resent == [3: [4, 8], 5: [4, 8], 7: [4, 8]])
    }

    @Test("Snapshot bytes in flight are limited to 8 KiB at first, doubling after each timely reply")
    func bytes() {
        var disk = Raft.Stable.holding("1 1 1 1 1")
        disk.apply(
            .snapshot(
                index: Raft.LogIndex(5), term: Raft.Term(1), configuration: Raft.Configuration(voters: three),
                state: Bytes([UInt8](repeating: 1, count: 100_000))))
        disk.apply(.compact(upTo: Raft.LogIndex(5)))
        var harness = RaftHarness(disk: disk)
        harness.lead()
        harness.receive(RaftMessages.rejected(2, 5, hint: 0, of: 0), from: 2)
        #expect(harness.offsets(to: 2) == [0, 2_048, 4_096, 6_144], "chunks are small until the link is measured")
        var received = 8_192
        for window in [16_384, 32_768] {
            harness.answer(received)
            let sizes = harness.sent(to: 2).map { if case .snapshot(let part) = $0 { part.chunk.count } else { 0 } }
            #expect(harness.offsets(to: 2).first == received && sizes.reduce(0, +) == window)
            received += window
        }
        harness.answer(received)
        #expect(harness.peer(2)?.snapshot?.acknowledged == 8_192 * 7)
    }

    @Test("A follower that lost its partial snapshot gets all of it again, and a late reply changes nothing")
    func restarted() {
        var harness = RaftHarness.sender()
        harness.answer(8)
        #expect(harness.offsets(to: 2) == [8])
        harness.answer(4)
        #expect(harness.sent.isEmpty)
        harness.step(.timer(.heartbeat))
        harness.answer(0, round: 2)
        #expect(harness.offsets(to: 2) == [0, 4])
        harness.answer(11)
        #expect(harness.outputs == [.ignored(.malformed)])
    }

    @Test("A follower assembles chunks once each and in order, then installs the snapshot")
    func assembled() {
        let parts = chunks("0123456789", of: 4)
        var harness = RaftHarness()
        for (index, received) in [(0, 4), (0, 4), (2, 4), (1, 8), (0, 8), (1, 8)] {
            harness.receive(parts[index], from: 2)
            #expect(harness.received == received && harness.installed == nil && harness.node.commitIndex == .zero)
        }
        harness.receive(parts[2], from: 2)
        #expect(harness.installed == "0123456789")
        #expect(harness.node.commitIndex == Raft.LogIndex(5))
        harness.receive(parts[2], from: 2)
        #expect(harness.outputs == [.ignored(.oldSnapshot)])
    }

    @Test("A newer snapshot or one from another leader restarts the transfer, and an older one is ignored")
    func restartedTransfer() {
        let first = chunks("0123456789", of: 4)
        let newer = chunks("abcdefghij", of: 4, at: 6)
        let other = chunks("ABCDEFGHIJ", of: 4, term: 2, at: 6)
        var harness = RaftHarness()
        harness.receive(first[0], from: 2)
        harness.receive(newer[1], from: 2)
        #expect(harness.received == 0)
        harness.receive(newer[0], from: 2)
        #expect(harness.received == 4)
        harness.receive(first[1], from: 2)
        #expect(harness.outputs == [.ignored(.oldSnapshot)] && harness.received == nil)
        harness.receive(newer[1], from: 2)
        #expect(harness.received == 8)
        harness.receive(other[2], from: 3)
        #expect(harness.received == 0)
        for part in other { harness.receive(part, from: 3) }
        #expect(harness.installed == "ABCDEFGHIJ")
    }

    @Test("A snapshot whose checksum does not match is dropped, and the next attempt succeeds")
    func damaged() {
        var parts = chunks("0123456789", of: 4)
        guard case .snapshot(var part) = parts[1] else {
            Issue.record("the chunk is no snapshot")
            return
        }
        part.chunk = "xxxx"
        parts[1] = .snapshot(part)
        var harness = RaftHarness()
        for part in parts { harness.receive(part, from: 2) }
        #expect(harness.outputs == [.ignored(.snapshotDamaged)])
        #expect(harness.received == 0 && harness.node.commitIndex == .zero && harness.records.isEmpty)
        for part in chunks("0123456789", of: 4) { harness.receive(part, from: 2) }
        #expect(harness.installed == "0123456789")
        var whole = RaftHarness()
        part.offset = 0
        part.size = 4
        whole.receive(.snapshot(part), from: 2)
        #expect(whole.outputs.contains(.ignored(.snapshotDamaged)) && whole.installed == nil)
    }

    @Test("An oversized snapshot is rejected up front, and inconsistent offsets are malformed")
    func bounded() {
        var settings = Raft.Settings()
        settings.maxSnapshotBytes = 9
        var harness = RaftHarness(settings: settings)
        harness.receive(chunks("0123456789", of: 4)[0], from: 2)
        #expect(harness.outputs.contains(.ignored(.snapshotTooLarge)) && harness.received == nil)
        guard case .snapshot(var part) = chunks("012345", of: 4)[0] else {
            Issue.record("the chunk is no snapshot")
            return
        }
        for (offset, size) in [(3, 6), (-1, 6), (0, 3), (7, 6)] {
            part.offset = offset
            part.size = size
            harness.receive(.snapshot(part), from: 2)
            #expect(harness.outputs == [.ignored(.malformed)])
        }
    }

    @Test("A snapshot larger than a frame is transferred in messages that each fit in a frame")
    func large() throws {
        let state = Bytes([UInt8](repeating: 7, count: Frame.byteLimit + 12_345))
        var disk = Raft.Stable.holding("1 1 1 1 1")
        disk.apply(
            .snapshot(
                index: Raft.LogIndex(5), term: Raft.Term(1), configuration: Raft.Configuration(voters: three),
                state: state))
        disk.apply(.compact(upTo: Raft.LogIndex(5)))
        var leader = RaftHarness(disk: disk)
        leader.lead()
        var follower = RaftHarness(id: 2)
        leader.receive(RaftMessages.rejected(2, 5, hint: 0, of: 0), from: 2)
        var messages = leader.sent(to: 2)
        var count = 0
        while !messages.isEmpty {
            let message = messages.removeFirst()
            #expect(message.byteCount <= Frame.byteLimit)
            count += 1
            follower.receive(message, from: 1)
            for reply in follower.sent(to: 1) {
                leader.receive(reply, from: 2)
                messages += leader.sent(to: 2)
            }
        }
        #expect(count >= 5)
        #expect(follower.node.commitIndex >= Raft.LogIndex(5))
        #expect(leader.peer(2)?.state == .replicate)
    }

    @Test("A follower converges despite crashes and lost, duplicated and reordered chunks")
    func randomFaults() throws {
        for seed in 1...40 as ClosedRange<UInt64> {
            var rng = RandomStream(seed: seed)
            var settings = Raft.Settings()
            settings.snapshotAfter = 5
            settings.snapshotChunkBytes = 1 + rng.number(below: 20)
            settings.snapshotWindow = 1 + rng.number(below: 4)
            var cluster = RaftCluster(3, settings: settings, seed: seed)
            cluster.crash(NodeID(3))
            let leader = try cluster.elect()
            for number in 1...30 { cluster.propose(leader, Bytes("command \(number)"), id: UInt64(number)) }
            cluster.settle()
            cluster.wipe(NodeID(3))
            cluster.restart(NodeID(3))
            for _ in 0..<40 {
                cluster.run(for: .milliseconds(20))
                for index in cluster.inFlight.indices.reversed() where rng.number(below: 4) == 0 {
                    cluster.inFlight.remove(at: index)
                }
                cluster.inFlight += cluster.inFlight.filter { _ in rng.number(below: 4) == 0 }
                if rng.number(below: 25) == 0 {
                    cluster.crash(NodeID(3))
                    cluster.restart(NodeID(3))
                }
                while !cluster.inFlight.isEmpty, rng.number(below: 12) > 0 {
                    cluster.deliver(at: rng.number(below: cluster.inFlight.count))
                }
            }
            cluster.run(for: .seconds(30))
            #expect(cluster[3].state == cluster[leader].state, "seed \(seed)")
            #expect(cluster.violations.isEmpty)
        }
    }
}
