import MeshCore
import MeshCryptography
import MeshRuntime
import Testing

/// Drives one `SecureMessaging.Node` by hand, and answers its newest cryptographic request first.
struct Messenger {
    let own: KeyedNode
    var now: Instant = Instant.zero + .seconds(10_000)
    /// How many more operations succeed before one fails.
    var failsAfter: Int?
    private let members: [KeyedNode]
    private let perform: (Cryptography.Operation) -> Result<Bytes, Cryptography.Failure>
    private var node: SecureMessaging.Node
    private var disk = SecureMessaging.Stable()

    /// Node `number` of four with the simulator's provider.
    init(_ number: UInt64) {
        members = (1...4).map { KeyedNode(NodeID($0), key: SimulatedCryptography.key(of: NodeID($0))) }
        own = members[Int(number) - 1]
        perform = { [key = own.key] in SimulatedCryptography(identity: key).perform($0, entropy: number) }
        node = SecureMessaging.Node(own, seed: 0)
        _ = run(.command(.members(members)))
    }

    /// A node with OpenSSL and the system's time.
    init(_ identity: Identity, among keys: [PublicKey]) {
        members = keys.map { KeyedNode($0) }
        own = KeyedNode(identity.publicKey)
        perform = OpenSSLCryptography(identity).perform
        node = SecureMessaging.Node(own, seed: 0)
        now = SystemClock.now.wall
        _ = run(.command(.members(members)))
    }

    /// Restarts the node from a snapshot of its records.
    mutating func restart() {
        var restored = SecureMessaging.Stable()
        for record in disk.records { restored.apply(record) }
        node = SecureMessaging.Node(own, seed: 1 << 32)
        node.restore(restored)
        _ = run(.command(.members(members)))
    }

    mutating func run(_ input: Input<SecureMessaging.Node>) -> [SecureMessaging.Output] {
        var (inputs, outputs) = ([input], [SecureMessaging.Output]())
        var outbox = SecureMessaging.Node.Effects()
        while let next = inputs.popLast() {
            node.step(next, at: now, into: &outbox)
            while !outbox.isEmpty {
                switch outbox.take() {
                case .output(.cryptography(let request)):
                    let result = failsAfter == 0 ? .failure(.unavailable) : perform(request.operation)
                    failsAfter = failsAfter.map { $0 - 1 }
                    inputs.append(.command(.answer(Cryptography.Answer(id: request.id, result))))
                case .output(let output): outputs.append(output)
                case .persist(let record, _):
                    #expect(outputs.isEmpty, "a delivery precedes its record")
                    disk.apply(record)
                case .send, .setTimer, .cancelTimer: break
                }
            }
        }
        return outputs
    }

    mutating func prepare(
        _ text: Bytes, for recipients: [NodeID], isSealed: Bool
    ) throws -> (stamp: SecureMessaging.Stamp, envelopes: [Bytes]) {
        let outputs = run(.command(.prepare(1, text, recipients: recipients, isSealed: isSealed)))
        var prepared: (SecureMessaging.Stamp, [Bytes])?
        if outputs.count == 1, case .prepared(1, let stamp, let envelopes) = outputs[0] {
            prepared = (stamp, envelopes)
        }
        return try #require(prepared, "\(outputs)")
    }

    /// Checks an envelope, and returns the delivered text or the failure, and any receipt.
    mutating func check(
        _ envelope: Bytes, from origin: UInt64
    ) -> (text: Bytes?, failure: SecureMessaging.Failure?, receipt: Bytes?) {
        var result: (text: Bytes?, failure: SecureMessaging.Failure?, receipt: Bytes?) = (nil, nil, nil)
        for output in run(.command(.check(1, envelope, origin: NodeID(origin)))) {
            if case .delivered(_, let statement) = output { result.text = statement.payload }
            if case .failed(_, let failure, _) = output { result.failure = failure }
            if case .transmit(let receipt, NodeID(origin)) = output { result.receipt = receipt }
        }
        return result
    }
}
