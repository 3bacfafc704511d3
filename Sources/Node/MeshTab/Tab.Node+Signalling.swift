import MeshCore
import MeshCryptography
import MeshRoom
import MeshSignalling

/// Signalling without a hub: by the application, or among the tabs of one browser.
///
/// Either way makes only a peer's first link; the signals of its other links travel through that one.
extension Tab.Node {
    mutating func carry(_ signal: Signal, to recipient: PeerKey) {
        let envelope = Room.SignalEnvelope(signal, from: plan.pass.holder, to: recipient)
        guard plan.signalling == .manual else { return items.append(.item("local.post", [.bytes(envelope.bytes)])) }
        let members: [CBOR.Field] = [
            .field("kind", .text(envelope.kind)), .field("to", CBOR(recipient)), .field("text", .text(envelope.text)),
        ]
        items.append(.event("signal", .object(members)))
    }

    mutating func performSignalling(_ call: Tab.Call) throws(Tab.Failure) {
        guard plan.signalling == .manual else {
            throw Tab.Failure("unsupported", "to carry signals yourself, join with the option signalling: \"manual\"")
        }
        if call.method == "signal.connect" {
            let key = try call.arguments["key"].parsedKey()
            guard key != plan.pass.holder else { throw Tab.Failure("bad-argument", "a tab cannot connect to itself") }
            stepNetwork(.abandon(Room.id(of: key)))
            stepNetwork(.dial(key))
        } else {
            guard let envelope = Room.SignalEnvelope(text: try call.arguments["text"].string()) else {
                throw Tab.Failure("bad-argument", "this is not a whole offer, answer or candidate; copy all of it")
            }
            guard envelope.recipient == plan.pass.holder else {
                throw Tab.Failure("bad-argument", "this signal is for another peer")
            }
            stepNetwork(.signal(envelope.signal, from: envelope.sender))
        }
        items.append(.done(call.id))
    }

    // MARK: - Among the tabs of one browser

    /// Whether this tab has the smallest id of those that it reaches, so that two groups merge by one link.
    private var representsPeers: Bool { peers.allSatisfy { network.id < $0 } }

    /// Posts this tab's key at the start and then every 2 s, which repairs lost signals and failed attempts.
    mutating func sendBeaconIfDue() {
        guard plan.signalling == .local, tick % 8 == 0, representsPeers else { return }
        items.append(.item("local.post", [.bytes(Bytes(plan.pass.holder.bytes))]))
    }

    /// Takes a beacon or a signal, which every tab of the room in this browser receives.
    mutating func receiveLocally(_ message: Bytes) {
        if let key = PeerKey(bytes: message.storage) {
            if representsPeers, !peers.contains(Room.id(of: key)) { stepNetwork(.dial(key)) }
        } else if let envelope = Room.SignalEnvelope(bytes: message), envelope.recipient == plan.pass.holder {
            stepNetwork(.signal(envelope.signal, from: envelope.sender))
        }
    }
}
