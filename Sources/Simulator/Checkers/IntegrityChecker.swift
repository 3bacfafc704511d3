public import MeshCore

/// Checks that messages and records survive their encoding, and that nodes can use their undamaged disks.
///
/// Receivers and logs get decoded values: all of them, or those of a sample; see `NetworkMessage.isAlwaysDecoded`. The
/// values of the sample are also compared with their originals. It has the first value of each kind and then thins out,
/// and is chosen by the digest so that no random decision changes.
@usableFromInline
package struct IntegrityChecker: Sendable {
    package static var encoding: Property {
        Property("wire-round-trip", "a message or a record is decoded as the value that was encoded")
    }
    package static var recovery: Property {
        Property("disk-recovery", "a node can use its disk unless a fault has damaged it")
    }

    /// For each kind of message and then for records, the chance of a check in 65,536ths; empty without checks.
    @usableFromInline var chances: [UInt32] = []
    /// Each check reduces the chance of its kind by one part in this many.
    private var decay: UInt32 = 1
    private var recordCheckCount: UInt32 = 0
    /// The first violation, if there is one.
    @usableFromInline package var violations: [Violation] = []

    /// The index of records in ``chances``.
    @inlinable static var records: Int { 256 }

    /// Creates a checker with an empty sample.
    init() {}

    /// Creates a checker that takes about `density` of the values of a kind each time that their number triples, and at
    /// least one in 1,024.
    package init(density: UInt32) {
        chances = [UInt32](repeating: 3 << 16, count: Self.records + 1)
        decay = density
    }

    /// Whether these random bits select a value of a kind.
    @inlinable
    func selects(_ kind: Int, _ bits: UInt64) -> Bool {
        kind < chances.count && UInt32(truncatingIfNeeded: bits >> 48) < chances[kind]
    }

    private mutating func countCheck(of kind: Int) { chances[kind] = max(chances[kind] - chances[kind] / decay, 64) }

    /// Returns a message as its receiver gets it; `nil` after a violation.
    @inlinable
    mutating func decode<Message: NetworkMessage>(
        message: Message, isSampled: Bool, _ context: EventContext
    ) -> Message? {
        if isSampled, !compare(message, context) { return nil }
        // The built-in protocols share their links, so they must leave room for a frame.
        let fits = Message.isAlwaysDecoded || message.byteCount <= Frame.byteLimit
        if fits, let decoded = try? message.decodedCopy() { return decoded }
        reportDropped(message, context)
        return nil
    }

    /// Returns whether a message of the sample is decoded as the same value.
    @usableFromInline
    mutating func compare(_ message: some NetworkMessage, _ context: EventContext) -> Bool {
        countCheck(of: Int(message.kind.rawValue))
        guard let error = message.roundTripError else { return true }
        report(message, error, context)
        return false
    }

    @usableFromInline
    mutating func reportDropped(_ message: some NetworkMessage, _ context: EventContext) {
        let (text, byteCount) = ("\"\(message.description)\"", message.byteCount)
        guard byteCount > Frame.byteLimit else {
            return report(message, message.roundTripError ?? "\(text) cannot be decoded", context)
        }
        let limit = "a link carries at most \(Frame.byteLimit)"
        report(message, "\(text) has \(byteCount) bytes with its frame, and \(limit); send it in parts", context)
    }

    private mutating func report(_ message: some NetworkMessage, _ error: String, _ context: EventContext) {
        let text = "\(context.node) sends a message that its receiver would not get: \(error)"
        let violation = Violation(Self.encoding, text, evidence: [context.evidence("sends the message")])
        report(violation.labeled(Bytes([message.kind.rawValue])))
    }

    /// Returns a record as a restarted node reads it; after a violation, the original.
    @usableFromInline
    mutating func decode<Record: Traceable & WireCodable>(record: Record, _ context: EventContext) -> Record {
        if let decoded = try? record.decodedCopy(limit: .max) { return decoded }
        check(record, "writes a record", context)
        return record
    }

    /// Reports a record that exceeds the limit of a log.
    @usableFromInline
    mutating func reportRecord(byteCount: Int, _ context: EventContext) {
        let limit = "a log takes at most \(Storage.Settings.recordByteLimit)"
        let text = "\(context.node) writes a record of \(byteCount) bytes, and \(limit); write it in parts"
        report(Violation(Self.encoding, text, evidence: [context.evidence("writes a record")]))
    }

    /// Checks a record and, at growing intervals, both ends of the snapshot of the state before it.
    @usableFromInline
    mutating func check<Stable: StableState>(record: Stable.Record, after stable: Stable, _ context: EventContext) {
        countCheck(of: Self.records)
        check(record, "writes a record", context)
        recordCheckCount += 1
        guard recordCheckCount.nonzeroBitCount == 1 else { return }
        let records = stable.records
        for index in records.indices where index < 3 || index == records.count - 1 {
            check(records[index], "has a snapshot record", context)
        }
    }

    private mutating func check<Record: Traceable & WireCodable>(
        _ record: Record, _ action: StaticString, _ context: EventContext
    ) {
        guard violations.isEmpty, let error = record.checkRoundTrip() else { return }
        let text = "\(context.node) \(action) that it cannot read back: \(error)"
        report(Violation(Self.encoding, text, evidence: [context.evidence("\(action)")]))
    }

    /// Reports the failure of a disk unless an injected fault explains it.
    mutating func check<Stable: StableState>(
        _ failure: Storage.Failure, of stable: Stable, wasDamaged: Bool, _ context: EventContext
    ) {
        switch failure {
        case .full, .device: return
        // Its checksum is right, so the node itself wrote these bytes.
        case .damaged(_, at: _, .record): break
        case .damaged, .missing: if wasDamaged { return }
        }
        guard !chances.isEmpty else { return }
        for record in stable.records { check(record, "has stored a record", context) }
        let text = "\(context.node) cannot use its disk, and no fault explains it: \(failure)"
        report(Violation(Self.recovery, text, evidence: [context.evidence("cannot use its disk")]))
    }

    fileprivate mutating func report(_ violation: Violation) { if violations.isEmpty { violations = [violation] } }
}

extension Simulation {
    /// Checks why a node cannot read or write its disk.
    @usableFromInline
    mutating func checkIntegrity(after failure: Storage.Failure, _ host: Int) {
        let (stable, context) = (hosts[host].log.stable, eventContext(at: id(host)))
        integrity.check(failure, of: stable, wasDamaged: activeDiskFaults[host].wasDamaged, context)
    }

    /// Reports a log that calls a batch durable while some of its operations are incomplete.
    @usableFromInline
    mutating func reportEarlyCompletion(_ host: Int) {
        let context = eventContext(at: id(host))
        let text = "\(context.node) considers records durable before their sync, so a crash could lose them"
        integrity.report(Violation(IntegrityChecker.recovery, text, evidence: [context.evidence("writes them")]))
    }
}
