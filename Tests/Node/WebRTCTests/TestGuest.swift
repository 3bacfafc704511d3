import MeshCore
import MeshCryptography
import MeshRoom
import MeshRuntime
import MeshSignalling
import MeshWebRTC
import Synchronization
import Testing

/// A guest on real WebRTC that, unlike a tab, sends any frame that a test gives it.
final class TestGuest {
    /// The inputs that other threads have for the guest.
    private final class Inbox: Sendable {
        let inputs: Mutex<[Room.Network.Input]> = Mutex([])

        func add(_ input: Room.Network.Input) { inputs.withLock { $0.append(input) } }
    }

    let identity: Identity
    private(set) var network: Room.Network
    private(set) var received: [Room.Frame] = []
    private let node: Mesh
    private let inbox: Inbox = Inbox()
    private let carrier: Task<Void, Never>
    private var connections: [UInt32: PeerConnection] = [:]

    var id: NodeID { identity.publicKey.id }

    /// Opens an invitation, and links with a node that signals manually.
    init(_ invitation: String, to node: Mesh) async throws {
        var link = try RoomLink(parsing: Bytes(invitation))
        link.hubs = []
        let secret = try #require(link.secret.flatMap { Identity(seed: $0.storage) })
        let (identity, pass) = (Identity(), try Room.Pass(link: link, secretKey: PeerKey(secret.publicKey)))
        let key = PeerKey(identity.publicKey)
        // It asks for more than the invitation grants.
        let signature = OpenSSLCryptography(secret).perform(pass.request(for: key, role: .member, expiry: .max))
        network = Room.Network(
            pass: pass.granting(key, role: .member, expiry: .max, signature: try signature.get()), link: link,
            about: "{}", features: [.messages], random: Random(seed: 1))
        (self.identity, self.node) = (identity, node)
        carrier = Task { [inbox, signals = try node.room.signals] in
            for await signal in signals where signal.recipient == identity.publicKey {
                inbox.add(.signal(signal.content, from: PeerKey(signal.sender)))
            }
        }
        inbox.add(.start)
        inbox.add(.dial(PeerKey(try #require(node.publicKey))))
        try await run { self.received.contains { $0.kind == .members } }
    }

    deinit { carrier.cancel() }

    func send(_ frame: Room.Frame) { inbox.add(.send(frame, to: node.id)) }

    /// Sends what a member with this id would send after a command.
    func send(after command: MeshNode.Command) throws {
        var configuration = MeshNode.Configuration(id: id, peers: [id, node.id])
        (configuration.swim, configuration.gossip) = (Swim.Settings(), Gossip.Settings())
        var machine = MeshNode(configuration, random: Random(seed: 1))
        var outbox = MeshNode.Effects()
        machine.step(.restarted, at: SystemClock.now.wall, into: &outbox)
        machine.step(.command(command), at: SystemClock.now.wall, into: &outbox)
        var messages: [MeshNode.Message] = []
        outbox.drain { if case .send(let message, to: _) = $0 { messages.append(message) } }
        try #require(!messages.isEmpty)
        for message in messages { send(message) }
    }

    func send(_ message: MeshNode.Message) {
        var body: [UInt8] = []
        LinkFrame.appendContent(message, to: &body)
        send(Room.Frame(.message, Bytes(body)))
    }

    /// Performs an operation on the store, by which time the node has also seen all earlier frames.
    func perform(_ operation: KeyValueStore.Operation) async throws -> Result<KeyValueStore.Result, Room.Failure> {
        received.removeAll { $0.kind == .storeReply }
        send(Room.StoreRequest(id: 1, operation: operation).frame)
        try await run { self.received.contains { $0.kind == .storeReply } }
        let frame = try #require(received.first { $0.kind == .storeReply })
        return try #require(Room.decode(Room.StoreReply.self, from: frame.body)).result
    }

    func run(until condition: () async throws -> Bool) async throws {
        for _ in 0..<6_000 {
            for input in inbox.inputs.withLock({ exchange(&$0, with: []) }) {
                for output in network.handle(input, at: SystemClock.now.wall) { try perform(output) }
            }
            if try await condition() { return }
            try await Task.sleep(for: .milliseconds(5))
        }
        try #require(try await condition(), "the condition still does not hold after 30 s")
    }

    private func perform(_ output: Room.Network.Output) throws {
        switch output {
        case .cryptography(let request):
            let result = OpenSSLCryptography(identity).perform(request.operation)
            inbox.add(.answer(Cryptography.Answer(id: request.id, result)))
        case .signal(let signal, to: let key):
            let text = WebRTCRoom.Signal(signal, from: identity.publicKey, to: try #require(PublicKey(key))).description
            try node.room.receive(WebRTCRoom.Signal(text))
        case .connection(let number, .create): try create(number)
        case .connection(let number, .offer): connections[number]?.offer()
        case .connection(let number, .accept(let text)):
            connections[number]?.accept(answer: String(decoding: text.slice, as: UTF8.self))
        case .connection(let number, .candidate(let text)): connections[number]?.add(candidate: text.description)
        case .connection(let number, .transmit(let bytes, let isReliable)):
            connections[number]?.send(bytes.storage, isReliable: isReliable)
        case .received(let frame, from: _): received.append(frame)
        default: break
        }
    }

    private func create(_ number: UInt32) throws {
        var settings = PeerConnection.Settings()
        settings.addresses = ["127.0.0.1"]
        connections[number] = try PeerConnection(settings) { [inbox] event in
            switch event {
            case .described(let text): inbox.add(.connection(number, .described(Bytes(text))))
            case .candidate(let candidate): inbox.add(.connection(number, .candidate(Bytes(candidate.description))))
            case .opened(let local, let remote):
                inbox.add(.connection(number, .opened(local: Bytes(local), remote: Bytes(remote))))
            case .received(let bytes, _): inbox.add(.connection(number, .received(Bytes(bytes))))
            case .closed(let reason): inbox.add(.connection(number, .closed(detail: Bytes(reason))))
            case .progressed: break
            }
        }
    }
}
