/// A reusable buffer of effects, which a step appends to and the driver drains without allocating.
///
/// It is noncopyable, so a step cannot keep a copy by accident. A whole simulated step takes 22 ns this way, and 44 ns
/// when each step returns an array.
@safe
@frozen
public struct Outbox<Element>: ~Copyable {
    @usableFromInline var elements: UnsafeMutablePointer<Element>
    @usableFromInline var capacity: Int
    /// The size of the memory, which a loan may not divide into whole elements.
    @usableFromInline var byteCount: Int
    /// Memory kept for the outboxes of inner machines, see ``lend(_:)``.
    @usableFromInline var scratch: Scratch
    /// The simulation's probe for fault points and assertions; `nil` in production.
    @usableFromInline var probe: UnsafeMutablePointer<Probe>?
    /// How far the node's wall clock is ahead of its monotonic clock; the driver sets it before each step.
    @usableFromInline package var clockOffset: Interval

    /// The end index of the pending elements.
    @usableFromInline var endIndex: Int
    /// The start index of the pending elements; ``take()`` has moved out those before it.
    @usableFromInline var startIndex: Int

    /// Creates an outbox that holds `capacity` elements before it has to grow.
    @inlinable
    public init(capacity: Int = 32) {
        let roundedUp = capacity < 1 ? 1 : capacity
        unsafe self.elements = UnsafeMutablePointer<Element>.allocate(capacity: roundedUp)
        self.capacity = roundedUp
        self.byteCount = roundedUp * MemoryLayout<Element>.stride
        unsafe self.scratch = Scratch(memory: nil, byteCount: 0)
        unsafe self.probe = nil
        self.clockOffset = .zero
        self.endIndex = 0
        self.startIndex = 0
    }

    /// The capacity of a short-lived outbox: up to a kilobyte, which allocators serve from their fastest cache.
    @inlinable
    package static var smallCapacity: Int { max(8, 1_024 / MemoryLayout<Element>.stride) }

    @inlinable
    deinit {
        unsafe (elements + startIndex).deinitialize(count: endIndex - startIndex)
        unsafe elements.deallocate()
        unsafe scratch.memory?.deallocate()
    }

    /// The number of pending elements.
    @inlinable
    public var count: Int { endIndex - startIndex }

    @inlinable
    public var isEmpty: Bool { endIndex == 0 }

    /// Adds an element at the end.
    ///
    /// - Complexity: O(1), amortised.
    @inlinable
    public mutating func append(_ element: consuming Element) {
        if endIndex == capacity { grow() }
        unsafe (elements + endIndex).initialize(to: element)
        endIndex += 1
    }

    /// Passes every element to `body`, in order, and leaves the outbox empty.
    ///
    /// - Parameter body: Takes one element; it must not append to this outbox.
    /// - Complexity: O(`count`).
    @inlinable
    public mutating func drain(_ body: (consuming Element) -> Void) {
        let first = startIndex
        let total = endIndex
        startIndex = 0
        endIndex = 0
        for index in first..<total {
            unsafe body((elements + index).move())
        }
    }

    /// Removes and returns the oldest element; there must be one.
    ///
    /// A switch over the result moves the payload out. A closure as in ``drain(_:)`` copies the payload and destroys
    /// the element, which for a large generic enum needs a runtime metadata lookup of 100 instructions per effect.
    @inlinable
    public mutating func take() -> Element {
        invariant(startIndex < endIndex, "an empty outbox has nothing to give")
        let index = startIndex
        startIndex += 1
        if startIndex == endIndex {
            startIndex = 0
            endIndex = 0
        }
        return unsafe (elements + index).move()
    }

    /// Calls `body` with every element, in order, without removing any.
    ///
    /// Each element is copied for the call.
    @inlinable
    public borrowing func forEach(_ body: (Element) -> Void) {
        for index in startIndex..<endIndex {
            unsafe body(elements[index])
        }
    }

    /// Like ``forEach(_:)`` without the copies: each element is moved out for the call, and back afterwards.
    ///
    /// `body` must not read this outbox. It copies nothing if it switches over one level of cases only.
    @inlinable
    @inline(__always)
    package borrowing func forEachInPlace(_ body: (Element) -> Void) {
        for index in startIndex..<endIndex {
            let element = unsafe (elements + index).move()
            body(element)
            unsafe (elements + index).initialize(to: element)
        }
    }

    @inlinable
    @inline(never)
    mutating func grow() {
        let doubled = capacity * 2
        let larger = UnsafeMutablePointer<Element>.allocate(capacity: doubled)
        unsafe (larger + startIndex).moveInitialize(from: elements + startIndex, count: endIndex - startIndex)
        unsafe elements.deallocate()
        unsafe elements = larger
        capacity = doubled
        byteCount = doubled * MemoryLayout<Element>.stride
    }
}

/// Raw memory that one outbox lends to the outboxes of inner machines.
@usableFromInline
@unsafe struct Scratch {
    @usableFromInline var memory: UnsafeMutableRawPointer?
    @usableFromInline var byteCount: Int

    @inlinable
    init(memory: UnsafeMutableRawPointer?, byteCount: Int) {
        unsafe self.memory = memory
        unsafe self.byteCount = byteCount
    }
}

extension Outbox {
    /// Lends an outbox for an inner machine, in memory that this one keeps.
    ///
    /// This composes machines without an allocation per step: step the inner machine into the lent outbox, drain it,
    /// append its effects here in translated form, and return it with ``takeBack(_:)``.
    @inlinable
    public mutating func lend<Inner>(_ element: Inner.Type) -> Outbox<Inner> {
        var inner = unsafe Outbox<Inner>(over: scratch)
        unsafe inner.probe = probe
        inner.clockOffset = clockOffset
        unsafe scratch = Scratch(memory: nil, byteCount: 0)
        return inner
    }

    /// Reclaims the memory of a lent outbox, which must have been drained.
    @inlinable
    public mutating func takeBack<Inner>(_ inner: consuming Outbox<Inner>) {
        // The check comes after the release: before it, the failing path would destroy `inner`, and the compiler
        // (6.3.1, Embedded, -O) crashes on a generic deinit there.
        let isDrained = inner.isEmpty
        let returned = unsafe inner.release()
        invariant(isDrained, "a lent outbox is drained before it is given back")
        unsafe keepLarger(returned)
    }

    /// Lends an outbox to `body`, translates its effects into this outbox, in order, and takes it back.
    ///
    /// - Parameters:
    ///   - body: Steps the inner machine into the outbox it is given.
    ///   - translate: Takes one inner effect and appends its translation; it may relay again.
    /// - Complexity: O(number of inner effects).
    @inlinable
    public mutating func relay<Inner>(
        _ body: (inout Outbox<Inner>) -> Void,
        as translate: (consuming Inner, inout Outbox<Element>) -> Void
    ) {
        var inner = lend(Inner.self)
        body(&inner)
        inner.drain { effect in translate(effect, &self) }
        takeBack(inner)
    }

    /// Creates an outbox over lent memory, or over new memory when that is too small.
    @inlinable
    @inline(__always)
    init(over lent: Scratch) {
        let stride = MemoryLayout<Element>.stride
        if let memory = unsafe lent.memory, unsafe lent.byteCount >= stride * 8 {
            self.capacity = unsafe lent.byteCount / stride
            self.byteCount = unsafe lent.byteCount
            unsafe self.elements = memory.bindMemory(to: Element.self, capacity: capacity)
        } else {
            unsafe lent.memory?.deallocate()
            self.capacity = Self.smallCapacity
            self.byteCount = Self.smallCapacity * stride
            unsafe self.elements = UnsafeMutablePointer<Element>.allocate(capacity: Self.smallCapacity)
        }
        unsafe self.scratch = Scratch(memory: nil, byteCount: 0)
        unsafe self.probe = nil
        self.clockOffset = .zero
        self.endIndex = 0
        self.startIndex = 0
    }

    /// Consumes an empty outbox and returns its memory.
    @inlinable
    consuming func release() -> Scratch {
        let memory = unsafe UnsafeMutableRawPointer(elements)
        let byteCount: Int = byteCount
        unsafe scratch.memory?.deallocate()
        discard self
        return unsafe Scratch(memory: memory, byteCount: byteCount)
    }

    @inlinable
    mutating func keepLarger(_ returned: Scratch) {
        if unsafe scratch.byteCount >= returned.byteCount {
            unsafe returned.memory?.deallocate()
        } else {
            unsafe scratch.memory?.deallocate()
            unsafe scratch = returned
        }
    }

    /// Returns the node's monotonic clock, which may drift but never jumps, for the `now` of this step.
    ///
    /// Its origin is arbitrary, so compare only readings that one node has taken since it last started.
    @inlinable
    public func monotonicTime(at now: Instant) -> Instant { now - clockOffset }

    /// Appends ``Effect/send(_:to:)``.
    @inlinable
    public mutating func send<Machine>(_ message: consuming Machine.Message, to peer: NodeID)
    where Element == Effect<Machine> {
        append(.send(message, to: peer))
    }

    /// Appends ``Effect/setTimer(_:at:)``, which replaces a timer of the same name.
    @inlinable
    public mutating func setTimer<Machine>(_ timer: consuming Machine.Timer, at instant: Instant)
    where Element == Effect<Machine> {
        append(.setTimer(timer, at: instant))
    }

    /// Appends ``Effect/cancelTimer(_:)``.
    @inlinable
    public mutating func cancelTimer<Machine>(_ timer: consuming Machine.Timer)
    where Element == Effect<Machine> {
        append(.cancelTimer(timer))
    }

    /// Appends ``Effect/persist(_:_:)``; sends and outputs appended after it wait until the record is durable.
    @inlinable
    public mutating func persist<Machine>(_ record: consuming Machine.Stable.Record, _ ticket: Ticket)
    where Element == Effect<Machine> {
        append(.persist(record, ticket))
    }

    /// Appends ``Effect/persist(_:_:)`` for a machine that does not wait for ``Input/persisted(_:)``.
    @inlinable
    public mutating func persist<Machine>(_ record: consuming Machine.Stable.Record) where Element == Effect<Machine> {
        append(.persist(record, Ticket(0)))
    }

    /// Appends ``Effect/output(_:)``.
    @inlinable
    public mutating func output<Machine>(_ output: consuming Machine.Output)
    where Element == Effect<Machine> {
        append(.output(output))
    }
}
