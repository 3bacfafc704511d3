import MeshCore

// Tests that refute a history without a search, because a result needs updates that are missing or come too late.

extension OrderChecker {
    /// A few calls that no order can reconcile.
    typealias Conflict = (summary: String, calls: [Call])
    /// Finds a conflict among the calls of one key, in real time or in any order at all.
    typealias Refutation = ([Call], _ isRealTime: Bool) -> Conflict?

    /// A part of a state, such as an element of a set, or a register with its value.
    typealias Fact = (subject: Value, value: Value)

    /// The refutation of a call that needs a fact which no call gives in time.
    ///
    /// - Parameters:
    ///   - needs: What must be true before a successful call, and is not at the start.
    ///   - gives: What a call can make true.
    ///   - describe: The words for a fact that was seen.
    static func missingSource(
        needs: @escaping (Call) -> [Fact], gives: @escaping (Call) -> [Fact], describe: @escaping (Fact) -> String
    ) -> Refutation {
        return { calls, isRealTime in
            var (facts, sources) = (Numbering(), [Call]())
            for call in calls {
                for fact in gives(call) where facts.add(fact.subject, fact.value) == sources.count {
                    sources.append(call)
                }
            }
            for call in calls where !call.isPending {
                for fact in needs(call) {
                    guard let source = facts.find(fact.subject, fact.value).map({ sources[$0] }) else {
                        return ("an operation saw \(describe(fact)), which no operation produced", [call])
                    }
                    guard isRealTime, source.invoked > call.completed else { continue }
                    return ("an operation saw \(describe(fact)) before it was produced", [call, source])
                }
            }
            return nil
        }
    }

    /// The refutation of a call after which the sum is illegal, or that saw a sum which the others do not allow.
    ///
    /// - Parameters:
    ///   - summary: What it means if that happens.
    ///   - change: What a call adds to the sum, which starts at zero.
    ///   - range: The legal sums.
    ///   - needs: The sum that a successful read must find.
    static func impossibleSum(
        _ summary: String, change: @escaping (Call) -> Int64, range: ClosedRange<Int64> = .min ... .max,
        needs: @escaping (Call) -> Int64? = { _ in nil }
    ) -> Refutation {
        return { calls, isRealTime in
            var events: [(position: Int, isCompletion: Bool, number: Int)] = []
            for (number, call) in calls.enumerated() {
                events.append((isRealTime ? call.invoked : -1, false, number))
                if !call.isPending { events.append((call.completed, true, number)) }
            }
            events.sort { $0.position < $1.position }
            // The sums of the increments and of the decrements.
            var (begun, done) = ((up: Int64(0), down: Int64(0)), (up: Int64(0), down: Int64(0)))
            var doneBefore = calls.map { _ in done }
            for (_, isCompletion, number) in events {
                let (up, down) = (max(change(calls[number]), 0), min(change(calls[number]), 0))
                guard isCompletion else {
                    (begun, doneBefore[number]) = ((begun.up + up, begun.down + down), done)
                    continue
                }
                done = (done.up + up, done.down + down)
                if done.up + begun.down > range.upperBound || begun.up + done.down < range.lowerBound {
                    return (summary, [calls[number]])
                }
                guard let sum = needs(calls[number]) else { continue }
                let before = doneBefore[number]
                if sum < before.up + begun.down || sum > begun.up + before.down {
                    return (summary, [calls[number]])
                }
            }
            return nil
        }
    }
}
