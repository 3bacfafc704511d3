package import MeshCore

/// The addresses at which other members say that a peer can be found.
///
/// A hint is only tried, beside the known address, and the handshake then proves or refutes it. Each member has one
/// place in the queue, so a member that lies can displace neither the known address nor the hint of another.
package struct AddressHints: Sendable {
    /// The minimum time between two attempts, 1 s, which bounds the connections that hints can cause.
    private static var interval: Interval { .seconds(1) }
    /// How many members are asked at a time: 3, as for the indirect probes of SWIM.
    private static var fanout: Int { 3 }

    private var queue: [(sender: NodeID, address: Address)] = []
    private var nextAttempt: Instant = .zero
    /// The number of members that have been asked.
    private var askedCount: Int = 0

    package init() {}

    /// The time of the next attempt; `nil` without a hint.
    package var nextDeadline: Instant? { queue.isEmpty ? nil : nextAttempt }

    /// Adds a hint, which replaces the sender's earlier one.
    package mutating func add(_ address: Address, from sender: NodeID) {
        #if MUTANTS
        if RuntimeMutant.addressHintsIgnored.isEnabled { return }
        #endif
        guard let index = queue.firstIndex(where: { $0.sender == sender }) else {
            return queue.append((sender, address))
        }
        queue[index].address = address
    }

    /// Removes and returns the oldest hint, if an attempt is due.
    package mutating func take(at now: Instant) -> Address? {
        guard now >= nextAttempt, let address = queue.first?.address else { return nil }
        queue.removeAll { $0.address == address }
        nextAttempt = now + Self.interval
        return address
    }

    /// Discards the hints, because the peer was found.
    package mutating func clear() { queue = [] }

    /// Chooses the linked members to ask after a failed attempt, so that each has its turn.
    package mutating func membersToAsk(among linked: [NodeID]) -> [NodeID] {
        let (sorted, count) = (linked.sorted(), min(Self.fanout, linked.count))
        guard count > 0 else { return [] }
        let start = askedCount % sorted.count
        askedCount = start + count
        return (start..<start + count).map { sorted[$0 % sorted.count] }
    }
}
