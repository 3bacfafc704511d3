import MeshCore
import MeshCryptography
import MeshOverlay
import Simulator

/// Checks what relays learn of signed and sealed messages, and what they can make a node accept.
extension OverlayChecker {
    /// A message that an application has submitted, and where it has been delivered.
    struct Submission {
        let message: ProtectedMessage
        let evidence: Evidence
        /// The nodes that have delivered it, with the number of their starts at each delivery.
        var deliveries: SortedMap<NodeID, [Int]> = SortedMap()
    }

    /// Checks a packet, which any node may come to relay.
    mutating func checkSecrecy(of packet: Overlay.Packet, _ context: EventContext) {
        var readers = "every relay"
        if !Self.contains(ProtectedMessage.secretPrefix, in: packet.payload) {
            guard let reader = unintendedReader(of: packet) else { return }
            readers = reader.description
        }
        let evidence = context.evidence("sends a packet to \(packet.target)")
        report(Violation(Self.secrecy, "\(readers) can read a sealed message", evidence: [evidence]))
    }

    private mutating func unintendedReader(of packet: Overlay.Packet) -> NodeID? {
        // A Byzantine relay may have altered the key in a simulated ciphertext, which then opens for nobody.
        guard SimulatedOverlayNode.injectedEnvelope(in: packet) == nil else { return nil }
        for seal in Self.seals(in: packet) where !mutatedSeals.contains(where: { $0 == seal }) {
            guard let submission = submissions[seal.number] else { continue }
            hasSealedPacket = true
            if !submission.message.recipients.contains(seal.reader) { return seal.reader }
        }
        return nil
    }

    /// Returns the numbers of the sealed messages in a packet, each with the node that can open it.
    static func seals(in packet: Overlay.Packet) -> [(number: UInt64, reader: NodeID)] {
        SimulatedCryptography.ciphertexts(in: packet.payload).compactMap { contents in
            guard case .recipient(let key) = contents.lock else { return nil }
            return ProtectedMessage.number(endOf: contents.plaintext).map { ($0, SimulatedCryptography.node(of: key)) }
        }
    }

    private static func contains(_ part: Bytes, in bytes: Bytes) -> Bool {
        let (first, storage) = (part[0], bytes.storage)
        return storage.indices.contains { storage[$0] == first && storage[$0...].starts(with: part.slice) }
    }

    /// Checks a message that a node has passed to its application, and returns its number if it is genuine and new.
    mutating func checkDelivery(of payload: Bytes, from sender: NodeID, _ context: EventContext) -> UInt64? {
        hasVerifiedMessage = true
        let (node, evidence) = (context.node, context.evidence("delivers a message of \(sender)"))
        guard let number = ProtectedMessage.number(endOf: payload), let submission = submissions[number],
            submission.message.payload == payload, submission.evidence.node == sender
        else {
            if twinned.contains(sender) { return nil }
            report(Violation(Self.authenticity, "\(node) delivered what \(sender) never sent", evidence: [evidence]))
            return nil
        }
        let (recipients, both) = (submission.message.recipients, [submission.evidence, evidence])
        if !recipients.isEmpty, !recipients.contains(node) {
            report(Violation(Self.authenticity, "\(node) delivered #\(number), which was not for it", evidence: both))
        }
        let start = startCounts[node] ?? 0
        // A twin submits a message of its own with the same payload.
        let earlier = submission.deliveries[node]?.count { $0 == start } ?? 0
        if earlier > (twinned.contains(sender) ? 1 : 0) {
            report(Violation(Self.authenticity, "\(node) delivered #\(number) twice", evidence: both))
        }
        submissions[number]?.deliveries[node, default: []].append(start)
        return submission.deliveries.contains(node) || node == sender ? nil : number
    }

    mutating func checkReceipts(of number: UInt64, from recipients: [NodeID], _ context: EventContext) {
        for node in recipients where submissions[number]?.deliveries.contains(node) != true && !twinned.contains(node) {
            let evidence = context.evidence("has a receipt of \(node) for #\(number)")
            report(Violation(Self.authenticity, "\(node) never delivered #\(number)", evidence: [evidence]))
        }
    }
}
