import MeshCore
import MeshTestKit
import Testing

@Suite("Heartbeats")
struct HeartbeatTests {
    typealias Harness = TimedHarness<Heartbeat.Node>

    private func started(_ peers: [UInt64], settings: Heartbeat.Settings = Heartbeat.Settings()) -> Harness {
        var harness = Harness(Heartbeat.Node(id: NodeID(1), peers: peers.map(NodeID.init), settings: settings))
        harness.feed(.restarted)
        return harness
    }

    private func heartbeat(_ harness: inout Harness, _ peer: UInt64, _ count: UInt64, incarnation: UInt64 = 9) {
        harness.feed(.receive(.beat(life: incarnation, count: count), from: NodeID(peer)))
    }

    /// Makes a peer send a heartbeat every 5 s for some time.
    private func live(_ harness: inout Harness, _ peer: UInt64, from count: UInt64, beats: UInt64) {
        for number in count..<(count + beats) {
            heartbeat(&harness, peer, number)
            harness.advance(.seconds(5))
        }
    }

    @Test("The defaults are 5 s, 15 s and 30 s")
    func defaults() throws {
        let settings = Heartbeat.Settings()
        try settings.check()
        #expect(settings.interval == .seconds(5))
        #expect(settings.suspectTimeout == .seconds(15))
        #expect(settings.deadTimeout == .seconds(30))
    }

    @Test("Each invalid setting is rejected with a suggested fix")
    func invalidSettings() {
        func error(_ interval: Int64, _ suspect: Int64, _ dead: Int64) -> Heartbeat.SettingsError? {
            var settings = Heartbeat.Settings()
            settings.interval = .seconds(interval)
            settings.suspectTimeout = .seconds(suspect)
            settings.deadTimeout = .seconds(dead)
            do {
                try settings.check()
                return nil
            } catch {
                return error
            }
        }
        #expect(error(0, 15, 30) == .intervalNotPositive(.zero))
        #expect(error(5, 5, 30) == .suspectTimeoutTooShort(.seconds(5), interval: .seconds(5)))
        #expect(error(5, 15, 15) == .deadTimeoutTooShort(.seconds(15), suspectTimeout: .seconds(15)))
        #expect(error(3, 10, 15) == nil)
        #expect(
            Heartbeat.SettingsError.deadTimeoutTooShort(.seconds(15), suspectTimeout: .seconds(15)).description
                == "dead after 15s is not later than suspected after 15s; give twice as much")
    }

    @Test("Every peer gets a numbered heartbeat at startup and in each interval")
    func sendsHeartbeats() {
        var harness = started([2, 3, 1, 0, 3])
        #expect(harness.sent.map(\.peer) == [NodeID(2), NodeID(3)])
        harness.clearEffects()
        harness.advance(.seconds(20))
        #expect(harness.sent.count == 8)
        #expect(harness.sent.last?.message == .beat(life: 0, count: 5))
    }

    @Test("A silent peer is suspect after exactly 15 s and dead after exactly 30 s, each reported once")
    func timeouts() {
        var harness = started([2, 3])
        harness.advance(.milliseconds(1_700))
        heartbeat(&harness, 2, 1)
        #expect(harness.outputs == [.connected(NodeID(2))])
        harness.clearEffects()
        harness.advance(.milliseconds(14_999))
        #expect(harness.machine.status(of: NodeID(2)) == .connected)
        harness.advance(.milliseconds(1))
        #expect(harness.machine.status(of: NodeID(2)) == .suspect)
        harness.advance(.milliseconds(14_999))
        #expect(harness.machine.status(of: NodeID(2)) == .suspect)
        harness.advance(.milliseconds(1))
        #expect(harness.machine.status(of: NodeID(2)) == .dead)
        // This list would keep growing if a dead node were reported on every tick.
        harness.advance(.seconds(600))
        let aboutTwo = harness.outputs.filter { $0 == .suspect(NodeID(2)) || $0 == .dead(NodeID(2)) }
        #expect(aboutTwo == [.suspect(NodeID(2)), .dead(NodeID(2))])
    }

    @Test("A peer that never responds also becomes suspect and dead, counted from startup")
    func neverSeen() {
        var harness = started([2])
        #expect(harness.machine.status(of: NodeID(2)) == .disconnected)
        harness.advance(.seconds(15))
        #expect(harness.outputs == [.suspect(NodeID(2))])
        harness.advance(.seconds(15))
        #expect(harness.outputs == [.suspect(NodeID(2)), .dead(NodeID(2))])
    }

    @Test("A peer stays connected even if two consecutive heartbeats are lost")
    func steady() {
        var harness = started([2])
        live(&harness, 2, from: 1, beats: 20)
        harness.advance(.milliseconds(9_990))
        live(&harness, 2, from: 23, beats: 5)
        #expect(harness.outputs == [.connected(NodeID(2))])
    }

    @Test("A heartbeat clears a suspicion at once and restarts the full timeout, for any ratio of timeouts")
    func recovery() {
        var settings = Heartbeat.Settings()
        settings.deadTimeout = .seconds(100)
        for settings in [Heartbeat.Settings(), settings] {
            var harness = started([2], settings: settings)
            heartbeat(&harness, 2, 1)
            harness.advance(.seconds(16))
            heartbeat(&harness, 2, 2)
            #expect(harness.outputs == [.connected(NodeID(2)), .suspect(NodeID(2)), .recovered(NodeID(2))])
            harness.advance(.milliseconds(14_999))
            #expect(harness.machine.status(of: NodeID(2)) == .connected)
            harness.advance(.milliseconds(1))
            #expect(harness.machine.status(of: NodeID(2)) == .suspect)
        }
    }

    @Test("A dead peer recovers on a heartbeat, and can die again")
    func resurrection() {
        var harness = started([2])
        for round in 1...3 as ClosedRange<UInt64> {
            harness.clearEffects()
            heartbeat(&harness, 2, 8 * round - 7)
            harness.advance(.seconds(40))
            let first: Heartbeat.Output = round == 1 ? .connected(NodeID(2)) : .recovered(NodeID(2))
            #expect(harness.outputs == [first, .suspect(NodeID(2)), .dead(NodeID(2))])
        }
    }

    @Test("Heartbeats that were held back do not revive a dead peer", arguments: [9, 10] as [UInt64])
    func heldBack(incarnation: UInt64) {
        var harness = started([2])
        heartbeat(&harness, 2, 1)
        harness.advance(.seconds(60))
        for count in 2...9 as ClosedRange<UInt64> { heartbeat(&harness, 2, count, incarnation: incarnation) }
        #expect(harness.machine.status(of: NodeID(2)) == .dead)
        harness.advance(.seconds(60))
        heartbeat(&harness, 2, 10, incarnation: incarnation)
        #expect(harness.machine.status(of: NodeID(2)) == .dead)
    }

    @Test("A dead peer that restarts recovers at once, or with its second heartbeat if its clock is behind")
    func restartOfTheDead() {
        var harness = started([2, 3])
        harness.advance(.seconds(60))
        heartbeat(&harness, 2, 1, incarnation: UInt64(harness.now.nanoseconds))
        heartbeat(&harness, 3, 1)
        #expect(harness.machine.connectedPeers == [NodeID(2)])
        harness.advance(.seconds(5))
        heartbeat(&harness, 3, 2)
        #expect(harness.machine.connectedPeers == [NodeID(2), NodeID(3)])
    }

    @Test("A dead peer with a longer interval than this node's recovers with its second heartbeat")
    func slowerPeer() {
        var harness = started([2])
        heartbeat(&harness, 2, 1)
        harness.advance(.seconds(100))
        heartbeat(&harness, 2, 5)
        #expect(harness.machine.status(of: NodeID(2)) == .dead)
        harness.advance(.seconds(25))
        heartbeat(&harness, 2, 6)
        #expect(harness.machine.connectedPeers == [NodeID(2)])
    }

    @Test("The sequence number includes the intervals that were missed in a pause")
    func countAfterPause() {
        var harness = started([2])
        harness.clockOffset = .seconds(100)
        harness.clearEffects()
        harness.advance(to: .interval)
        #expect(harness.sent.map(\.message) == [.beat(life: 0, count: 22)])
    }

    @Test("A peer that says goodbye is disconnected, and never becomes suspect or dead")
    func goodbye() {
        var harness = started([2])
        heartbeat(&harness, 2, 1)
        harness.feed(.receive(.farewell(life: 9, count: 2), from: NodeID(2)))
        harness.advance(.seconds(100))
        #expect(harness.outputs == [.connected(NodeID(2)), .disconnected(NodeID(2))])
        // A heartbeat that the goodbye overtook does not reconnect the peer; its next incarnation does.
        heartbeat(&harness, 2, 1)
        #expect(harness.machine.status(of: NodeID(2)) == .disconnected)
        heartbeat(&harness, 2, 1, incarnation: UInt64(harness.now.nanoseconds))
        #expect(harness.machine.status(of: NodeID(2)) == .connected)
        harness.advance(.seconds(15))
        #expect(harness.machine.status(of: NodeID(2)) == .suspect)
    }

    @Test("A delayed message of an earlier incarnation counts as neither a heartbeat nor a goodbye")
    func earlierIncarnation() {
        var harness = started([2])
        heartbeat(&harness, 2, 7, incarnation: 9)
        // The clock went back before the restart: incarnations are unordered.
        heartbeat(&harness, 2, 1, incarnation: 3)
        harness.feed(.receive(.farewell(life: 9, count: 8), from: NodeID(2)))
        #expect(harness.outputs == [.connected(NodeID(2)), .ignored(.stale)])
        #expect(harness.machine.status(of: NodeID(2)) == .connected)
    }

    @Test("A delayed message of a long-past incarnation does not suppress the current one")
    func longPastIncarnation() {
        var harness = started([2])
        for incarnation: UInt64 in 7...9 { heartbeat(&harness, 2, 1, incarnation: incarnation) }
        heartbeat(&harness, 2, 2, incarnation: 7)
        harness.advance(.seconds(5))
        live(&harness, 2, from: 2, beats: 8)
        #expect(harness.outputs == [.connected(NodeID(2))])
        #expect(harness.machine.status(of: NodeID(2)) == .connected)
    }

    @Test("Duplicate and reordered heartbeats do not reset the timeout")
    func duplicates() {
        var harness = started([2])
        heartbeat(&harness, 2, 5)
        harness.advance(.seconds(10))
        heartbeat(&harness, 2, 5)
        heartbeat(&harness, 2, 4)
        #expect(harness.outputs == [.connected(NodeID(2)), .ignored(.stale), .ignored(.stale)])
        harness.advance(.seconds(5))
        #expect(harness.machine.status(of: NodeID(2)) == .suspect)
    }

    @Test("Stopping says goodbye, cancels every timer and ignores further input")
    func stop() {
        var harness = started([2, 3])
        heartbeat(&harness, 2, 1)
        harness.clearEffects()
        harness.feed(.command(.stop))
        #expect(harness.sent.map(\.message) == [.farewell(life: 0, count: 2), .farewell(life: 0, count: 2)])
        // The interval timer must be cancelled too.
        #expect(harness.runningTimers.isEmpty)
        harness.clearEffects()
        harness.advance(.seconds(100))
        heartbeat(&harness, 2, 2)
        harness.feed(.timer(.interval))
        harness.feed(.timer(.silence))
        #expect(harness.sent.isEmpty && harness.outputs.isEmpty && harness.runningTimers.isEmpty)
        harness.feed(.command(.stop))
        #expect(harness.outputs == [.ignored(.pointlessCommand)])
        harness.feed(.restarted)
        #expect(harness.machine.status(of: NodeID(2)) == .disconnected)
        #expect(Set(harness.runningTimers) == [.interval, .silence])
    }

    @Test("Peers can be added and removed while running")
    func addAndRemove() {
        var harness = started([2])
        harness.advance(.seconds(12))
        harness.clearEffects()
        harness.feed(.command(.addPeer(NodeID(3))))
        #expect(harness.sent.map(\.peer) == [NodeID(3)])
        harness.feed(.command(.removePeer(NodeID(2))))
        #expect(harness.machine.status(of: NodeID(2)) == nil)
        harness.advance(.milliseconds(14_999))
        #expect(harness.outputs.isEmpty)
        harness.advance(.milliseconds(1))
        #expect(harness.outputs == [.suspect(NodeID(3))])
        #expect(!harness.sent.dropFirst().contains { $0.peer == NodeID(2) })
        harness.clearEffects()
        for command in [
            Heartbeat.Command.addPeer(NodeID(1)), .addPeer(NodeID(0)), .addPeer(NodeID(3)), .removePeer(NodeID(2)),
        ] {
            harness.feed(.command(command))
        }
        heartbeat(&harness, 2, 1)
        #expect(harness.outputs == Array(repeating: .ignored(.pointlessCommand), count: 4) + [.ignored(.unknownPeer)])
    }

    @Test("A peer that is removed and added again gets a full timeout")
    func addAgain() {
        var harness = started([2])
        harness.advance(.seconds(14))
        harness.feed(.command(.removePeer(NodeID(2))))
        harness.feed(.command(.addPeer(NodeID(2))))
        harness.advance(.milliseconds(14_999))
        #expect(harness.outputs.isEmpty)
        harness.advance(.milliseconds(1))
        #expect(harness.outputs == [.suspect(NodeID(2))])
    }

    @Test(
        "Clock jumps shift detection by at most one interval, and never make a live peer suspect",
        arguments: [-86_400, -16, -3, 3, 16, 86_400] as [Int64])
    func clockJumps(_ seconds: Int64) {
        var harness = started([2, 3])
        var taken: Interval?
        heartbeat(&harness, 3, 1)
        harness.clearEffects()
        for step in 0..<120 as Range<UInt64> {
            harness.clockOffset = harness.clockOffset + .seconds(seconds)
            if step % 10 == 0 { heartbeat(&harness, 2, step) }
            harness.advance(.milliseconds(500))
            if taken == nil && harness.machine.status(of: NodeID(3)) == .suspect { taken = harness.elapsed }
        }
        #expect(harness.machine.status(of: NodeID(2)) == .connected)
        #expect(!harness.outputs.contains(.suspect(NodeID(2))))
        #expect(taken.map { $0 >= .seconds(10) && $0 <= .seconds(20) } == true, "\(String(describing: taken))")
    }

    @Test(
        "The detector matches a reference model that checks every peer at every step",
        arguments: 1...6 as ClosedRange<UInt64>)
    func matchesModel(seed: UInt64) {
        var rng = RandomStream(seed: seed)
        var harness = started([])
        var heard: [UInt64: Interval] = [:]
        for step in 1...3_000 as ClosedRange<UInt64> {
            let peer = UInt64(2 + rng.number(below: 6))
            switch rng.number(below: 12) {
            case 0:
                harness.feed(.command(.addPeer(NodeID(peer))))
                if heard[peer] == nil { heard[peer] = harness.elapsed }
            case 1 where rng.number(below: 4) == 0:
                harness.feed(.command(.removePeer(NodeID(peer))))
                heard[peer] = nil
            case 2, 3:
                heartbeat(&harness, peer, step)
                if heard[peer] != nil { heard[peer] = harness.elapsed }
            default: harness.advance(.milliseconds(Int64(rng.number(below: 3_000))))
            }
            harness.machine.forEachPeer { peer, status in
                let silence = harness.elapsed - (heard[peer.rawValue] ?? .zero)
                switch status {
                case .connected, .disconnected: #expect(silence < .seconds(15))
                case .suspect: #expect(silence >= .seconds(15) && silence < .seconds(30))
                case .dead: #expect(silence >= .seconds(30))
                }
            }
            for peer in 2...7 as ClosedRange<UInt64> {
                #expect((harness.machine.status(of: NodeID(peer)) != nil) == (heard[peer] != nil))
            }
        }
        let connected = harness.machine.connectedPeers
        #expect(connected == connected.sorted())
    }

    @Test("Both messages round-trip, and 100,000 random bodies do not trap")
    func wire() throws {
        var rng = RandomStream(seed: 5)
        for incarnation in [0, 1, UInt64.max] {
            for count in [0, 127, UInt64.max] {
                for message in [
                    Heartbeat.Message.beat(life: incarnation, count: count), .farewell(life: incarnation, count: count),
                ] {
                    let frame = Frame.encode(message)
                    #expect(frame.count == message.byteCount)
                    #expect(try Frame.decode(frame, as: Heartbeat.Message.self) == message)
                }
            }
        }
        var refused = 0
        for _ in 0..<100_000 {
            let bytes = (0..<rng.number(below: 24)).map { _ in
                rng.number(below: 3) == 0 ? UInt8(rng.number(below: 256)) : UInt8(rng.number(below: 3))
            }
            var reader = WireReader(bytes)
            if (try? Heartbeat.Message(from: &reader)) == nil { refused += 1 }
        }
        #expect(refused > 1_000 && refused < 100_000)
    }
}
