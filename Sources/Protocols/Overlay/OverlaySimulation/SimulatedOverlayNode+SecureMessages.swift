import MeshCore
import MeshCryptography
import MeshOverlay

/// Signed and sealed messages, wired as on a real node that has no folder, and the relay that attacks them.
extension SimulatedOverlayNode {
    mutating func submit(_ command: Command, to receiver: NodeID, at now: Instant, into outbox: inout Effects) {
        var recipients = [receiver]
        let second = node(chosenBy: Random.further(command.bits, 1))
        switch Random.further(command.bits, 2) % 3 {
        case 0 where command.kind == .sign: recipients = []
        case 1 where second != receiver && second != overlay.id: recipients.append(second)
        case _: break
        }
        let message = ProtectedMessage(number: command.number, recipients: recipients, isSealed: command.kind == .seal)
        outbox.output(.submitted(message))
        stepMessaging(
            .command(.prepare(message.number, message.payload, recipients: recipients, isSealed: message.isSealed)),
            sendingTo: recipients, at: now, into: &outbox)
    }

    mutating func check(_ envelope: Bytes, from origin: NodeID, at now: Instant, into outbox: inout Effects) {
        stepMessaging(.command(.check(0, envelope, origin: origin)), at: now, into: &outbox)
    }

    /// Steps the machine, and answers its requests for cryptography at once.
    mutating func stepMessaging(
        _ input: consuming Input<SecureMessaging.Node>, sendingTo recipients: [NodeID] = [], at now: Instant,
        into outbox: inout Effects
    ) {
        var inner = Outbox<Effect<SecureMessaging.Node>>(capacity: 8)
        if messaging == nil {
            func keyed(_ node: NodeID) -> KeyedNode { KeyedNode(node, key: SimulatedCryptography.key(of: node)) }
            messaging = SecureMessaging.Node(keyed(overlay.id), seed: entropy)
            messaging?.step(.command(.members(nodes.filter { $0 != overlay.id }.map(keyed))), at: now, into: &inner)
        }
        messaging?.step(copy input, at: now, into: &inner)
        while !inner.isEmpty {
            switch inner.take() {
            case .setTimer(let stamp, at: let instant): outbox.setTimer(.receipts(stamp), at: instant)
            case .cancelTimer(let stamp): outbox.cancelTimer(.receipts(stamp))
            case .output(let output): handle(output, recipients, at: now, into: &outbox)
            case .send, .persist: break
            }
        }
    }

    private mutating func handle(
        _ output: SecureMessaging.Output, _ recipients: [NodeID], at now: Instant, into outbox: inout Effects
    ) {
        switch output {
        case .cryptography(let request):
            let answer = answer(request, &outbox)
            stepMessaging(.command(.answer(answer)), sendingTo: recipients, at: now, into: &outbox)
        case .prepared(let number, let stamp, let envelopes):
            for (index, envelope) in envelopes.enumerated() {
                let receiver = recipients.isEmpty ? nil : recipients[index]
                outbox.output(.sent(number, to: receiver))
                send(envelope, to: receiver, at: now, into: &outbox)
            }
            if !recipients.isEmpty { stepMessaging(.command(.awaitReceipts(number, stamp)), at: now, into: &outbox) }
        case .delivered(_, let statement):
            outbox.output(.verified(statement.payload, from: SimulatedCryptography.node(of: statement.sender)))
        case .receipts(let number, let accepted, _): outbox.output(.confirmed(number, by: accepted))
        case .transmit(let receipt, let node): send(receipt, to: node, at: now, into: &outbox)
        case .failed(_, .stale, _): outbox.output(.stale)
        case .failed, .noted: break
        }
    }

    private mutating func answer(_ request: Cryptography.Request, _ outbox: inout Effects) -> Cryptography.Answer {
        if case .seal = request.operation, outbox.fault("sealing fails") {
            return Cryptography.Answer(id: request.id, .failure(.unavailable))
        }
        entropy = Random.further(entropy, 1)
        let provider = SimulatedCryptography(identity: SimulatedCryptography.key(of: overlay.id))
        return provider.answer(request, entropy: entropy)
    }

    private func node(chosenBy bits: UInt64) -> NodeID {
        nodes[Int(Random.number(below: UInt64(nodes.count), from: bits))]
    }

    // MARK: - A Byzantine relay

    /// The first byte of a packet that stands for a direct message under a new id, which no duplicate filter stops.
    private static var injectionTag: UInt8 { 254 }

    static func injectedEnvelope(in packet: Overlay.Packet) -> Bytes? {
        packet.payload.slice.first == injectionTag ? packet.payload.part(1..<packet.payload.count) : nil
    }

    /// Under the fault `tampers`, sends a copy of a passing envelope: unchanged, altered, or from or to another node.
    mutating func tamper(with packet: Overlay.Packet, into outbox: inout Effects) {
        guard outbox.fault("tampers"), Self.injectedEnvelope(in: packet) == nil else { return }
        if settings.hasSessions, Self.sessionPacket(in: packet) != nil {
            let forged = forgery(ofSessionPacket: packet)
            // A copy would be copied again at each hop.
            guard packet.hops == 1, Random.further(entropy, 2) % 4 == 0 else { return }
            for neighbour in overlay.neighbours.prefix(1) { outbox.send(.packet(forged), to: neighbour.id) }
            return
        }
        var reader = WireReader(packet.payload)
        let carrier: Broadcast.Envelope
        var target = packet.target
        switch try? MeshNode.Message(from: &reader) {
        case .broadcast(.broadcast(let envelope))?, .plumtree(.envelope(let envelope, _, _))?: carrier = envelope
        case .broadcast(.direct(let envelope, let receiver, _))?: (carrier, target) = (envelope, receiver)
        case _: return
        }
        guard SecureMessaging.isEnvelope(carrier.payload) else { return }
        var (copy, origin) = (carrier.payload.storage, carrier.id.origin)
        entropy = Random.further(entropy, 2)
        let bits = Random.further(entropy, 3)
        switch entropy % 5 {
        case 0: copy[Int(Random.number(below: UInt64(copy.count), from: bits))] ^= 1
        // The payload of a signed message is at its end.
        case 1: copy[copy.count - 1] ^= 1
        case 2: origin = node(chosenBy: bits)
        case 3: target = node(chosenBy: bits)
        case _: break
        }
        let forged = Overlay.Packet(origin: origin, target: target, payload: Bytes([Self.injectionTag] + copy))
        for neighbour in overlay.neighbours.prefix(1) { outbox.send(.packet(forged), to: neighbour.id) }
    }
}

extension Random.Purpose {
    static var messageNonce: Random.Purpose { Random.Purpose(0x0d20) }
}
