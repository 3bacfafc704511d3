import MeshCore
import Scenarios

/// A client whose operations Mesh chooses, and whose host runs an adapter.
struct DrivenClient: Sendable {
    /// An operation that awaits its reply.
    struct Call: Sendable {
        var operation: ClientOperation
        var node: NodeID
        var isAudit: Bool = false
        var isFinal: Bool = false
    }

    /// Shorter than most partitions, so that a client whose write hangs also reads during the fault.
    private static let defaultTimeout: Interval = .seconds(2)

    let workload: Scenario.Workload
    /// The nodes that the clients of its workload may use.
    let nodes: [NodeID]
    /// Its place among the clients of its workload, and their number.
    let position: Int
    let groupSize: Int

    /// When it next acts, or when its call times out.
    var due: Instant?
    var call: Call?
    /// The node for which its adapter was started; `nil` if none runs.
    var adapterNode: NodeID?
    /// Until when its adapter may still answer a call that has timed out.
    var lateUntil: Instant?
    /// Whether its adapter has lost its connections by a timeout, and has not completed an operation since.
    var wasInterrupted: Bool = false
    var hasReplied: Bool = false
    var hasInvoked: Bool = false
    var isFrozen: Bool = false
    /// Its process in the history; an operation with an unknown outcome occupies one permanently.
    var process: Int = 0
    /// What it has yet to do in this stage of the audit.
    var goals: [Audit.Goal] = []
    /// The number of attempts since it last made progress in the audit.
    var failures: Int = 0

    /// An impatient audit would take a slow system for a stuck one.
    var timeout: Interval {
        max(workload.timeout?.value ?? Self.defaultTimeout, call?.isAudit == true ? Self.defaultTimeout : .zero)
    }

    private var start: Instant { .zero + (workload.from?.value ?? .zero) }

    /// The nanoseconds in which each client acts once; `nil` if they are too many to count.
    private var period: Int64? {
        let interval = workload.rate?.value.interval ?? .milliseconds(100)
        let (period, overflows) = max(interval.nanoseconds, 1).multipliedReportingOverflow(by: Int64(groupSize))
        return overflows || period >= .max / 2 ? nil : period
    }

    /// Whether `only` leaves out its turn at a time; the turns of a period are numbered in the order of the clients.
    func skipsTurn(at now: Instant) -> Bool {
        guard !workload.only.isEmpty, let period else { return false }
        let number: UInt64 = UInt64(clamping: Int((now - start).nanoseconds / period) * groupSize + position + 1)
        return !workload.only.contains { $0.first <= number && number <= $0.last }
    }

    /// Returns when it makes its next operation; `nil` if it makes no more.
    ///
    /// Each client acts once in each period. In half of the periods, all act within a millisecond, because operations
    /// at independent times would hardly ever overlap.
    func nextTurn(after now: Instant?, index: Int, _ random: Random) -> Instant? {
        guard let period else { return nil }
        let turn = now.map { $0 < start ? 0 : ($0 - start).nanoseconds / period + 1 } ?? 0
        let bits = random.bits(.clientTurn, UInt64(turn))
        let spread = bits & 1 == 0 ? period : min(period, Interval.milliseconds(1).nanoseconds)
        let offset = Random.number(below: UInt64(spread), from: Random.further(bits, UInt64(index + 1)))
        let time = start + .nanoseconds(turn * period + Int64(offset))
        return workload.until.map { time < .zero + $0.value } ?? true ? time : nil
    }

    /// Returns the line of the history for a call, or for its completion.
    func line(for call: Call, _ reply: AdapterReply?) -> [UInt8] {
        var json: JSON = ["type": .text(reply?.type ?? "invoke")]
        json += call.operation.members(at: call.node, result: reply?.result)
        json.add("fencing-token", reply?.fencingToken.map { .int($0) })
        json.add("error", reply?.error.map { .text($0) })
        // Without this, the checker would take the failure to say nothing about the register.
        if case .cas = call.operation, reply?.isDeclined == true { json.add("error", .text("mismatch")) }
        if call.isFinal { json.add("final?", .flag(true)) }
        json.add("process", .int(process))
        return json.encoded(.minimal)
    }
}

extension Random.Purpose {
    fileprivate static var clientTurn: Random.Purpose { Random.Purpose(0x3012) }
    static var clientOperation: Random.Purpose { Random.Purpose(0x3013) }
}
