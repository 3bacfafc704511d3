import MeshCore

/// The client's side of a session, which numbers commands and tracks the prefix of them that is answered.
///
/// See ``Sessions``. At most ``Sessions/outstandingLimit`` commands are outstanding, so the group never rejects one for
/// lack of space.
struct ClientSession: Sendable {
    /// The session's number in the group.
    let number: UInt64
    /// The sequence number up to which the client needs no more responses.
    private(set) var answeredUpTo: UInt64 = 0
    private var last: UInt64 = 0
    /// A bitmap of the answered numbers after `answeredUpTo`, with the next one in the lowest bit.
    private var answered: UInt64 = 0

    init(number: UInt64) { self.number = number }

    /// Whether another command may be sent.
    var hasRoom: Bool { last - answeredUpTo < UInt64(Sessions.outstandingLimit) }

    var isIdle: Bool { last == answeredUpTo }

    /// Assigns the next sequence number of the session.
    mutating func stamp() -> Sessions.CommandID {
        invariant(hasRoom, "a session has a bounded number of commands in flight")
        last += 1
        return Sessions.CommandID(session: number, sequence: last, answeredUpTo: answeredUpTo)
    }

    /// Records that the response for this sequence number is not needed any more.
    mutating func close(_ sequence: UInt64) {
        guard sequence > answeredUpTo, sequence <= last else { return }
        answered |= 1 << (sequence - answeredUpTo - 1)
        let run = UInt64(UInt(answered == .max ? 64 : (~answered).trailingZeroBitCount))
        answeredUpTo += run
        answered = run == 64 ? 0 : answered >> run
    }
}
