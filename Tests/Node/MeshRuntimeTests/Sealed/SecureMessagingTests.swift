import MeshCore
import MeshCryptography
import Testing

@Suite("Secure messaging")
struct SecureMessagingTests {
    private let group: [NodeID] = [NodeID(2), NodeID(3)]

    @Test("No altered copy is delivered, answered, or suppresses the original", arguments: [true, false])
    func alterations(isSealed: Bool) throws {
        var (sender, receiver, outsider) = (Messenger(1), Messenger(2), Messenger(4))
        let envelope = try sender.prepare("the text", for: group, isSealed: isSealed).envelopes[0]
        #expect(envelope.storage.contains(Array("the text".utf8)) == !isSealed)
        for index in 0..<envelope.count {
            var flipped = envelope
            flipped.storage[index] ^= 1 << UInt8(index % 8)
            for altered in [flipped, envelope.part(0..<index)] {
                let result = receiver.check(altered, from: 1)
                #expect(result.failure != nil && result.text == nil && result.receipt == nil, "byte \(index)")
            }
        }
        #expect(receiver.check(envelope, from: 3).failure == .notAuthentic)
        #expect(receiver.check(envelope, from: 9).failure == .unknownNode)
        #expect(outsider.check(envelope, from: 1).failure == .notAuthentic)
        #expect(receiver.check(envelope, from: 1).text == "the text")
    }

    @Test("A recipient cannot pass a sealed message on as if it were for another node, or as if it were not sealed")
    func forwarding() throws {
        var (sender, other, outsider) = (Messenger(1), Messenger(3), Messenger(4))
        let envelope = try sender.prepare("text", for: group, isSealed: true).envelopes[0]
        let body = try #require(SimulatedCryptography.ciphertexts(in: envelope).first).plaintext
        let provider = SimulatedCryptography(identity: Messenger(2).own.key)
        func resealed(for node: Messenger) throws -> Bytes {
            let operation = Cryptography.Operation.seal(body, context: "secure message 1", recipient: node.own.key)
            return Bytes(envelope.part(0..<17).storage + (try provider.perform(operation, entropy: 7).get().storage))
        }
        let (forOutsider, forOther) = (try resealed(for: outsider), try resealed(for: other))
        #expect(outsider.check(forOutsider, from: 1).failure == .notAuthentic)
        #expect(
            other.check(Bytes(envelope.part(0..<16).storage + [0] + body.storage), from: 1).failure == .notAuthentic)
        #expect(other.check(forOther, from: 1).text == "text")
    }

    @Test("A message is delivered once, also after a restart and after its stamp was dropped")
    func replays() throws {
        var (sender, receiver) = (Messenger(1), Messenger(2))
        let envelopes = try (0...SecureMessaging.Stable.stampLimit).map { _ in
            try sender.prepare("same", for: [], isSealed: false).envelopes[0]
        }
        for envelope in envelopes.prefix(3).reversed() { #expect(receiver.check(envelope, from: 1).text == "same") }
        #expect(receiver.check(envelopes[1], from: 1).failure == .replayed)
        receiver.restart()
        #expect(receiver.check(envelopes[1], from: 1).failure == .replayed)
        for envelope in envelopes.dropFirst(3) { #expect(receiver.check(envelope, from: 1).text == "same") }
        receiver.restart()
        #expect(receiver.check(envelopes[0], from: 1).failure == .stale)
        #expect(receiver.check(envelopes[1], from: 1).failure == .replayed)
    }

    @Test("Only a recipient's own receipt counts, and it reports a wrong clock", arguments: [-301, 301] as [Int64])
    func receipts(skew: Int64) throws {
        var (sender, second, third) = (Messenger(1), Messenger(2), Messenger(3))
        second.now = second.now + .seconds(skew - skew.signum())
        third.now = third.now + .seconds(skew)
        let (stamp, envelopes) = try sender.prepare("text", for: group + [NodeID(4)], isSealed: true)
        let (accepted, dropped) = (second.check(envelopes[0], from: 1), third.check(envelopes[1], from: 1))
        #expect(accepted.text == "text" && dropped.text == nil && dropped.failure == .stale)
        let (receipt, refusal) = (try #require(accepted.receipt), try #require(dropped.receipt))
        #expect(sender.check(receipt, from: 4).failure == .notAuthentic)
        #expect(sender.check(receipt, from: 2).failure == nil)
        #expect(sender.run(.command(.awaitReceipts(5, stamp))) == [])
        #expect(sender.check(refusal, from: 3).failure == nil)
        #expect(sender.run(.timer(stamp)) == [.receipts(5, accepted: [NodeID(2)], stale: [NodeID(3)])])
    }

    @Test("If any operation of the provider fails, no envelope leaves and nothing is delivered")
    func providerFailures() throws {
        var (sender, receiver) = (Messenger(1), Messenger(2))
        for count in 0..<3 {
            sender.failsAfter = count
            let outputs = sender.run(.command(.prepare(1, "text", recipients: group, isSealed: true)))
            #expect(outputs == [.failed(1, .provider, nil)])
        }
        let envelope = try sender.prepare("text", for: group, isSealed: true).envelopes[0]
        for count in 0..<2 {
            receiver.failsAfter = count
            let result = receiver.check(envelope, from: 1)
            #expect(result.failure == .provider && result.text == nil && result.receipt == nil)
        }
        #expect(receiver.check(envelope, from: 1).text == "text")
    }

    @Test("Invalid recipients are refused")
    func recipients() {
        var sender = Messenger(1)
        func outputs(_ nodes: [UInt64]) -> [SecureMessaging.Output] {
            sender.run(.command(.prepare(1, "text", recipients: nodes.map { NodeID($0) }, isSealed: true)))
        }
        #expect(outputs([]) == [.failed(1, .recipients, nil)])
        #expect(outputs(Array(1...129)) == [.failed(1, .recipients, nil)])
        #expect(outputs([2, 2]) == [.failed(1, .recipients, NodeID(2))])
        #expect(outputs([2, 9]) == [.failed(1, .unknownNode, NodeID(9))])
    }
}
