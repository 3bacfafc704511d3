package import MeshCore

/// When a request without a response may be sent again; a rejected one always may.
package enum RetryRule: Sendable {
    /// A read has no effect, so it is repeated after this time.
    case read(after: Interval)
    /// A session deduplicates the write, so it is repeated after this time, which doubles up to four times.
    case deduplicatedWrite(after: Interval)
    /// The write is never repeated, because it could take effect twice.
    case write
}

/// Decides when a request to a Raft group is sent again, when it fails, and whether it may then have taken effect.
///
/// Native nodes and tabs share it. Every operation on one request costs O(1), because its id contains its slot.
package struct RetryTracker<Content: Sendable>: Sendable {
    /// A request and its attempts.
    package struct Request: Sendable {
        package let id: UInt64
        package var content: Content
        let rule: RetryRule
        let deadline: Instant
        /// The time of the last attempt; `nil` before the first, and after a rejection.
        fileprivate var sentAt: Instant?
        package fileprivate(set) var attemptCount: Int = 0
        /// The number of attempts that were not rejected.
        fileprivate var openCount: Int = 0
        fileprivate var rejection: Raft.Rejection = .noLeader

        package var mayHaveEffect: Bool { if case .read = rule { false } else { openCount > 0 } }

        /// The outcome of giving up.
        var failure: RequestFailure { mayHaveEffect ? .outcomeUnknown : .rejected(rejection) }

        package mutating func noteSent(at now: Instant) {
            sentAt = now
            attemptCount += 1
            openCount += 1
        }

        /// Records that one attempt has had no effect, and never will.
        package mutating func noteRejected(_ reason: Raft.Rejection) {
            (sentAt, rejection) = (nil, reason)
            openCount -= 1
        }

        fileprivate func isDue(at now: Instant, mayBeLost: Bool) -> Bool {
            guard let sentAt else { return true }
            switch rule {
            case .read(let wait): return mayBeLost || now - sentAt > wait
            case .deduplicatedWrite(let wait):
                return mayBeLost || now - sentAt > wait * Int64(1 << min(attemptCount - 1, 4))
            case .write: return false
            }
        }
    }

    /// The bits of an id that name its slot; 16 million requests at a time are more than a node has memory for.
    private static var slotBits: UInt64 { 24 }

    private var slots: [Request?] = []
    private var free: [Int] = []
    /// The ids from the oldest to the newest, including those removed since ``check(at:mayBeLost:)``.
    private var order: [UInt64] = []
    private var serial: UInt64

    /// - Parameter seed: Makes the ids differ from those of other trackers, with high probability.
    package init(seed: UInt64) { serial = seed }

    package var isEmpty: Bool { slots.isEmpty }

    private func slot(of id: UInt64) -> Int? {
        let slot = Int(id & (1 << Self.slotBits - 1))
        return slot < slots.count && slots[slot]?.id == id ? slot : nil
    }

    /// Adds a request that is not sent yet, and returns its id, which has the highest bit set.
    package mutating func add(_ content: Content, _ rule: RetryRule, until deadline: Instant) -> UInt64 {
        let slot = free.popLast() ?? slots.count
        if slot == slots.count { slots.append(nil) }
        serial &+= 1
        let id = 1 << 63 | serial << Self.slotBits | UInt64(slot)
        slots[slot] = Request(id: id, content: content, rule: rule, deadline: deadline)
        order.append(id)
        return id
    }

    package subscript(id: UInt64) -> Request? { slot(of: id).flatMap { slots[$0] } }

    /// Changes a request, unless it was removed.
    package mutating func update(_ id: UInt64, _ change: (inout Request) -> Void) {
        guard let slot = slot(of: id), var request = slots[slot].take() else { return }
        change(&request)
        slots[slot] = consume request
    }

    @discardableResult
    package mutating func remove(_ id: UInt64) -> Request? {
        guard let slot = slot(of: id) else { return nil }
        let request = slots[slot].take()
        free.append(slot)
        if free.count == slots.count {
            slots.removeAll(keepingCapacity: true)
            free.removeAll(keepingCapacity: true)
            order.removeAll(keepingCapacity: true)
        }
        return request
    }

    /// The ids of all requests, the oldest first.
    package var ids: [UInt64] { order.filter { slot(of: $0) != nil } }

    /// Removes the requests that are past their deadline, and lists those to send; call it regularly.
    ///
    /// - Parameter mayBeLost: Whether every attempt may have been lost, as after a change of the leader.
    /// - Complexity: O(requests).
    package mutating func check(at now: Instant, mayBeLost: Bool = false) -> (expired: [Request], due: [UInt64]) {
        order = ids
        var (expired, due): ([Request], [UInt64]) = ([], [])
        for id in order {
            guard let request = self[id] else { continue }
            if request.deadline <= now {
                remove(id)
                expired.append(request)
            } else if request.isDue(at: now, mayBeLost: mayBeLost) {
                due.append(id)
            }
        }
        return (expired, due)
    }
}
