import MeshCore
import MeshCryptography
import MeshRoom
import MeshSignalling
import RoomSimulation
import Testing

@Suite("The links of a room")
struct NetworkTests {
    /// Three nodes, of which the first and the last have no path to each other.
    private func line() -> TestRoom {
        var room = TestRoom(count: 3)
        room.blocked = [[0, 2]]
        room.link(0, 1)
        room.link(1, 2)
        return room
    }

    @Test("A signal survives as text and as bytes, also with line breaks, and any damage is noticed")
    func envelope() {
        let envelope = Room.SignalEnvelope(
            Signal(.answer, "v=0", attempt: 7), from: TestRoom.key(0), to: TestRoom.key(1))
        var text = envelope.text
        #expect(text.hasPrefix("mesh-answer-") && Room.SignalEnvelope(bytes: envelope.bytes) == envelope)
        text.storage.insert(contentsOf: "\r\n ".utf8, at: 40)
        #expect(Room.SignalEnvelope(text: text) == envelope)
        for index in 0..<envelope.bytes.count {
            var damaged = envelope.bytes
            damaged.storage[index] ^= 1
            #expect(Room.SignalEnvelope(bytes: damaged) == nil)
            #expect(Room.SignalEnvelope(bytes: envelope.bytes.part(0..<index)) == nil)
        }
    }

    @Test("Offers that cross give one connection")
    func crossingOffers() {
        var room = TestRoom(count: 2)
        room.post(.dial(TestRoom.key(0)), to: 1)
        room.link(0, 1)
        #expect(room.openedCount == 1 && room.failures.isEmpty && room.nodes.allSatisfy { $0.peers.count == 1 })
    }

    @Test("A side whose ICE has not given up yet reports the failure when the peer offers again")
    func repeatedOffer() {
        var room = TestRoom(count: 2)
        for attempt in 1...2 as ClosedRange<UInt64> {
            room.post(.signal(Signal(.offer, "", attempt: attempt), from: TestRoom.key(1)), to: 0)
            room.advance(ticks: 4)
        }
        #expect(room.failures.map(\.cause) == [.noPath])
    }

    @Test("Peers that know each other only through a third link by its signals")
    func signalsThroughPeers() {
        var room = TestRoom(count: 3)
        room.link(0, 1)
        room.link(1, 2)
        room.advance(ticks: 8)
        #expect(room.nodes.allSatisfy { $0.peers.count { $0.nextHop == $0.id } == 2 })
    }

    @Test("A frame that needs a link is not routed through other peers")
    func frameThatNeedsLink() {
        var (room, frame) = (line(), Room.Frame(.custom, "closed"))
        frame.needsLink = true
        for receiver in [1, 2] { room.post(.send(frame, to: room.nodes[receiver].id), to: 0) }
        room.send("open", from: 0, to: 2)
        room.advance()
        #expect(room.received.map(\.frame.body) == ["closed", "open"] && room.received.map(\.at) == [1, 2])
    }

    @Test("A large room makes few links, and every peer reaches every other")
    func largeRoom() {
        var room = TestRoom(count: 24)
        for node in 1..<24 { room.link(node, node - 1) }
        room.advance(ticks: 12)
        #expect(room.nodes.allSatisfy { $0.peers.count == 23 })
        #expect(room.openedCount < 24 * 23 / 2 * 3 / 4)
    }

    @Test("A newcomer links with everybody, a few at a time, and each peer announces that about once")
    func joining() {
        var room = TestRoom(count: 10)
        for node in 1..<9 { room.link(node, 0) }
        room.advance(ticks: 16)
        var count = 0
        room.filter = { message, _, _ in
            if message.count > 1, message[0] == 1, message[1] == Room.Frame.Kind.announcement.rawValue { count += 1 }
            return [message]
        }
        room.link(9, 0)
        room.advance(ticks: 16)
        #expect(room.nodes.allSatisfy { $0.peers.count { $0.nextHop == $0.id && $0.neighbours.count == 9 } == 9 })
        #expect(room.mostOffers <= 3 && count < 2 * 10 * 9)
    }

    @Test("Whoever relays the signals cannot sit between two peers")
    func interception() {
        var room = TestRoom(count: 2)
        room.isIntercepted = true
        room.link(0, 1)
        #expect(room.nodes.allSatisfy { $0.peers.isEmpty } && room.failures.map(\.cause) == [.forged, .forged])
    }

    @Test("A refused peer learns the cause", arguments: [Room.Failure.Cause.wrongRoom, .forged])
    func refusal(cause: Room.Failure.Cause) {
        let key = TestRoom.key(1)
        let other = Room.Pass(issuer: cause == .wrongRoom ? TestRoom.key(9) : SimulatedKeys.issuer)
        let pass = SimulatedKeys.grant(.writer, to: key, from: other, signer: TestRoom.key(9))
        var room = TestRoom(passes: [SimulatedKeys.grant(.writer, to: TestRoom.key(0)), pass])
        room.link(1, 0)
        #expect(room.nodes.allSatisfy { $0.peers.isEmpty } && room.failures.map(\.cause) == [cause, cause])
    }

    @Test("A grant cannot widen its invitation, and a link ends with its pass")
    func narrowing() {
        let invitation = SimulatedKeys.grant(.reader, to: TestRoom.key(9), until: 1_002)
        let pass = SimulatedKeys.grant(.member, to: TestRoom.key(1), from: invitation)
        var room = TestRoom(passes: [SimulatedKeys.grant(.writer, to: TestRoom.key(0)), pass])
        room.link(1, 0)
        #expect(room.nodes[0].peers.map(\.role) == [.reader])
        room.advance(ticks: 8)
        #expect(room.nodes[0].peers.isEmpty && room.failures.contains { $0 == (.passExpired, 1) })
    }

    @Test("The largest frame arrives whole and in order, in pieces of 16 KiB", arguments: [1, 2])
    func pieces(receiver: Int) {
        var room = line()
        let bodies = [Bytes((0..<Room.Frame.byteLimit).map { UInt8(truncatingIfNeeded: $0 / 251) }), "", "last"]
        for body in bodies { room.send(body, from: 0, to: receiver) }
        room.advance()
        #expect(room.received.map(\.frame.body) == bodies && room.largestMessage == 16 << 10)
    }

    @Test("A peer that takes nothing gets one window of data, and frames beyond the queue are counted")
    func flowControl() {
        var room = line()
        var byteCount = 0
        room.filter = { message, _, _ in
            byteCount += message.count
            return []
        }
        for _ in 0..<20 { room.send(Bytes([UInt8](repeating: 0, count: 1 << 20)), from: 0, to: 1) }
        room.advance()
        #expect(byteCount > 1 << 19 && byteCount < 9 << 17 && room.nodes[0].droppedFrames == 4)
    }

    @Test("An idle link stays up on less than one ping or pong a second")
    func idleness() {
        var room = line()
        room.advance(ticks: 8)
        var count = 0
        room.filter = { message, sender, receiver in
            if sender + receiver == 1, message[0] == 3 || message[0] == 4 { count += 1 }
            return [message]
        }
        room.advance(ticks: 80)
        #expect(count < 20 && !room.failures.contains { $0.cause == .timeout })
    }

    @Test("A silent peer is dropped after 6 s, and one that says goodbye at once")
    func leaving() {
        var room = line()
        room.post(.stop, to: 2)
        room.advance(ticks: 1)
        #expect(room.nodes[0].peers.count == 1)
        room.filter = { _, _, _ in [] }
        room.advance(ticks: 13)
        #expect(room.nodes[0].peers.count == 1)
        room.advance(ticks: 12)
        #expect(room.nodes[0].peers.isEmpty && room.failures.contains { $0 == (.timeout, 0) })
    }

    @Test("A link stays up while the sender's pings wait behind its data, and the receiver has nothing to say")
    func oneWayTransfer() throws {
        var (room, waiting) = (line(), [Bytes]())
        room.advance(ticks: 8)
        let connection = try #require(room.nodes[1].connection(to: room.nodes[0].id))
        room.filter = { message, sender, _ in
            if sender == 0 { waiting.append(message) }
            return sender == 0 ? [] : [message]
        }
        for _ in 0..<100 { room.send(Bytes([UInt8](repeating: 0, count: 1_000)), from: 0, to: 1) }
        room.advance()
        for message in waiting {
            room.post(.connection(connection, .received(message)), to: 1)
            room.advance(ticks: 2)
        }
        #expect(room.received.count == 100 && !room.failures.contains { $0.cause == .timeout })
    }

    @Test("A peer that falls silent within a frame on a fast link is dropped after 6 s too")
    func silenceWithinFrame() {
        var (room, count) = (line(), 0)
        room.filter = { message, _, _ in
            count += 1
            return count <= 3 ? [message] : []
        }
        room.send(Bytes([UInt8](repeating: 0, count: 100_000)), from: 0, to: 1)
        room.advance(ticks: 25)
        #expect(room.nodes[1].peers.isEmpty)
    }

    @Test("A peer that forwards a frame can neither change nor repeat it")
    func forwarding() {
        var room = line()
        room.filter = { message, sender, _ in
            let changed = Bytes(message.storage.map { $0 == UInt8(ascii: "x") ? UInt8(ascii: "y") : $0 })
            return sender == 1 ? [changed, message, message] : [message]
        }
        room.send("xxxx", from: 0, to: 2)
        room.advance()
        #expect(room.received.map(\.frame.body) == ["xxxx"] && room.received.first?.from == room.nodes[0].id)
        #expect(room.nodes[0].peer(room.nodes[2].id)?.nextHop == room.nodes[1].id)
    }

    @Test("Damaged messages never admit a peer with other rights", arguments: 0..<20 as Range<UInt64>)
    func damage(seed: UInt64) {
        var room = TestRoom(count: 3)
        var count: UInt64 = 0
        room.filter = { message, _, _ in
            count += 1
            let bits = Random(seed: seed).bits(1, count)
            var bytes = message.storage
            if bits % 8 == 0 { bytes[Int((bits >> 8) % UInt64(bytes.count))] ^= 1 << UInt8(bits >> 60 & 7) }
            return [Bytes(bits % 8 == 1 ? Array(bytes.prefix(Int(bits >> 56))) : bytes)]
        }
        for _ in 0..<4 {
            room.link(0, 1)
            room.link(2, 1)
        }
        let keys = (0..<3).map { TestRoom.key($0) }
        #expect(
            room.nodes.flatMap(\.peers).allSatisfy { $0.role == .writer && $0.expiry == .max && keys.contains($0.key) })
    }
}
