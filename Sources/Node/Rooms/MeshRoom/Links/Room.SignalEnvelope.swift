package import MeshCore
package import MeshCryptography
import MeshPortable
package import MeshSignalling

extension Room {
    /// A signal with its sender and its recipient, as it travels without a hub.
    package struct SignalEnvelope: Hashable, Sendable {
        package let signal: Signal
        package let sender: PeerKey
        package let recipient: PeerKey

        package init(_ signal: Signal, from sender: PeerKey, to recipient: PeerKey) {
            (self.signal, self.sender, self.recipient) = (signal, sender, recipient)
        }

        /// Reads ``bytes``; `nil` if they are damaged.
        package init?(bytes: Bytes) {
            guard case let end = bytes.count - 4, end > 64,
                Self.checksum(of: Array(bytes.part(0..<end).slice)) == Array(bytes.slice.suffix(4)),
                let sender = PeerKey(bytes: Array(bytes.part(0..<32).slice)),
                let recipient = PeerKey(bytes: Array(bytes.part(32..<64).slice)),
                let signal = Room.decode(Signal.self, from: bytes.part(64..<end))
            else { return nil }
            self.init(signal, from: sender, to: recipient)
        }

        /// Reads ``text``, in which mail programs may have put white space; `nil` if it is damaged.
        package init?(text: Bytes) {
            let parts = Array(text.slice.filter { $0 > 0x20 })[...].split(separator: UInt8(ascii: "-"))
            guard parts.count == 3, Bytes(Array(parts[0])) == "mesh",
                let bytes = Base32.bytes(String(decoding: parts[2], as: UTF8.self))
            else { return nil }
            self.init(bytes: Bytes(bytes))
        }

        /// Both keys, the signal, and a checksum.
        package var bytes: Bytes {
            let content = sender.bytes + recipient.bytes + Room.encode(signal).storage
            return Bytes(content + Self.checksum(of: content))
        }

        /// The name of the signal's kind.
        package var kind: Bytes { signal.kind == .offer ? "offer" : signal.kind == .answer ? "answer" : "candidate" }

        /// The envelope as one word, such as `mesh-offer-…`.
        package var text: Bytes {
            let parts: [Bytes] = ["mesh-", kind, "-", Bytes(Base32.text(bytes.storage))]
            var text: [UInt8] = []
            for part in parts { text += part.slice }
            return Bytes(text)
        }

        private static func checksum(of bytes: [UInt8]) -> [UInt8] {
            let sum = Checksum.crc32c(bytes)
            return [0, 8, 16, 24].map { UInt8(truncatingIfNeeded: sum >> ($0 as UInt32)) }
        }
    }
}
