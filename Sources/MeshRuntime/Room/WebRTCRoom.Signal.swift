import MeshCore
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
            let parts = String(text).filter { !$0.isWhitespace }.split(separator: "-")
            guard parts.count == 3, parts[0] == "mesh", let bytes = Base32.bytes(parts[2]), bytes.count > 68,
                Self.checksum(of: Array(bytes.dropLast(4))) == Array(bytes.suffix(4)),
                let sender = PublicKey(Array(bytes[..<32])), let recipient = PublicKey(Array(bytes[32..<64])),
                let content = Room.decode(MeshSignalling.Signal.self, from: Bytes(bytes, in: 64..<bytes.count - 4))
            else { throw .configuration("this is not a whole offer, answer or candidate; copy all of it") }
            self.init(content, from: sender, to: recipient)
        }

        public var kind: Kind { content.kind == .offer ? .offer : content.kind == .answer ? .answer : .candidate }

        /// The session description in SDP, or the candidate's attribute.
        public var sdp: String { String(decoding: content.text.slice, as: UTF8.self) }

        /// The signal as text, such as `mesh-offer-…`.
        public var description: String {
            let bytes = sender.bytes + recipient.bytes + Room.encode(content).storage
            return "mesh-\(kind)-" + Base32.text(bytes + Self.checksum(of: bytes))
        }

        private static func checksum(of bytes: [UInt8]) -> [UInt8] {
            let sum = Checksum.crc32c(bytes)
            return [0, 8, 16, 24].map { UInt8(truncatingIfNeeded: sum >> $0) }
        }
    }
}
