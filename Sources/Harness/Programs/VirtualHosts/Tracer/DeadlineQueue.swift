import MeshCore

/// Something with at most one deadline in a ``DeadlineQueue``.
protocol Waiter: AnyObject {
    /// Tells its present entry in the queue from those that it has left behind.
    var ticket: Int { get set }
}

/// Finds the earliest of many deadlines without looking at the others.
struct DeadlineQueue<Owner: Waiter> {
    private struct Entry: Comparable {
        let time: Int
        let ticket: Int
        let owner: Owner

        var isValid: Bool { owner.ticket == ticket }

        static func < (left: Entry, right: Entry) -> Bool { (left.time, left.ticket) < (right.time, right.ticket) }
        static func == (left: Entry, right: Entry) -> Bool { left.ticket == right.ticket }
    }

    /// A jump of the clock moves all dates alike.
    private var times: MinHeap<Entry> = MinHeap()
    private var dates: MinHeap<Entry> = MinHeap()
    private var ticketCount: Int = 0
    /// The size at which to drop the entries that are no longer valid; it doubles, so that costs little for each.
    private var limit: Int = 64

    mutating func set(_ deadline: Deadline?, of owner: Owner) {
        ticketCount += 1
        owner.ticket = ticketCount
        switch deadline {
        case .time(let time)?: times.insert(Entry(time: time, ticket: ticketCount, owner: owner))
        case .date(let date)?: dates.insert(Entry(time: date, ticket: ticketCount, owner: owner))
        case nil: return
        }
        guard times.count + dates.count > limit else { return }
        times.filter { $0.isValid }
        dates.filter { $0.isValid }
        limit = 2 * (times.count + dates.count) + 64
    }

    /// The earliest time; `.max` if there is none.
    ///
    /// - Parameter epoch: The date at time 0.
    mutating func next(epoch: Int = 0) -> Int {
        while times.first?.isValid == false { _ = times.popFirst() }
        while dates.first?.isValid == false { _ = dates.popFirst() }
        return min(times.first?.time ?? .max, dates.first.map { $0.time - epoch } ?? .max)
    }

    mutating func takeDue(at now: Int, epoch: Int = 0) -> Owner? {
        let time: Int = next(epoch: epoch)
        guard time <= now else { return nil }
        return times.first?.time == time ? times.popFirst()?.owner : dates.popFirst()?.owner
    }
}
