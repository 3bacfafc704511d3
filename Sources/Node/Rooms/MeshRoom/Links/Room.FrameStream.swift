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
        /// The size of a frame's first piece, which a link of 1 KiB/s carries between a ping and the timeout.
        ///
        /// The second is twice as large, and the time that it takes tells the receiver how long to wait for the rest.
        private static var firstPieceLimit: Int { 2 << 10 }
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
        /// The ticks since the first and since the last piece of an incomplete frame.
        private var frameTicks: Int64 = 0
        private var pieceTicks: Int64 = 0
        /// The ticks that the next piece of an incomplete frame takes at the rate of the last one.
        private(set) var expectedTicks: Int64 = 0
        /// The ticks for which the link still counts as busy.
        private(set) var busyTicks: Int64 = 0

        /// The ticks after which an incomplete frame makes a link busy, and for which it stays so: a gossip round.
        private static var roundTicks: Int64 { 8 }

        mutating func tick() {
            if !partial.isEmpty { (pieceTicks, frameTicks) = (pieceTicks + 1, frameTicks + 1) }
            busyTicks = frameTicks >= Self.roundTicks ? Self.roundTicks : max(busyTicks - 1, 0)
        }

        /// The size of a message, plus an allowance for the memory that even an empty one takes.
        static func cost(of message: Bytes) -> UInt64 { UInt64(message.count) + 64 }

        /// Queues a frame; returns `false` if there is no room for it.
        mutating func append(_ frame: Frame) -> Bool {
            guard queued + UInt64(frame.body.count) <= Self.queueLimit else { return false }
            var (rest, header) = (frame.body.slice, [frame.kind.rawValue])
            var limit = Self.firstPieceLimit
            repeat {
                let part = rest.prefix(limit - 1 - header.count)
                limit = header.isEmpty ? Self.pieceLimit : 2 * limit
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
            expectedTicks = pieceTicks * Int64(Self.pieceLimit / max(piece.count, Self.firstPieceLimit))
            pieceTicks = 0
            guard piece[0] == MessageTag.lastPiece.rawValue else { return nil }
            defer { (partial, expectedTicks, frameTicks) = ([], 0, 0) }
            return partial.first.flatMap { Frame.Kind(rawValue: $0) }
                .map { Frame($0, Bytes(partial, in: 1..<partial.count)) }
        }

        /// Returns the total to report, once a quarter of the window has been used, or anything if it is urgent.
        mutating func takeCredit(isUrgent: Bool = false) -> UInt64? {
            guard received - reported >= (isUrgent ? 1 : Self.window / 4) else { return nil }
            reported = received
            return received
        }
    }
}
