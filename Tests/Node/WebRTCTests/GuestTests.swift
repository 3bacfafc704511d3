import MeshCore
import MeshCryptography
import MeshDHT
import MeshRoom
import MeshRuntime
import Testing

@Suite("Guests of a native node", .serialized)
struct GuestTests {
    private static let link: String = "http://localhost/#room=test&secret=" + String(repeating: "5", count: 64)

    /// Starts a node that listens nowhere and trickles its candidates.
    private static func start(_ identity: Identity = Identity(), trusting others: [Identity] = []) async throws -> Mesh
    {
        var configuration = Mesh.Configuration(
            id: identity.publicKey.id, peers: ([identity] + others).map(\.publicKey.id))
        configuration.room = WebRTCRoom.Settings(link: link)
        configuration.room?.addresses = ["127.0.0.1"]
        configuration.room?.signalling = .manual(trickles: true)
        let contacts = others.map { Contact(key: $0.publicKey, address: nil) }
        var transport = TCPTransport.Configuration(identity: identity, peers: contacts)
        transport.usesDatagrams = false
        let mesh = Mesh(configuration, over: transport)
        try await mesh.start()
        return mesh
    }

    private static func frame(_ message: DHT.Message, to member: NodeID) -> Room.Frame {
        var writer = WireWriter()
        writer.fixed64(member.rawValue)
        writer.byte(UInt8(ascii: "D"))
        message.encode(into: &writer)
        return Room.Frame(.service, Bytes(writer.take()))
    }

    /// Returns the answers to lookups, each with the member that gave it.
    private static func answers(in frames: [Room.Frame]) throws -> [(member: NodeID, found: DHT.Found)] {
        try frames.filter { $0.kind == .service }.compactMap { frame in
            var reader = WireReader(frame.body)
            let (member, _) = (NodeID(try reader.fixed64()), try reader.byte())
            guard case .found(let found) = try DHT.Message(from: &reader) else { return nil }
            return (member, found)
        }
    }

    @Test("A writer changes the state and the store, but reaches neither Raft, nor SWIM, nor the trusted keys")
    func writer() async throws {
        let mesh = try await Self.start()
        let guest = try await TestGuest(try mesh.room.invite(.writer, for: .seconds(600)), to: mesh)
        #expect(try await guest.perform(.put(key: "colour", value: "blue")) == .success(.done))
        #expect(try await mesh.read("colour") == "blue")
        let term = try #require(try await mesh.status.raft?.term)

        let later = Raft.Term(term.rawValue + 5)
        guest.send(
            .raft(
                .vote(Raft.VoteRequest(term: later, lastIndex: .zero, lastTerm: later, campaign: 1, isTransfer: true)))
        )
        try guest.send(after: .swim(.join([mesh.id])))
        // The start of a tunnel, and bytes that TLS would refuse.
        guest.send(Room.Frame(.tunnel, Bytes([0, 7, 0])))
        guest.send(Room.Frame(.tunnel, Bytes([1, 7, 0] + [UInt8](repeating: 0xff, count: 64))))
        try guest.send(after: .gossip(.set(key: "cursor", value: "12")))
        _ = try await guest.perform(.get(key: "colour"))
        try await guest.run { try await mesh.get("cursor") == "12" }

        let status = try await mesh.status
        #expect(status.raft?.term == term && status.peerDetails.isEmpty && !status.members.map(\.id).contains(guest.id))
        #expect(try await mesh.inspect { $0.transport.bytesReceived } == 0)
        #expect(try mesh.room.status.peers.map(\.role) == [.writer])
        await mesh.stop()
    }

    @Test("A reader reads the store and the DHT, and changes nothing")
    func reader() async throws {
        let mesh = try await Self.start()
        _ = try await mesh.propose(.put(key: "colour", value: "blue"))
        let guest = try await TestGuest(try mesh.room.invite(.reader, for: .seconds(600)), to: mesh)
        try guest.send(after: .gossip(.set(key: "cursor", value: "12")))
        #expect(try await guest.perform(.delete(key: "colour")) == .failure(Room.Failure(.forbidden)))
        #expect(try await guest.perform(.get(key: "colour")) == .success(.value("blue")))
        #expect(try await mesh.get("cursor") == nil)

        var find = DHT.Find(call: 1, target: DHT.Key.named("greeting").location)
        find.reserves = 9
        guest.send(Self.frame(.find(find), to: mesh.id))
        (find.call, find.reserves) = (2, 0)
        guest.send(Self.frame(.find(find), to: mesh.id))
        try await guest.run { try !Self.answers(in: guest.received).isEmpty }
        #expect(try Self.answers(in: guest.received).map { [$0.found.call, $0.found.reserved] } == [[2, 0]])
        await mesh.stop()
    }

    @Test("A guest is disconnected when its pass expires")
    func expiry() async throws {
        let mesh = try await Self.start()
        let notices = mesh.notices
        let guest = try await TestGuest(try mesh.room.invite(.writer, for: .seconds(4)), to: mesh)
        // The guest's own clock gets no tick, so it does not leave by itself.
        let notice = await notices.first { $0.kind == .guestLeft }
        #expect(notice?.peer == guest.id && notice?.text?.contains("expired") == true)
        await mesh.stop()
    }

    @Test("Two nodes link by the signals that the application carries, and a guest of one reaches the other's DHT")
    func manualSignalling() async throws {
        let (first, second) = (Identity(), Identity())
        let (a, b) = (try await Self.start(first, trusting: [second]), try await Self.start(second, trusting: [first]))
        let carriers = try [(a, b), (b, a)].map { sender, receiver in
            Task { [signals = try sender.room.signals] in
                var kinds: Set<WebRTCRoom.Signal.Kind> = []
                for await signal in signals where signal.recipient == receiver.publicKey {
                    kinds.insert(signal.kind)
                    try receiver.room.receive(signal)
                }
                return kinds
            }
        }
        try a.room.connect(to: second.publicKey)
        let guest = try await TestGuest(try a.room.invite(.writer, for: nil), to: a)
        try await guest.run { try await a.status.peerDetails.map(\.usesWebRTC) == [true] }
        try await b.dht.put("greeting", "hello")
        try await guest.run { guest.received.last { $0.kind == .members }?.body.count == 64 }

        guest.send(Self.frame(.find(DHT.Find(call: 1, target: DHT.Key.named("greeting").location)), to: b.id))
        try await guest.run { try !Self.answers(in: guest.received).isEmpty }
        let answer = try #require(try Self.answers(in: guest.received).first)
        #expect(answer.member == b.id && answer.found.record?.value == "hello")
        for mesh in [a, b] { await mesh.stop() }
        #expect(try await carriers[0].value == [.offer, .candidate])
        #expect(try await carriers[1].value == [.answer, .candidate])
    }
}
