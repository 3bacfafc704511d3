import MeshCore
import MeshCryptography
import MeshRoom

extension Tab {
    /// Keeps messages in order while the host seals or opens some of them.
    ///
    /// A link or a routed frame already proves the sender and excludes replays, so a sealed message needs neither a
    /// signature nor a clock. Its context names the sender, so that a peer which forwards it cannot send it as its own.
    struct SealingQueue: Sendable {
        enum Message: Sendable {
            case outgoing(Call, to: NodeID?)
            case incoming(Broadcast.MessageID, isDirect: Bool)
        }

        struct Entry: Sendable {
            let message: Message
            let isSealed: Bool
            /// `nil` until the host has answered.
            var payload: Result<Bytes, Cryptography.Failure>?
        }

        /// Precedes a sealed payload: the header of a topic whose name is not UTF-8, which no page can send.
        static var prefix: Bytes { Bytes([0xff, 0x74, 0x6f, 0x70, 1, 0xff]) }

        static func context(from sender: NodeID) -> Bytes {
            Bytes(("room message 1" as Bytes).storage + Room.encode(sender.rawValue).slice)
        }

        private var entries: Ring<Entry> = Ring()
        /// The number of the first entry, which is also that of its request.
        private var first: UInt64 = 0

        mutating func append(_ message: Message, plain payload: Bytes) {
            entries.append(Entry(message: message, isSealed: false, payload: .success(payload)))
        }

        mutating func append(
            _ message: Message, after operation: Cryptography.Operation, _ context: inout ServiceContext
        ) {
            context.effects.append(.ask(.broadcast, Cryptography.Request(id: first + UInt64(entries.count), operation)))
            entries.append(Entry(message: message, isSealed: true))
        }

        mutating func take(_ answer: Cryptography.Answer) { entries[Int(answer.id - first)].payload = answer.result }

        mutating func next() -> Entry? {
            guard entries.first?.payload != nil else { return nil }
            first += 1
            return entries.popFirst()
        }
    }
}
