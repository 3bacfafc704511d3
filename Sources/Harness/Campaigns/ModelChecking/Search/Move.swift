/// A choice of what happens next, packed into one word.
struct Move: Sendable {
    enum Kind: UInt32 {
        case deliver, duplicate, lose, timer, sync, crashCleanly, crashLosingUnsynced, restart, request, retry
    }

    let rawValue: UInt32

    init(rawValue: UInt32) { self.rawValue = rawValue }

    /// Creates a delivery or the loss of the message with this number.
    init(_ kind: Kind, message: UInt32) { rawValue = message << 4 | kind.rawValue }

    /// Creates any other move.
    ///
    /// - Parameters:
    ///   - choice: The index of the timer, in the order of their encodings, or that of the operation.
    init(_ kind: Kind, node: Int, choice: Int = 0, client: Int = 0) {
        rawValue = UInt32(choice << 18 | client << 10 | node << 4) | kind.rawValue
    }

    /// The number of nodes that a move can address.
    static var nodeLimit: Int { 64 }

    var kind: Kind { Kind(rawValue: rawValue & 15) ?? .deliver }
    var message: Int? { rawValue & 15 <= Kind.lose.rawValue ? Int(rawValue >> 4) : nil }
    var node: Int { Int(rawValue >> 4 & 63) }
    var client: Int { Int(rawValue >> 10 & 255) }
    var choice: Int { Int(rawValue >> 18) }

    /// Whether the input depends on the state of the clients.
    var isFromClient: Bool { rawValue & 15 >= Kind.request.rawValue }

    /// Whether the move takes its message out of the network.
    var removesMessage: Bool { kind == .deliver || kind == .lose }

    /// Whether a run may never take the move, although it can.
    var isFault: Bool { kind == .duplicate || kind == .lose || kind == .crashCleanly || kind == .crashLosingUnsynced }

    /// The move as its node sees it, which cannot tell a copy from the original.
    var asInput: Move { kind == .duplicate ? Move(.deliver, message: rawValue >> 4) : self }
}
