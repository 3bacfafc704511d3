import MeshCore

extension Room {
    /// The first byte of a data channel's message.
    package enum MessageTag: UInt8 {
        /// A piece of a frame, and its last piece.
        case piece, lastPiece
        /// The total cost of the pieces that the sender has processed.
        case credit
        case ping, pong
        /// The reason why the sender closes the link.
        case goodbye
    }

    /// Cuts frames into pieces, reassembles them, and bounds what a data channel has to buffer.
    struct FrameStream: Sendable {
        /// The size of a message that all WebRTC implementations carry.
        static var pieceLimit: Int { 16 << 10 }
        /// The cost of the pieces that may be unacknowledged.
        static var window: UInt64 { 1 << 20 }
        /// The cost of the pieces that may wait for the window.
        static var queueLimit: UInt64 { 16 << 20 }

        private var queue: Ring<Bytes> = Ring()
        private var queued: UInt64 = 0
        private var sent: UInt64 = 0
        private var credited: UInt64 = 0
        private var received: UInt64 = 0
        private var reported: UInt64 = 0
        private var partial: [UInt8] = []

        /// The size of a message, plus an allowance for the memory that even an empty one takes.
        static func cost(of message: Bytes) -> UInt64 { UInt64(message.count) + 64 }

        /// Queues a frame; returns `false` if there is no room for it.
        mutating func append(_ frame: Frame) -> Bool {
            guard queued + UInt64(frame.body.count) <= Self.queueLimit else { return false }
            var (rest, header) = (frame.body.slice, [frame.kind.rawValue])
            repeat {
                let part = rest.prefix(Self.pieceLimit - 1 - header.count)
                rest = rest.dropFirst(part.count)
                let piece = Bytes([(rest.isEmpty ? MessageTag.lastPiece : .piece).rawValue] + header + part)
                header = []
                queued += Self.cost(of: piece)
                queue.append(piece)
            } while !rest.isEmpty
            return true
        }

        /// Removes the next piece that the window allows.
        mutating func nextPiece() -> Bytes? {
            guard sent - credited < Self.window, let piece = queue.popFirst() else { return nil }
            queued -= Self.cost(of: piece)
            sent += Self.cost(of: piece)
            return piece
        }

        mutating func credit(upTo total: UInt64) { credited = max(credited, min(total, sent)) }

        /// Adds a received piece; returns the frame that it completes, unless its kind is unknown.
        mutating func add(_ piece: Bytes, limit: Int) throws(Failure) -> Frame? {
            received += Self.cost(of: piece)
            guard partial.count + piece.count <= limit + 2 else { throw Failure(.violation, "a frame is too large") }
            partial += piece.slice.dropFirst()
            guard piece[0] == MessageTag.lastPiece.rawValue else { return nil }
            defer { partial = [] }
            return partial.first.flatMap { Frame.Kind(rawValue: $0) }
                .map { Frame($0, Bytes(partial, in: 1..<partial.count)) }
        }

        /// Returns the total to report, once a quarter of the window has been used.
        mutating func takeCredit() -> UInt64? {
            guard received - reported >= Self.window / 4 else { return nil }
            reported = received
            return received
        }
    }
}
