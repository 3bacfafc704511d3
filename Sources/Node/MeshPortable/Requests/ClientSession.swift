import MeshCore

/// The client's side of a session, which numbers commands and tracks the prefix of them that is answered.
///
/// See ``Sessions``. At most ``Sessions/outstandingLimit`` commands are outstanding, so the group never rejects one for
/// lack of space.
struct ClientSession: Sendable {
    /// The session's number in the group.
    let number: UInt64
    /// Whether the group has ended the session; its open commands still await their results.
    var isExpired: Bool = false
    /// The sequence number up to which the client needs no more responses.
    private var answeredUpTo: UInt64 = 0
    /// The request of each later sequence number; `nil` once it is answered.
    private var requests: Ring<UInt64?> = Ring()

    init(number: UInt64) { self.number = number }

    /// Whether another command may be sent.
    var hasRoom: Bool { !isExpired && requests.count < Sessions.outstandingLimit }

    var isIdle: Bool { requests.isEmpty }

    /// Assigns the next sequence number to a request.
    mutating func stamp(_ request: UInt64) -> Sessions.CommandID {
        requests.append(request)
        return Sessions.CommandID(
            session: number, sequence: answeredUpTo + UInt64(requests.count), answeredUpTo: answeredUpTo)
    }

    /// The request with a sequence number, unless it is answered.
    func request(at sequence: UInt64) -> UInt64? {
        guard sequence > answeredUpTo, sequence - answeredUpTo <= UInt64(requests.count) else { return nil }
        return requests[Int(sequence - answeredUpTo) - 1]
    }

    /// Records that the response for an open sequence number is not needed any more.
    mutating func close(_ sequence: UInt64) {
        requests[Int(sequence - answeredUpTo) - 1] = nil
        while !requests.isEmpty, requests[0] == nil {
            _ = requests.popFirst()
            answeredUpTo += 1
        }
    }
}
