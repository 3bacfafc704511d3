import MeshCore
import MeshOverlay
import MeshRuntime
import Testing

/// One end of a session with real cryptography.
private final class RelaySession {
    var state: Overlay.Session<OpenSSLRelayCryptography>

    init(_ identity: Identity, with peer: PublicKey) {
        state = Overlay.Session(OpenSSLRelayCryptography(identity, with: peer))
    }

    func send(_ frame: [UInt8]) -> Bool { state.send(frame) }
    func receive(_ packet: Bytes) -> Overlay.Reception { state.receive(packet) }

    /// Returns the number of frames that expire in these rounds.
    @discardableResult
    func wait(rounds: Int) -> Int { (0..<rounds).reduce(0) { count, _ in count + state.handleRound() } }
}

@Suite("End-to-end sessions of relayed frames")
struct RelaySessionTests {
    private let alice: Identity = Identity()
    private let bob: Identity = Identity()
    private let relay: Identity = Identity()

    private func pair() -> (RelaySession, RelaySession) {
        (RelaySession(alice, with: bob.publicKey), RelaySession(bob, with: alice.publicKey))
    }

    /// Passes packets both ways until none are left, and returns the frames and the packets that `right` received.
    @discardableResult
    private func connect(_ left: RelaySession, _ right: RelaySession) -> (frames: [[UInt8]], packets: [[UInt8]]) {
        var (frames, packets): ([[UInt8]], [[UInt8]]) = ([], [])
        while !left.state.outgoing.isEmpty || !right.state.outgoing.isEmpty {
            for packet in exchange(&left.state.outgoing, with: []) {
                packets.append(packet)
                if case .frame(let frame) = right.receive(Bytes(packet)) { frames.append(frame) }
            }
            for packet in exchange(&right.state.outgoing, with: []) { _ = left.receive(Bytes(packet)) }
        }
        return (frames, packets)
    }

    @Test("Frames wait for the handshake, also when both sides start it, and no packet shows them")
    func handshake() {
        let (left, right) = pair()
        let secret = Array("a secret of some length".utf8)
        #expect(left.send(secret) && left.send([2]) && right.send([3]))
        let (frames, packets) = connect(left, right)
        #expect(frames == [secret, [2]] && !packets.contains { $0.contains(secret) })
        #expect(right.send([4]) && connect(right, left).frames == [[4]])
    }

    @Test("A relay cannot start or answer a handshake in another node's name")
    func impersonation() throws {
        let (left, right) = pair()
        let impostor = RelaySession(relay, with: bob.publicKey)
        #expect(impostor.send([1]))
        #expect(right.receive(Bytes(impostor.state.outgoing[0])) == .forged && right.state.outgoing.isEmpty)
        #expect(left.send([1]))
        let offer = left.state.outgoing.removeFirst()
        // An offer is valid only at its addressee, and not when it is reflected.
        #expect(RelaySession(relay, with: alice.publicKey).receive(Bytes(offer)) == .forged)
        #expect(left.receive(Bytes(offer)) == .forged)
        _ = right.receive(Bytes(offer))
        var answer = try #require(right.state.outgoing.last)
        answer[40] ^= 1
        #expect(left.receive(Bytes(answer)) == .forged && left.state.outgoing.isEmpty)
    }

    @Test("An altered, truncated or replayed packet yields no frame, even with a replayed handshake")
    func tampering() throws {
        let (left, right) = pair()
        #expect(left.send([1]))
        let recorded = connect(left, right).packets
        #expect(left.send([2]))
        let packet = try #require(left.state.outgoing.last)
        var attempts = recorded + packet.indices.map { Array(packet[..<$0]) }
        for index in packet.indices {
            attempts.append(packet)
            attempts[attempts.count - 1][index] ^= 0x10
        }
        for session in [right, pair().1] {
            for attempt in attempts {
                #expect([.nothing, .forged].contains(session.receive(Bytes(attempt))))
            }
        }
        #expect(right.receive(Bytes(packet)) == .frame([2]))
    }

    @Test("After a restart or a lost frame, both sides learn of the interruption and continue")
    func interruptions() {
        let (left, right) = pair()
        #expect(left.send([1]) && connect(left, right).frames == [[1]])
        let restarted = pair().1
        for isRestart in [true, false] {
            (left.state.isInterrupted, restarted.state.isInterrupted) = (false, false)
            #expect(left.send([2]))
            if isRestart { #expect(connect(left, restarted).frames.isEmpty) } else { left.state.outgoing = [] }
            #expect(left.send([3]) && connect(left, restarted).frames == [[3]])
            #expect(left.state.isInterrupted && restarted.state.isInterrupted)
        }
    }

    @Test("A relay that drops, reorders, replays and alters packets learns nothing, and delivers no frame twice")
    func byzantineRelay() {
        for seed in UInt64(1)...20 {
            var sessions = [pair().0, pair().1]
            var seen: [(packet: [UInt8], side: Int)] = []
            var undelivered: [[UInt8]: Int] = [:]
            for step in UInt64(0)..<200 {
                func draw(_ index: UInt64, below limit: Int) -> Int {
                    Int(Random.number(below: UInt64(limit), from: Random.further(Random.further(seed, step), index)))
                }
                let side = draw(0, below: 2)
                if step % 5 == 0 { for session in sessions { session.wait(rounds: 1) } }
                switch draw(1, below: 40) {
                case 0: sessions[side] = side == 0 ? pair().0 : pair().1
                case 1..<12:
                    let frame = Array("secret \(step)".utf8)
                    if sessions[side].send(frame) { undelivered[frame] = 1 - side }
                case let action where !seen.isEmpty:
                    var (packet, sender) = seen[seen.count - 1 - draw(2, below: min(seen.count, action < 32 ? 3 : 200))]
                    if action % 8 == 0 { packet[draw(3, below: packet.count)] ^= 1 }
                    let receiver = action == 13 ? sender : 1 - sender
                    guard case .frame(let frame) = sessions[receiver].receive(Bytes(packet)) else { break }
                    #expect(undelivered.removeValue(forKey: frame) == receiver && action % 8 != 0, "seed \(seed)")
                case _: break
                }
                for side in 0..<2 { seen += exchange(&sessions[side].state.outgoing, with: []).map { ($0, side) } }
            }
            #expect(!seen.contains { $0.packet.contains(Array("secret".utf8)) }, "seed \(seed)")
            // Once the relay is honest, the first frames start a handshake if one is needed, and the last arrives.
            var frames: [[UInt8]] = []
            for number in UInt8(0)..<3 {
                for session in sessions { session.wait(rounds: 4) }
                _ = sessions[0].send([number])
                frames += connect(sessions[0], sessions[1]).frames
            }
            #expect(frames.last == [2], "seed \(seed)")
        }
    }

    @Test("Frames for a silent peer are bounded and expire")
    func silence() {
        let left = pair().0
        let frame = [UInt8](repeating: 0, count: 200_000)
        #expect([1, 2, 3].map { _ in left.send(frame) } == [true, true, false])
        #expect(left.wait(rounds: 2) == 0 && left.state.outgoing.count == 2)
        #expect(left.wait(rounds: 18) == 0 && left.wait(rounds: 1) == 2 && left.send(frame))
    }

    @Test("A gap that closely follows another is reported later, even if nothing else arrives")
    func secondGap() {
        let (left, right) = pair()
        #expect(left.send([1]) && connect(left, right).frames == [[1]])
        for isFirst in [true, false] {
            (left.state.isInterrupted, right.state.isInterrupted) = (false, false)
            #expect(left.send([2]) && left.send([3]))
            left.state.outgoing.removeFirst()
            #expect(connect(left, right).frames == [[3]] && right.state.isInterrupted == isFirst)
        }
        right.wait(rounds: Int(Overlay.gapReportRounds))
        connect(left, right)
        #expect(left.state.isInterrupted && right.state.isInterrupted)
    }
}
