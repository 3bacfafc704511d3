import MeshCore
import Simulator

/// The history of client operations, which is checked for linearizability at the end of the run.
///
/// An operation never returns if its client gave up, its node crashed, or the run ended first: it may take effect at
/// any later time or never. Refusals are different. Raft guarantees that a refused attempt is never appended to any log
/// (`Raft.Output.rejected(id:reason:)`), so refused operations are omitted. If one takes effect nevertheless, it
/// shows up as a value that no operation wrote. Session operations are not checked.
struct ClientHistory: Sendable {
    struct Entry: Sendable {
        var operation: Linearizability.Operation
        var node: NodeID
        var event: UInt64
        var isRefused = false
    }

    private(set) var entries: [Entry] = []
    /// The first operation whose response belongs to another kind of operation, such as `done` for a `get`.
    private var misanswered: (number: Int, result: KeyValueStore.Result)?

    /// Records the invocation of an operation.
    ///
    /// - Returns: The index of the operation; `nil` if it concerns no key.
    mutating func called(
        _ operation: KeyValueStore.Operation, by client: Int, _ context: EventContext
    ) -> Int? {
        guard let (key, action) = Self.called(operation) else { return nil }
        let number = UInt64(UInt(bitPattern: client + 1))
        entries.append(
            Entry(
                operation: .init(
                    client: number, key: key, action, called: context.time.nanoseconds, returned: nil),
                node: context.node, event: context.event))
        return entries.count - 1
    }

    private static func called(_ operation: KeyValueStore.Operation) -> (Bytes, Linearizability.Action)? {
        switch operation {
        case .get(let key): (key, .unseenRead)
        case .put(let key, let value): (key, .write(.text(value)))
        case .delete(let key): (key, .delete)
        case .compareAndSwap(let key, let expected, let value):
            (key, .swap(expected: expected.map { .text($0) }, new: .text(value), .unknown))
        case .openSession, .closeSession: nil
        }
    }

    /// Records the response to an operation.
    mutating func returned(_ number: Int, _ result: KeyValueStore.Result, _ context: EventContext) {
        if let action = Self.answered(entries[number].operation.action, result) {
            entries[number].operation.action = action
        } else if misanswered == nil {
            misanswered = (number, result)
        }
        entries[number].operation.returned = context.time.nanoseconds
        entries[number].event = context.event
    }

    /// Adds the result to an action; returns `nil` if no such action can have that result.
    private static func answered(
        _ action: Linearizability.Action, _ result: KeyValueStore.Result
    ) -> Linearizability.Action? {
        switch (action, result) {
        case (.unseenRead, .value(let value)): return .read(value.map { .text($0) })
        case (.swap(let expected, let new, _), .done): return .swap(expected: expected, new: new, .succeeded)
        case (.swap(let expected, let new, _), .mismatch(let value)):
            return .swap(expected: expected, new: new, .saw(value.map { .text($0) }))
        case (.write, .done), (.delete, .done): return action
        case (_, _): return nil
        }
    }

    /// Records that a node refused an operation.
    mutating func refused(_ number: Int) { entries[number].isRefused = true }

    /// Moves the whole history into the past if it has an event at this time, so that later events follow that one
    /// although time stands still.
    mutating func backdate(ifChangedAt now: Instant) {
        let time = now.nanoseconds
        guard entries.contains(where: { $0.operation.called == time || $0.operation.returned == time }) else { return }
        for index in entries.indices {
            entries[index].operation.called -= 1
            entries[index].operation.returned? -= 1
        }
    }

    /// Checks the recorded history for linearizability.
    ///
    /// - Parameters:
    ///   - budget: The maximum number of attempts to apply an operation to a state.
    ///   - shouldStop: Ends the search as if its budget had run out.
    func check(budget: UInt64, shouldStop: () -> Bool) -> CheckResult {
        if let (number, result) = misanswered {
            let text = "\"\(result)\" is no response to \"\(entries[number].operation)\""
            let evidence = [Self.evidence(entries[number])]
            return .broken(Violation(LinearizabilityProperties.linearizable, text, evidence: evidence))
        }
        let recorded = entries.filter { !$0.isRefused }
        guard recorded.contains(where: { $0.operation.returned != nil }) else {
            return .unknown("no client got an answer, so there is nothing to check")
        }
        let result = Linearizability.check(
            recorded.map { $0.operation }, model: .keyValue, budget: budget, shouldStop: shouldStop)
        switch result.verdict {
        case .holds: return .holds
        case .unknown(let key):
            return .unknown(
                "the budget of \(budget) checks ran out before the history of key \(key) was decided: "
                    + "use more keys or fewer clients, or raise \"budget checks\"")
        case .broken(let example): return .broken(Self.violation(example, recorded))
        }
    }

    /// The number of operations shown as evidence, counted from the end of the linearizable prefix.
    private static var shownCount: Int { 8 }

    private static func violation(_ example: Linearizability.Counterexample, _ recorded: [Entry]) -> Violation {
        let offender = recorded[example.offender]
        let state = example.state.map { "holds \($0)" } ?? "is absent"
        let text =
            example.conflict.map { "on \(example.key), \($0.summary): nothing explains \"\(offender.operation)\"" }
            ?? "\(example.prefix.count) operations on \(example.key) have a legal order, after which it \(state), and "
            + "nothing explains \"\(offender.operation)\""
        let earlier = example.conflict?.operations.dropLast() ?? example.prefix[...]
        let evidence = earlier.suffix(shownCount).map { Self.evidence(recorded[$0]) }
        return Violation(LinearizabilityProperties.linearizable, text, evidence: evidence + [Self.evidence(offender)])
    }

    private static func evidence(_ entry: Entry) -> Evidence {
        let called = Instant(nanoseconds: entry.operation.called)
        let time = Instant(nanoseconds: entry.operation.returned ?? entry.operation.called)
        return Evidence(
            event: entry.event, time: time, node: entry.node, "\(entry.operation), called at \(called)")
    }
}
