import MeshCore
import MeshCryptography
import MeshRoom
package import MeshSignalling

extension WebRTCRoom {
    /// An offer, an answer or a candidate, with a text form that is one word.
    public struct Signal: Hashable, Sendable, CustomStringConvertible {
        /// The step of the exchange.
        public enum Kind: String, Sendable { case offer, answer, candidate }

        public let sender: PublicKey
        public let recipient: PublicKey
        package let content: MeshSignalling.Signal

        package init(_ content: MeshSignalling.Signal, from sender: PublicKey, to recipient: PublicKey) {
            (self.content, self.sender, self.recipient) = (content, sender, recipient)
        }

        /// Reads a ``description``.
        public init(_ text: some StringProtocol) throws(MeshError) {
            guard let envelope = Room.SignalEnvelope(text: Bytes(String(text).filter { !$0.isWhitespace })),
                let sender = PublicKey(envelope.sender.bytes), let recipient = PublicKey(envelope.recipient.bytes)
            else { throw .configuration("this is not a whole offer, answer or candidate; copy all of it") }
            self.init(envelope.signal, from: sender, to: recipient)
        }

        public var kind: Kind { content.kind == .offer ? .offer : content.kind == .answer ? .answer : .candidate }

        /// The session description in SDP, or the candidate's attribute.
        public var sdp: String { String(decoding: content.text.slice, as: UTF8.self) }

        /// The signal as text, such as `mesh-offer-…`.
        public var description: String {
            let envelope = Room.SignalEnvelope(content, from: PeerKey(sender), to: PeerKey(recipient))
            return String(decoding: envelope.text.slice, as: UTF8.self)
        }
    }
}
