import MeshCore

/// Checks decoded calls for linearizability or sequential consistency, and turns the result into a report.
struct OrderChecker {
    /// The result of one search.
    enum Decision {
        case found
        case refuted(History.Anomaly)
        case undecided
    }

    /// The history with its keys, for evidence.
    let history: History
    let budget: History.Budget
    /// The calls in the order of their invocations.
    var calls: [Call]
    /// The initial state of every key.
    var initial: Value = .null
    var trees: TreeStore = TreeStore()
    /// Whether the state of a key is the last value written.
    var hasRegisters: Bool = false
    /// False if the state consists of several registers, and none is both read and written.
    var readsAWrittenRegister: Bool = true
    var step: OrderSearch.Step = { _, _, _ in nil }
    /// A step that also rejects calls which real time shows to be too early.
    var realTimeStep: OrderSearch.Step?
    var describe: (Value) -> String? = { _ in nil }
    /// Runs on every key before any search.
    var refutation: Refutation = { _, _ in nil }
    /// Decides the linearizability of one key's calls by faster means, or returns `nil`.
    var shortcut: (OrderChecker, [Call], _ limit: UInt64, _ steps: inout UInt64, () -> Bool) -> Decision? = {
        _, _, _, _, _ in nil
    }
    private var steps: UInt64 = 0
    private var isStopped: Bool = false

    init(_ history: History, _ calls: [Call], budget: History.Budget) {
        (self.history, self.budget) = (history, budget)
        self.calls = calls.filter { !$0.isPending || $0.kind != .read }
    }

    /// Linearizability holds exactly if it holds for each key.
    mutating func checkLinearizability() -> History.Report {
        (steps, isStopped) = (0, false)
        let parts = parts()
        let decision = refute(parts, isRealTime: true) ?? decide(parts, isRealTime: true, limit: budget.steps)
        return report("linearizable", decision, keyCount: parts.count)
    }

    /// Sequential consistency needs one order for all keys.
    ///
    /// Two cheaper tests come first: a linearizable history has such an order, and a history in which one key has none
    /// does not.
    mutating func checkSequentialConsistency() throws(History.FormatError) -> History.Report {
        (steps, isStopped) = (0, false)
        var (processes, ends) = (Numbering(), [Int](repeating: -1, count: calls.count))
        for call in calls {
            let (process, event) = (processes.add(call.process), history.records[call.index].invocation)
            guard call.process != .null else { throw history.error(at: event, "this line has no process") }
            guard ends[process] < call.invoked else {
                throw history.error(at: event, "a process starts an operation before its previous one has ended")
            }
            if !call.isPending { ends[process] = call.completed }
        }
        let parts = parts()
        if let refuted = refute(parts, isRealTime: false) {
            return report("sequential", refuted, keyCount: parts.count)
        }
        var decision = refute(parts, isRealTime: true) ?? decide(parts, isRealTime: true, limit: budget.steps)
        if case .found = decision { return report("sequential", decision, keyCount: parts.count) }
        steps = 0
        decision = parts.count > 1 ? decide(parts, isRealTime: false, limit: budget.steps / 2) : .undecided
        switch decision {
        case .refuted: break
        case .found, .undecided: decision = decide([calls], isRealTime: false, limit: budget.steps)
        }
        return report("sequential", decision, keyCount: parts.count)
    }

    /// The calls of each key, with the smallest part first.
    private func parts() -> [[Call]] {
        let groups = Numbering.group(calls.map { $0.key }).sorted { ($0.count, $0[0]) < ($1.count, $1[0]) }
        return groups.map { members in members.map { calls[$0] } }
    }

    private func refute(_ parts: [[Call]], isRealTime: Bool) -> Decision? {
        for part in parts {
            if let conflict = refutation(part, isRealTime) { return refuted(by: conflict, isRealTime: isRealTime) }
        }
        return nil
    }

    /// Presents a conflict.
    func refuted(by conflict: Conflict, isRealTime: Bool) -> Decision {
        let indices = conflict.calls.map { $0.index }
        return .refuted(
            .init(
                name: isRealTime ? "not-linearizable" : "not-sequential", summary: conflict.summary,
                details: indices.map(history.describe), operations: indices))
    }

    /// Searches each part until `steps` reaches `limit`.
    ///
    /// A hard part leaves a share of the budget to the others.
    private mutating func decide(_ parts: [[Call]], isRealTime: Bool, limit: UInt64) -> Decision {
        var result = Decision.found
        var nextReport = steps
        for (rank, part) in parts.enumerated() {
            let (left, before, budget) = (limit - min(limit, steps), steps, budget)
            let share = max(left / UInt64(parts.count - rank), min(left, 1_000 * UInt64(part.count)))
            var goesOn = !isStopped
            func shouldContinue(_ done: UInt64) -> Bool {
                goesOn = goesOn && budget.progress(.init(phase: "searching", done: before + done, total: budget.steps))
                return goesOn
            }
            if steps >= nextReport, shouldContinue(0) { nextReport = steps + 1 << 16 }
            var used: UInt64 = 0
            let decision: Decision =
                !goesOn
                ? .undecided
                : (isRealTime ? shortcut(self, part, share, &used, { shouldContinue(0) }) : nil)
                    ?? search(part, isRealTime: isRealTime, limit: share, &used, shouldContinue)
            (steps, isStopped) = (steps + used, !goesOn)
            switch decision {
            case .found: break
            case .refuted: return decision
            case .undecided: result = decision
            }
        }
        return result
    }

    private mutating func search(
        _ part: [Call], isRealTime: Bool, limit: UInt64, _ used: inout UInt64, _ shouldContinue: (UInt64) -> Bool
    ) -> Decision {
        let supply = hasRegisters && !isRealTime ? ValueSupply(part) : nil
        if let (summary, numbers) = supply?.contradiction(part, initial: initial) {
            return refuted(by: (summary, numbers.map { part[$0] }), isRealTime: false)
        }
        var search = OrderSearch(part, isRealTime: isRealTime, initial: initial, trees: trees, supply: supply)
        // The search borrows the trees, so that they are not copied for each key.
        trees = TreeStore()
        defer { trees = search.trees }
        let outcome = search.run(
            limit: limit, step: isRealTime ? realTimeStep ?? step : step, shouldContinue: shouldContinue)
        used += search.steps
        switch outcome {
        case .found: return .found
        case .undecided: return .undecided
        case .exhausted(let order, let state, let frontier):
            let key = part.allSatisfy { $0.key == part[0].key } ? part[0].key : nil
            return .refuted(
                anomaly(
                    order: order.map { part[$0].index }, state: key == nil ? nil : describe(state),
                    next: frontier.prefix(isRealTime ? 1 : 12).map { part[$0].index }, key: key, isRealTime: isRealTime)
            )
        }
    }

    /// Presents the longest legal order found, and the operations that cannot follow it.
    func anomaly(order: [Int], state: String?, next: [Int], key: Value?, isRealTime: Bool) -> History.Anomaly {
        let shown = order.suffix(12)
        var details = ["the longest legal order found has \(order.count) operation\(order.count == 1 ? "" : "s")"]
        if !order.isEmpty { details[0] += ":" }
        if order.count > shown.count { details.append("  ...") }
        details += shown.map { "  " + history.describe($0) }
        details.append(
            (state.map { "then \($0), and " } ?? "then ")
                + (isRealTime
                    ? "this operation does not fit:"
                    : "no legal order continues with the next operation of any process:"))
        details += next.map { "  " + history.describe($0) }
        let subject = key.flatMap { $0 == .null ? nil : " on key " + history.values.text($0) } ?? ""
        return History.Anomaly(
            name: isRealTime ? "not-linearizable" : "not-sequential",
            summary:
                "no legal order of the operations\(subject) respects "
                + (isRealTime ? "real time" : "the order of each process"),
            details: details, operations: shown + next)
    }

    /// Whether a result follows an update of its key, or contradicts the initial state.
    private mutating func observesAnUpdate() -> Bool {
        var (keys, updated) = (Numbering(), [Int](repeating: .max, count: calls.count))
        for call in calls where !call.isPending {
            let key = keys.add(call.key)
            if call.hasResult, updated[key] < call.invoked || step(initial, call, &trees) == nil { return true }
            if !call.isReadOnly { updated[key] = min(updated[key], call.completed) }
        }
        return false
    }

    private mutating func report(_ property: String, _ decision: Decision, keyCount: Int) -> History.Report {
        var report = History.Report(property: property)
        if keyCount > 1 { report.count("keys", keyCount) }
        report.count("search steps", Int(clamping: steps))
        switch decision {
        case .found:
            if !readsAWrittenRegister || !observesAnUpdate() {
                report.unknownReason = "no operation read the state after an update"
            }
        case .refuted(let anomaly): report.anomalies = [anomaly]
        case .undecided:
            report.unknownReason = isStopped ? "the check was stopped" : "the budget of \(budget.steps) steps ran out"
        }
        return report
    }
}
