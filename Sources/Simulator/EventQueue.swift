public import MeshCore

/// The priority queue of future events, ordered by (instant, sequence) so that simultaneous events run in creation
/// order.
///
/// The heap holds 24-byte entries; messages live in a slab and never move. A delivery that is due after all earlier
/// ones, as on links with constant latency, goes into a FIFO queue beside the heap, which is cheaper.
@usableFromInline
struct EventQueue<Message: Sendable>: Sendable {
    /// An event's time, sequence number and payload.
    @usableFromInline
    struct Entry: Comparable, Sendable {
        /// Virtual nanoseconds.
        @usableFromInline var time: Int64
        /// The tie-break: the entry that was created first comes first.
        @usableFromInline var sequence: UInt64
        @usableFromInline var payload: Payload

        @inlinable
        init(time: Int64, sequence: UInt64, payload: Payload) {
            self.time = time
            self.sequence = sequence
            self.payload = payload
        }

        /// By time, and by sequence for equal times.
        ///
        /// Subtracting 1 from the time for a lower sequence number makes the comparison branch-free; a branch would be
        /// mispredicted half of the time.
        @inlinable
        static func < (left: Entry, right: Entry) -> Bool {
            left.time &- (left.sequence < right.sequence ? 1 : 0) < right.time
        }

        @inlinable
        static func == (left: Entry, right: Entry) -> Bool {
            left.sequence == right.sequence && left.time == right.time
        }
    }

    /// The payload of an event: a kind, two small numbers and a generation, packed into eight bytes.
    @usableFromInline
    struct Payload: Sendable {
        @usableFromInline var bits: UInt64

        @inlinable
        init(_ kind: Kind, host: Int, slot: Int, generation: UInt32) {
            self.bits =
                UInt64(kind.rawValue) | UInt64(UInt32(truncatingIfNeeded: host) & 0xff_ffff) << 2
                | UInt64(UInt32(truncatingIfNeeded: slot) & 0x3ff) << 26
                | UInt64(generation & 0xfff_ffff) << 36
        }

        /// A timer, whose slot also takes the bits of the generation.
        @inlinable
        init(timer slot: Int, host: Int) {
            self.init(.timer, host: host, slot: 0, generation: 0)
            bits |= UInt64(truncatingIfNeeded: slot) << 26
        }

        /// A delivery, as its slot in the slab.
        @inlinable
        init(delivery slot: Int) {
            self.bits = UInt64(Kind.delivery.rawValue) | UInt64(UInt32(truncatingIfNeeded: slot)) << 2
        }

        @inlinable var kind: Kind { Kind(rawValue: UInt8(truncatingIfNeeded: bits & 3)) ?? .delivery }
        @inlinable var deliverySlot: Int { Int(truncatingIfNeeded: bits >> 2) }
        @inlinable var timerSlot: Int { Int(truncatingIfNeeded: bits >> 26) }
        @inlinable var host: Int { Int(truncatingIfNeeded: (bits >> 2) & 0xff_ffff) }
        @inlinable var slot: Int { Int(truncatingIfNeeded: (bits >> 26) & 0x3ff) }
        @inlinable var generation: UInt32 { UInt32(truncatingIfNeeded: bits >> 36) }
    }

    @usableFromInline
    enum Kind: UInt8, Sendable {
        /// A message reaches a host.
        case delivery
        /// A timer expires.
        case timer
        /// A disk has finished a batch.
        case disk
        /// A busy host can take its next input.
        case wake
    }

    /// A message in flight.
    @usableFromInline
    struct Delivery: Sendable {
        /// The message, or `nil` once it has arrived.
        @usableFromInline var message: Message?
        @usableFromInline var header: Header

        @inlinable
        init(message: consuming Message, header: Header) {
            self.message = message
            self.header = header
        }
    }

    /// The simulator's metadata about a message in flight.
    @usableFromInline
    struct Header: Sendable {
        @usableFromInline var from: Int32
        @usableFromInline var to: Int32
        /// The digest of the message, computed once at sending.
        @usableFromInline var digest: UInt64
        /// The number of the event that sent it.
        @usableFromInline var cause: UInt64

        @inlinable
        init(from: Int, to: Int, digest: UInt64, cause: UInt64) {
            self.from = Int32(truncatingIfNeeded: from)
            self.to = Int32(truncatingIfNeeded: to)
            self.digest = digest
            self.cause = cause
        }
    }

    @usableFromInline var heap = MinHeap<Entry>()
    /// Deliveries in the order in which they are due.
    @usableFromInline var fifo = Ring<Entry>()
    @usableFromInline var deliveries: [Delivery] = []
    @usableFromInline var freeSlots: [Int32] = []
    @usableFromInline var nextSequence: UInt64 = 0

    @inlinable
    init() {}

    /// The number of entries, stale timers included.
    @inlinable var count: Int { heap.count + fifo.count }

    @inlinable var nextTime: Int64? {
        guard let front = fifo.first else { return heap.first?.time }
        guard let top = heap.first else { return front.time }
        return min(front.time, top.time)
    }

    @inlinable
    mutating func popFirst(before end: Int64) -> Entry? {
        if let front = fifo.first {
            guard let top = heap.first, top < front else { return front.time < end ? fifo.popFirst() : nil }
            return top.time < end ? heap.popFirst() : nil
        }
        guard let top = heap.first, top.time < end else { return nil }
        return heap.popFirst()
    }

    var deliveriesInOrder: [Entry] {
        (heap.unordered + (0..<fifo.count).map { fifo[$0] }).filter { $0.payload.kind == .delivery }.sorted()
    }

    @inlinable
    mutating func takeSequence() -> UInt64 {
        nextSequence &+= 1
        return nextSequence
    }

    @inlinable
    mutating func push(_ payload: Payload, at time: Int64) {
        heap.insert(Entry(time: time, sequence: takeSequence(), payload: payload))
    }

    /// Schedules the delivery of a message.
    ///
    /// The message and its header are assigned separately: assigning a whole generic value calls into the runtime,
    /// which costs 100 instructions per message.
    @inlinable
    mutating func push(_ message: consuming Message, _ header: Header, at time: Int64) {
        let slot: Int
        if let free = freeSlots.popLast() {
            slot = Int(free)
            deliveries[slot].message = message
            deliveries[slot].header = header
        } else {
            slot = deliveries.count
            deliveries.append(Delivery(message: message, header: header))
        }
        let entry = Entry(time: time, sequence: takeSequence(), payload: Payload(delivery: slot))
        if let last = fifo.last, last.time > time { heap.insert(entry) } else { fifo.append(entry) }
    }

    /// Removes a message from the slab; its header stays until the slot is reused.
    @inlinable
    mutating func takeMessage(_ slot: Int) -> Message? {
        freeSlots.append(Int32(truncatingIfNeeded: slot))
        return deliveries[slot].message.take()
    }
}
