import MeshCore
import MeshTestKit
import Testing

private var quiet: Raft.Settings {
    var settings = Raft.Settings()
    settings.appendsNoOp = false
    return settings
}

@Suite("Raft leaders")
struct RaftLeaderTests {
    @Test("A new leader appends a no-op in its own term and sends it before it writes it (thesis 10.2.1)")
    func opening() throws {
        var harness = RaftHarness(disk: .holding("1 1"))
        harness.lead()
        #expect(harness.node.log.terms == "1 1 2")
        #expect(harness.outputs.contains(.becameLeader(term: Raft.Term(2))))
        let send = try #require(harness.effects.lastIndex { if case .send = $0 { true } else { false } })
        let write = try #require(harness.effects.firstIndex { if case .persist = $0 { true } else { false } })
        #expect(send < write)
        #expect(harness.appends(to: 2).first?.prevIndex == Raft.LogIndex(2))
    }

    @Test("A leader counts its own entries only when they are durable (openraft a9f696a9)")
    func ownDurable() {
        var harness = RaftHarness(of: 1, settings: quiet)
        harness.lead()
        harness.step(.command(.propose("x", id: 1)))
        #expect(harness.node.commitIndex == .zero)
        harness.persistAll()
        #expect(harness.node.commitIndex == Raft.LogIndex(1))
        #expect(harness.applied.count == 1)

        var four = RaftHarness(of: 4, settings: quiet)
        four.lead()
        four.step(.command(.propose("x", id: 1)))
        four.receive(RaftMessages.accepted(1, 1), from: 2)
        four.receive(RaftMessages.accepted(1, 1), from: 3)
        #expect(four.node.commitIndex == .zero)
        four.persistAll()
        #expect(four.node.commitIndex == Raft.LogIndex(1))
    }

    @Test("A write completion for truncated entries is ignored, even if the same entries are back (ABA)")
    func abaCompletion() {
        // Entries 2 and 3 are written by ticket A, removed by B, written again by C; only C makes them durable.
        var harness = RaftHarness(settings: quiet, disk: .holding("1"))
        harness.receive(RaftMessages.append(2, after: 1, of: 1, "2 2"), from: 2)
        let first = harness.lastTicket
        harness.receive(RaftMessages.append(3, after: 1, of: 1, "3"), from: 3)
        let second = harness.lastTicket
        harness.receive(RaftMessages.append(4, after: 1, of: 1, "2 2"), from: 2)
        let third = harness.lastTicket
        #expect(harness.node.log.terms == "1 2 2")
        harness.step(.persisted(first))
        #expect(harness.node.status.durableIndex == Raft.LogIndex(1))
        harness.step(.persisted(second))
        #expect(harness.node.status.durableIndex == Raft.LogIndex(1))
        harness.step(.persisted(third))
        #expect(harness.node.status.durableIndex == Raft.LogIndex(3))
        // Truncation lowers the durable index.
        harness.receive(RaftMessages.append(5, after: 1, of: 1, "5 5 5"), from: 3)
        #expect(harness.node.status.durableIndex == Raft.LogIndex(1))
    }

    @Test("Entries of earlier terms are never committed by counting (paper 5.4.2, figure 8)")
    func figure8() {
        var harness = RaftHarness(of: 5, settings: quiet, disk: .holding("1 2", term: 3))
        harness.lead()
        #expect(harness.node.term == Raft.Term(4))
        harness.receive(RaftMessages.accepted(4, 2), from: 2)
        harness.receive(RaftMessages.accepted(4, 2), from: 3)
        #expect(harness.node.commitIndex == .zero)
        harness.step(.command(.propose("x", id: 1)))
        harness.persistAll()
        harness.receive(RaftMessages.accepted(4, 3), from: 2)
        harness.receive(RaftMessages.accepted(4, 3), from: 3)
        #expect(harness.node.commitIndex == Raft.LogIndex(3))
        #expect(harness.applied.map(\.term.rawValue) == [1, 2, 4])
    }

    @Test("An acknowledgement from an earlier term or an unknown peer, or beyond what was sent, does not count")
    func falseAcks() {
        var harness = RaftHarness(disk: .holding("1 1", term: 1))
        harness.lead()
        harness.receive(RaftMessages.accepted(1, 3), from: 2)
        harness.receive(RaftMessages.accepted(2, 3), from: 8)
        harness.receive(RaftMessages.accepted(2, 99), from: 2)
        #expect(harness.outputs == [.ignored(.malformed)])
        #expect(harness.node.commitIndex == .zero)
        #expect(harness.peer(2)?.match == .zero)
    }

    @Test(
        "The index that a majority holds is committed, for any number of voters",
        arguments: [1, 2, 3, 4, 5, 6, 7, 16, 17, 40])
    func quorumIndex(_ count: UInt64) {
        var rng = RandomStream(seed: count)
        for _ in 0..<20 {
            var harness = RaftHarness(of: count, settings: quiet, disk: .holding("1 1", term: 1))
            harness.lead()
            for number in 0..<30 { harness.step(.command(.propose("x", id: UInt64(number)))) }
            harness.persistAll()
            var matches: [UInt64] = [32]
            for peer in 2..<max(count + 1, 2) {
                let match = UInt64(rng.number(below: 33))
                matches.append(match)
                harness.receive(RaftMessages.accepted(2, match), from: peer)
            }
            let expected = matches.sorted(by: >)[Int(count) / 2]
            #expect(harness.node.commitIndex.rawValue == (expected > 2 ? expected : 0))
        }
    }

    @Test("Reordered acknowledgements never lower the match index, and a rejection's hint is not a match")
    func ackOrder() {
        var harness = RaftHarness(settings: quiet, disk: .holding("1 1 1", term: 1))
        harness.lead()
        harness.receive(RaftMessages.accepted(2, 3), from: 2)
        harness.receive(RaftMessages.accepted(2, 1), from: 2)
        #expect(harness.peer(2)?.match == Raft.LogIndex(3))
        #expect(harness.peer(2)?.next == Raft.LogIndex(4))
        harness.receive(RaftMessages.rejected(2, 2, hint: 1, of: 1), from: 2)
        #expect(harness.peer(2)?.state == .replicate)
        harness.receive(RaftMessages.rejected(2, 3, hint: 2, of: 1), from: 3)
        #expect(harness.peer(3)?.match == .zero)
        #expect(harness.peer(3)?.next == Raft.LogIndex(3))
    }

    @Test("A late rejection never lowers the match index, but one from a later round indicates a lost disk")
    func lostDisk() {
        var harness = RaftHarness(settings: quiet, disk: .holding("1 1 1", term: 1))
        harness.lead()
        harness.step(.timer(.heartbeat))
        harness.receive(RaftMessages.accepted(2, 3, round: 2), from: 2)
        harness.receive(RaftMessages.rejected(2, 3, hint: 0, of: 0, round: 1), from: 2)
        harness.receive(RaftMessages.rejected(2, 3, hint: 0, of: 0, round: 2), from: 2)
        harness.receive(RaftMessages.rejected(2, 3, hint: 0, of: 0, round: 99), from: 2)
        #expect(harness.peer(2)?.match == Raft.LogIndex(3))
        harness.step(.timer(.heartbeat))
        harness.receive(RaftMessages.rejected(2, 3, hint: 0, of: 0, round: 3), from: 2)
        #expect(harness.peer(2)?.match == .zero)
        #expect(harness.appends(to: 2).map(\.entries.count) == [3])
    }

    @Test("A probe carries its entries once; until it is answered, heartbeats ask about them without entries")
    func probeEntries() {
        var harness = RaftHarness(disk: .holding("1 1", term: 1))
        harness.lead()
        harness.step(.command(.propose("x", id: 1)))
        #expect(harness.appends(to: 2).isEmpty)
        var indices: [UInt64] = []
        for _ in 0..<4 {
            harness.step(.timer(.heartbeat))
            #expect(harness.appends(to: 2).map(\.entries.count) == [0])
            indices += harness.appends(to: 2).map(\.prevIndex.rawValue)
        }
        #expect(indices == [3, 3, 3, 3], "after the no-op")
        harness.receive(RaftMessages.accepted(2, 3), from: 2)
        #expect(harness.peer(2)?.state == .replicate)
        #expect(harness.appends(to: 2).map(\.prevIndex) == [Raft.LogIndex(3)])
    }

    @Test("A lost probe is resent once when replies to later heartbeats reveal the loss")
    func lostProbe() {
        var harness = RaftHarness(disk: .holding("1 1", term: 1))
        harness.lead()
        for _ in 0..<5 { harness.step(.timer(.heartbeat)) }
        #expect(harness.peer(2)?.inflight == 1)
        harness.receive(RaftMessages.rejected(2, 3, hint: 2, of: 1, round: 3), from: 2)
        #expect(harness.appends(to: 2).map(\.entries.count) == [1])
        for round in 4...6 as ClosedRange<UInt64> {
            harness.receive(RaftMessages.rejected(2, 3, hint: 2, of: 1, round: round), from: 2)
            #expect(harness.sent.isEmpty, "heartbeat \(round) was sent before the entry was resent")
        }
        harness.step(.timer(.heartbeat))
        harness.receive(RaftMessages.rejected(2, 3, hint: 2, of: 1, round: 7), from: 2)
        #expect(harness.appends(to: 2).map(\.entries.count) == [1])
    }

    @Test("A reply about an earlier index leaves a probe and its entries in flight")
    func answeredEarly() {
        var harness = RaftHarness(disk: .holding("1 1", term: 1))
        harness.lead()
        harness.step(.command(.propose("x", id: 1)))
        harness.step(.timer(.heartbeat))
        harness.receive(RaftMessages.accepted(2, 2, round: 2), from: 2)
        #expect(harness.peer(2)?.state == .probe && harness.peer(2)?.match == Raft.LogIndex(2) && harness.sent.isEmpty)
        harness.receive(RaftMessages.accepted(2, 3, round: 2), from: 2)
        #expect(harness.appends(to: 2).map { $0.entries.map(\.index.rawValue) } == [[4]])
    }

    @Test("A lagging follower gets 8 KiB first, twice as much after a timely reply, and half after a late one")
    func thinLink() {
        var disk = Raft.Stable()
        let entries = (1...1_000).map { number in
            Raft.Entry(
                term: Raft.Term(1), index: Raft.LogIndex(number),
                payload: .command(Bytes([UInt8](repeating: 7, count: 1_024))))
        }
        disk.apply(.append(from: Raft.LogIndex(1), entries: Raft.Entries(entries)))
        disk.apply(.hardState(term: Raft.Term(1), votedFor: nil))
        var harness = RaftHarness(settings: quiet, disk: disk)
        harness.lead()
        harness.receive(RaftMessages.rejected(2, 1_000, hint: 0, of: 0), from: 2)
        #expect(harness.appends(to: 2).map(\.entries.count) == [2], "a probe is one small message")
        var match: UInt64 = 2
        for window in [8, 16, 32] {
            harness.receive(RaftMessages.accepted(2, match), from: 2)
            #expect(harness.appends(to: 2).flatMap(\.entries).count == window)
            match += UInt64(window)
        }
        for _ in 0..<4 { harness.step(.timer(.heartbeat)) }
        harness.receive(RaftMessages.accepted(2, match), from: 2)
        #expect(harness.appends(to: 2).flatMap(\.entries).count == 16, "the reply took four heartbeats")
    }

    @Test("Appends are pipelined up to the window, and waiting entries go as one batch on the next reply")
    func window() {
        var settings = quiet
        settings.maxInflight = 3
        var harness = RaftHarness(settings: settings)
        harness.lead()
        harness.receive(RaftMessages.accepted(1, 0), from: 2)
        var sent = 0
        for number in 1...10 {
            harness.step(.command(.propose(Bytes("\(number)"), id: UInt64(number))))
            sent += harness.appends(to: 2).count
        }
        #expect(sent == 3)
        #expect(harness.peer(2)?.inflight == 3)
        harness.receive(RaftMessages.accepted(1, 1), from: 2)
        #expect(harness.appends(to: 2).map(\.entries.count) == [7])
    }

    @Test("A message is limited by entries and by bytes, but always carries at least one entry")
    func batchLimits() {
        var settings = quiet
        settings.maxBytesPerAppend = 10
        settings.maxEntriesPerAppend = 3
        var harness = RaftHarness(settings: settings, disk: .holding("1 1 1 1 1 1 1", term: 1))
        harness.lead()
        // Each test command has three bytes: three fit, a fourth would not.
        harness.receive(RaftMessages.rejected(2, 7, hint: 0, of: 0), from: 2)
        #expect(harness.appends(to: 2).map(\.entries.count) == [3])
        harness.receive(RaftMessages.accepted(2, 3), from: 2)
        #expect(harness.appends(to: 2).map(\.entries.count) == [3, 1])
        settings.maxBytesPerAppend = 1
        var small = RaftHarness(settings: settings, disk: .holding("1 1", term: 1))
        small.lead()
        small.receive(RaftMessages.rejected(2, 2, hint: 0, of: 0), from: 2)
        #expect(small.appends(to: 2).map(\.entries.count) == [1])
    }

    @Test("A heartbeat probes for a lost message only after it has had a full interval to arrive")
    func lostMessage() {
        var harness = RaftHarness(settings: quiet)
        harness.lead()
        harness.receive(RaftMessages.accepted(1, 0), from: 2)
        harness.step(.command(.propose("x", id: 1)))
        harness.step(.timer(.heartbeat))
        #expect(harness.appends(to: 2).map(\.prevIndex) == [.zero])
        harness.step(.timer(.heartbeat))
        #expect(harness.appends(to: 2).map(\.prevIndex) == [Raft.LogIndex(1)])
        harness.receive(RaftMessages.rejected(1, 1, hint: 0, of: 0), from: 2)
        #expect(harness.peer(2)?.state == .probe)
        #expect(harness.appends(to: 2).first?.entries.count == 1)
    }

    @Test("Logs of figure 7 are repaired in two round trips, without walking entry by entry")
    func hints() throws {
        var harness = RaftHarness(id: 1, of: 2, settings: quiet, disk: .holding("1 1 1 4 4 5 5 6 6 6", term: 7))
        harness.lead()
        // Follower (f): 1 1 1 2 2 2 3 3 3 3 3.
        var follower = RaftHarness(id: 2, of: 2, disk: .holding("1 1 1 2 2 2 3 3 3 3 3", term: 7))
        var trips = 0
        var message = try #require(harness.appends(to: 2).first)
        while trips < 20, follower.node.log.terms != harness.node.log.terms {
            trips += 1
            follower.receive(.append(message), from: 1)
            let answer = try #require(follower.sent(to: 1).first)
            harness.receive(answer, from: 2)
            if let next = harness.appends(to: 2).first { message = next }
        }
        #expect(trips == 2)
    }

    @Test("A commit reaches idle followers at once, in one message each that needs no reply")
    func commitNotification() {
        var harness = RaftHarness(settings: quiet)
        harness.lead()
        harness.receive(RaftMessages.accepted(1, 0), from: 2)
        harness.receive(RaftMessages.accepted(1, 0), from: 3)
        harness.step(.command(.propose("x", id: 1)))
        harness.persistAll()
        harness.receive(RaftMessages.accepted(1, 1), from: 2)
        #expect(harness.appends(to: 2).map(\.commit) == [Raft.LogIndex(1)])
        #expect(harness.appends(to: 2).map(\.wantsReply) == [false])
        #expect(harness.appends(to: 3).isEmpty)
        harness.receive(RaftMessages.accepted(1, 1), from: 3)
        #expect(harness.appends(to: 3).map(\.wantsReply) == [false])
        harness.receive(RaftMessages.accepted(1, 1), from: 3)
        #expect(harness.sent.isEmpty)
    }

    @Test("Heartbeats go to every follower, with or without entries in flight")
    func heartbeats() {
        var harness = RaftHarness()
        harness.lead()
        harness.step(.timer(.heartbeat))
        #expect(harness.appends(to: 2).count == 1 && harness.appends(to: 3).count == 1)
        #expect(harness.timer(.heartbeat) == harness.now + .milliseconds(50))
    }
}
