public import MeshCore

extension Simulation {
    /// The time of the next event; `nil` without one.
    public var nextEventTime: Instant? { queue.nextTime.map { Instant(nanoseconds: $0) } }

    /// A message in flight.
    public struct InFlightMessage: Sendable {
        public let from: NodeID
        public let to: NodeID
        public let message: Machine.Message
        /// The arrival time, or `nil` while the message is clogged.
        public let arrival: Instant?

        @inlinable
        init(from: NodeID, to: NodeID, message: Machine.Message, arrival: Instant?) {
            (self.from, self.to, self.arrival) = (from, to, arrival)
            self.message = message
        }
    }

    /// Every message in flight, in order of arrival, with clogged messages last.
    ///
    /// - Complexity: O(n log n) in the number of pending events.
    public var messagesInFlight: [InFlightMessage] {
        let travelling: [(delivery: EventQueue<Machine.Message>.Delivery, arrival: Instant?)] =
            queue.deliveriesInOrder.map { (queue.deliveries[$0.payload.deliverySlot], Instant(nanoseconds: $0.time)) }
        return (travelling + clogged.map { ($0, nil) }).compactMap { delivery, arrival in
            guard let message = delivery.message else { return nil }
            let (from, to) = (id(Int(delivery.header.from)), id(Int(delivery.header.to)))
            return InFlightMessage(from: from, to: to, message: message, arrival: arrival)
        }
    }
}
