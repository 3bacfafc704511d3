/// The hook through which a machine's code reaches the simulation, for fault points (as in FoundationDB's BUGGIFY) and
/// assertions.
///
/// There is no probe in production: ``Outbox/fault(_:)`` is false, and an assertion costs one comparison.
public struct Probe: Sendable {
    /// The fault points that are enabled on the node.
    public var faults: [Bytes]
    /// The time since the start of the simulation.
    public var time = Instant.zero
    /// The fault points and assertions that the step reached.
    public internal(set) var notes: [Note] = []

    public init(faults: [Bytes] = []) { self.faults = faults }

    /// Forgets the faults and notes of a step, and keeps their memory for the next one.
    @inlinable
    package mutating func reset(at time: Instant) {
        self.time = time
        if !faults.isEmpty { faults.removeAll(keepingCapacity: true) }
        if !notes.isEmpty { removeNotes() }
    }

    @usableFromInline
    mutating func removeNotes() {
        while !notes.isEmpty { notes.removeLast() }
    }

    /// A fault point or an assertion that a step reached.
    public struct Note: Equatable, Sendable {
        public var kind: Kind
        public var name: StaticString
        /// Whether the condition was true, or the fault happened.
        public var isTrue: Bool
        /// Why an assertion failed; empty if its name is explanation enough.
        package var reason = Bytes()

        /// The kind of a note.
        public enum Kind: UInt8, Sendable {
            /// An assertion that must be true every time it is reached.
            case always
            /// An assertion that must be true at least once in a campaign.
            case sometimes
            case fault
        }

        /// Compares kind, result and name; the name identifies a fault point or an assertion.
        public static func == (left: Note, right: Note) -> Bool {
            left.kind == right.kind && left.isTrue == right.isTrue && left.key == right.key
        }

        public var key: Bytes { Bytes(stringLiteral: name) }
    }
}

extension Outbox {
    /// The time since the start of the simulation, which no fault of the node's clock affects; `nil` in production.
    @inlinable
    public var virtualTime: Instant? { unsafe probe?.pointee.time }

    /// Whether the named fault is injected in this step; always false in production.
    ///
    /// ```swift
    /// if outbox.fault("flush is slow") { delay = .seconds(1) }
    /// ```
    ///
    /// Campaigns enable such faults for a while, and the shrinker removes those that a failure does not need.
    @inlinable
    public mutating func fault(_ name: StaticString) -> Bool {
        guard unsafe probe != nil else { return false }
        return evaluateFault(name)
    }

    /// Asserts that a condition is true every time this point is reached; otherwise the run fails.
    @inlinable
    public mutating func always(_ condition: @autoclosure () -> Bool, _ name: StaticString) {
        if unsafe probe != nil { note(.always, name, condition()) }
    }

    /// Asserts that a condition is true at this point at least once in a campaign.
    @inlinable
    public mutating func sometimes(_ condition: @autoclosure () -> Bool, _ name: StaticString) {
        if unsafe probe != nil { note(.sometimes, name, condition()) }
    }

    /// Asserts that this point is never reached.
    @inlinable
    public mutating func unreachable(_ name: StaticString) {
        if unsafe probe != nil { note(.always, name, false) }
    }

    /// Fails the run with a reason that is known only at run time, such as an error message.
    package mutating func fail(_ name: StaticString, _ reason: Bytes) {
        unsafe probe?.pointee.notes.append(Probe.Note(kind: .always, name: name, isTrue: false, reason: reason))
    }

    @usableFromInline
    mutating func evaluateFault(_ name: StaticString) -> Bool {
        let isOn = unsafe probe?.pointee.faults.contains { $0.equals(name) } ?? false
        note(.fault, name, isOn)
        return isOn
    }

    @usableFromInline
    mutating func note(_ kind: Probe.Note.Kind, _ name: StaticString, _ isTrue: Bool) {
        unsafe probe?.pointee.notes.append(Probe.Note(kind: kind, name: name, isTrue: isTrue))
    }

    /// Runs a step with a probe attached, so that its fault points and assertions take effect.
    @inlinable
    public mutating func probe(_ present: inout Probe, _ step: (inout Outbox) -> Void) {
        unsafe withUnsafeMutablePointer(to: &present) { pointer in
            unsafe probe = pointer
            step(&self)
            unsafe probe = nil
        }
    }
}
