import MeshCore

extension Tab {
    /// The direct messages that no listener has taken yet, and whose receipts are therefore withheld.
    ///
    /// The page keeps such a message until a listener appears, or until it expires here.
    struct Inbox: Sendable {
        struct Entry: Sendable {
            let id: Broadcast.MessageID
            let tick: Int64
            /// 0 once the message has expired.
            var byteCount: Int
            var receipt: (message: Broadcast.Message, peer: NodeID)?
        }

        /// How long a message waits: 10 s, after which a tab that has sent it gives up.
        private static var waitTicks: Int64 { 40 }
        /// How long its id is kept: a minute, after which no sender would count the receipt of a repetition.
        private static var retentionTicks: Int64 { 240 }
        /// The most bytes that the page keeps, as many as wait for a link; beyond that, the oldest messages expire.
        private static var byteLimit: Int { 16 << 20 }
        /// The most entries; a guess that leaves room for the bursts of many peers.
        private static var countLimit: Int { 1 << 15 }

        /// The oldest first.
        private var entries: [Entry] = []
        private var tick: Int64 = 0

        var isFull: Bool { entries.count >= Self.countLimit }

        mutating func add(_ envelope: Broadcast.Envelope) {
            entries.append(Entry(id: envelope.id, tick: tick, byteCount: envelope.payload.count + 1))
        }

        /// Keeps a receipt and returns `true`, if its message has not been taken.
        mutating func withholds(_ message: Broadcast.Message, to peer: NodeID) -> Bool {
            guard case .receipt(let id, _, _) = message, let index = entries.lastIndex(where: { $0.id == id }) else {
                return false
            }
            entries[index].receipt = (message, peer)
            return true
        }

        func isWaiting(_ id: Broadcast.MessageID) -> Bool { entries.last { $0.id == id }?.byteCount ?? 0 > 0 }

        mutating func take(_ id: Broadcast.MessageID) -> Entry? {
            entries.firstIndex { $0.id == id }.map { entries.remove(at: $0) }
        }

        mutating func advance(_ context: inout ServiceContext) {
            tick += 1
            var byteCount = 0
            for index in entries.indices.reversed() where entries[index].byteCount > 0 {
                byteCount = min(byteCount + entries[index].byteCount, Self.byteLimit)
                guard tick - entries[index].tick >= Self.waitTicks || byteCount == Self.byteLimit else { continue }
                entries[index].byteCount = 0
                context.emit(.event("message.expired", CBOR(entries[index].id)))
            }
            entries.removeAll { [tick] in tick - $0.tick >= Self.retentionTicks }
        }
    }
}

extension CBOR {
    /// The origin and the whole number; the description has only the part that starts anew after a reload.
    init(_ id: Broadcast.MessageID) { self = .text(Bytes("\(id.origin.description)#\(id.number)")) }
}
