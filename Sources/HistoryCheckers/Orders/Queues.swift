import MeshCore

// The sequential specifications of queues. A dequeue that returns `nil` found the queue empty.

extension History {
    func queueChecker(isOrdered: Bool, isKeyed: Bool, _ budget: Budget) throws(FormatError) -> OrderChecker {
        let verbs = try verbs(among: [.enqueue, .dequeue], "enqueue and dequeue")
        let (plain, keys) = try separatingKeys(isKeyed)
        var (dequeued, calls) = (Numbering(), [Call]())
        for (index, record) in plain.records.enumerated() where verbs[index] == .dequeue && record.outcome == .ok {
            dequeued.add(record.output)
        }
        for (index, record) in plain.records.enumerated() where record.outcome != .fail {
            if verbs[index] == .dequeue {
                calls.append(
                    Call(index, record, key: keys[index], .dequeue, record.outcome == .ok ? record.output : .null))
            } else if record.input == .null {
                throw error(inValueOf: record.invocation, "an enqueue needs a value")
            } else if record.outcome == .ok || dequeued.find(record.input) != nil {
                // An uncertain enqueue that no dequeue saw can be left out of any legal order.
                calls.append(Call(index, record, key: keys[index], .enqueue, record.input))
            }
        }
        var checker = OrderChecker(self, calls, budget: budget)
        let (depth, times) = (TreeStore.depth(for: calls.count), DequeueTimes(calls))
        checker.shortcut = { checker, part, _, _, _ in times.decide(part, isOrdered: isOrdered, checker.history) }
        checker.refutation = OrderChecker.missingSource(
            needs: { $0.kind == .dequeue && $0.first != .null ? [($0.first, .null)] : [] },
            gives: { $0.kind == .enqueue ? [($0.first, .null)] : [] },
            describe: { "the element " + plain.values.text($0.subject) })
        guard isOrdered else {
            checker.step = Self.unorderedStep(calls)
            return checker
        }
        checker.step = { state, call, trees in Self.orderedStep(state, call, &trees, depth: depth, times: nil) }
        checker.realTimeStep = { state, call, trees in Self.orderedStep(state, call, &trees, depth: depth, times: times)
        }
        return checker
    }

    /// The state holds the count of each element, and the number of uncertain dequeues that took one.
    ///
    /// Which elements those took is left open until the queue is seen to be empty. The number never exceeds the count
    /// of the elements, so each of them had an element to take.
    private static func unorderedStep(_ calls: [Call]) -> OrderSearch.Step {
        var elements = Numbering()
        for call in calls { elements.add(call.first) }
        let depth = TreeStore.depth(for: elements.count)
        func number(_ value: Value) -> Int64 { value.integer ?? 0 }
        func value(_ number: Int64) -> Value { number == 0 ? .null : Value(small: number) }
        return { state, call, trees in
            let (size, counts) = trees.split(state)
            if call.isReadOnly { return size == .null ? state : nil }
            let change: Int64 = call.kind == .enqueue ? 1 : -1
            guard number(size) + change >= 0 else { return nil }
            var new = counts
            if call.first != .null, let element = elements.find(call.first) {
                let count = number(trees.element(element, of: counts, depth: depth)) + change
                guard count >= 0 else { return nil }
                new = trees.setting(element, of: counts, depth: depth, to: value(count))
            }
            return number(size) + change == 0 ? .null : trees.join(value(number(size) + change), new)
        }
    }

    /// The state holds the positions of the head and the tail, the array of elements, and a `DequeueTimes.Prefix`.
    private static func orderedStep(
        _ state: Value, _ call: Call, _ trees: inout TreeStore, depth: Int, times: DequeueTimes?
    ) -> Value? {
        func numbers(_ node: Value) -> (Int, Int) {
            (Int(trees.split(node).first.integer ?? 0), Int(trees.split(node).second.integer ?? 0))
        }
        let (ends, rest) = trees.split(state)
        var (head, tail) = numbers(ends)
        var (slots, summary) = trees.split(rest)
        if call.isReadOnly { return head == tail ? state : nil }
        if call.kind == .enqueue {
            if let times {
                guard let next = times.extend(numbers(summary), of: tail, by: call) else { return nil }
                summary = trees.join(Value(small: Int64(next.leaves)), Value(small: Int64(next.unclaimed)))
            }
            slots = trees.setting(tail, of: slots, depth: depth, to: call.first)
            tail += 1
        } else {
            guard head < tail else { return nil }
            let element = trees.element(head, of: slots, depth: depth)
            guard call.isPending ? times?.isClaimed(element, of: call.key) != true : element == call.first else {
                return nil
            }
            slots = trees.setting(head, of: slots, depth: depth, to: .null)
            head += 1
        }
        return trees.join(trees.join(Value(small: Int64(head)), Value(small: Int64(tail))), trees.join(slots, summary))
    }
}

/// When each element that was enqueued only once can have left a queue.
///
/// A search would learn that it ordered two concurrent enqueues wrongly only when their elements reach the head.
///
/// Source: Henzinger, Sezgin and Vafeiadis, "Aspect-oriented linearizability proofs", CONCUR 2013.
private struct DequeueTimes: Sendable {
    /// What matters about the elements enqueued so far: the position before which the last cannot leave, and how many
    /// of them no successful dequeue returned.
    typealias Prefix = (leaves: Int, unclaimed: Int)

    private static var never: Int { Int(Int32.max) }

    private var elements: Numbering = Numbering()
    private var uses: [(enqueues: Int, dequeues: [Call])] = []
    private var keys: Numbering = Numbering()
    /// For each key, the completions of the dequeues that returned an element, in order.
    private var completions: [[Int]] = []

    init(_ calls: [Call]) {
        for call in calls where !call.isReadOnly {
            let number = elements.add(call.key, call.first)
            if number == uses.count { uses.append((0, [])) }
            if call.kind == .enqueue { uses[number].enqueues += 1 } else { uses[number].dequeues.append(call) }
            let key = keys.add(call.key)
            if key == completions.count { completions.append([]) }
            if call.kind == .dequeue, !call.isPending { completions[key].append(call.completed) }
        }
        for key in completions.indices { completions[key].sort() }
    }

    /// Whether every copy of an element is needed for a successful dequeue.
    func isClaimed(_ element: Value, of key: Value) -> Bool {
        elements.find(key, element).map { uses[$0].dequeues.count >= uses[$0].enqueues } ?? false
    }

    /// Adds an enqueue to a prefix of `count` elements; returns `nil` if its element could not leave in that place.
    func extend(_ prefix: Prefix, of count: Int, by call: Call) -> Prefix? {
        guard let window = window(of: call, unclaimed: prefix.unclaimed), let key = keys.find(call.key) else {
            return prefix
        }
        // The dequeues that ended before this element can leave need elements ahead of it.
        let ahead = count - prefix.unclaimed
        if window.upperBound < prefix.leaves
            || ahead < completions[key].count && completions[key][ahead] < window.lowerBound
        {
            return nil
        }
        return (max(prefix.leaves, window.lowerBound), prefix.unclaimed + (window.upperBound == Self.never ? 1 : 0))
    }

    /// The positions between which the element of an enqueue leaves; `nil` if it is not unique.
    ///
    /// - Parameter unclaimed: How many elements ahead of it can only leave through dequeues with unknown outcomes.
    private func window(of call: Call, unclaimed: Int = 0) -> ClosedRange<Int>? {
        guard let number = elements.find(call.key, call.first), uses[number].enqueues == 1 else { return nil }
        if let dequeue = uses[number].dequeues.first { return dequeue.invoked...dequeue.completed }
        let uncertain = elements.find(call.key, .null).map { uses[$0].dequeues } ?? []
        return (unclaimed < uncertain.count ? uncertain[unclaimed].invoked : Self.never)...Self.never
    }

    /// Finds an element that left too often or too early, that overtook another, or that a dequeue missed.
    ///
    /// If all elements differ, a history without these is linearizable; otherwise the result may be `nil`.
    func decide(_ calls: [Call], isOrdered: Bool, _ history: History) -> OrderChecker.Decision? {
        func refuted(_ summary: String, _ calls: [Call]) -> OrderChecker.Decision {
            let indices = calls.prefix(12).map { $0.index }
            return .refuted(
                .init(
                    name: "not-linearizable", summary: summary, details: indices.map(history.describe),
                    operations: indices))
        }
        func text(_ call: Call) -> String { history.values.text(call.first) }
        let stays = stays(in: calls)
        var (latest, isExact) = (-1, true)
        for call in calls {
            while latest + 1 < stays.count, stays[latest + 1].enqueue.completed < call.invoked { latest += 1 }
            if call.isReadOnly {
                guard latest >= 0, call.completed < stays[latest].emptied else { continue }
                let present = stays[latest...].prefix { $0.enqueue.completed < call.completed }
                return refuted(
                    "a dequeue found the queue empty, although it had an element all the time",
                    [call] + present.flatMap { [$0.enqueue] + dequeues(of: $0.enqueue) })
            }
            guard call.first != .null, let number = elements.find(call.key, call.first) else { continue }
            if uses[number].dequeues.count > uses[number].enqueues {
                return refuted("\(text(call)) was dequeued more often than it was enqueued", uses[number].dequeues)
            }
            isExact = isExact && uses[number].enqueues == 1
            guard call.kind == .enqueue, uses[number].enqueues == 1, let dequeue = uses[number].dequeues.first else {
                continue
            }
            if dequeue.completed < call.invoked {
                return refuted("\(text(call)) was dequeued before it was enqueued", [dequeue, call])
            }
            guard isOrdered, latest >= 0, dequeue.completed < stays[latest].leaves else { continue }
            let earlier = stays[latest].enqueue
            return refuted(
                "\(text(call)) overtook \(text(earlier)), which was enqueued before it",
                [earlier, call, dequeue] + dequeues(of: earlier))
        }
        return isExact ? .found : nil
    }

    private func dequeues(of call: Call) -> [Call] {
        elements.find(call.key, call.first).map { uses[$0].dequeues } ?? []
    }

    /// An element that is certainly in the queue from the completion of its enqueue until `leaves`.
    private struct Stay {
        let enqueue: Call
        let leaves: Int
        /// The first position from `leaves` on at which the queue can be empty.
        var emptied: Int
    }

    /// The stays that end after all that began earlier, in order.
    ///
    /// At best, the dequeues with unknown outcomes take the oldest elements that nobody received.
    private func stays(in calls: [Call]) -> [Stay] {
        var (stays, unclaimed) = ([Stay](), 0)
        for call in calls.filter({ $0.kind == .enqueue && !$0.isPending }).sorted(by: { $0.completed < $1.completed }) {
            guard let leaves = window(of: call, unclaimed: unclaimed)?.lowerBound else { continue }
            if dequeues(of: call).isEmpty { unclaimed += 1 }
            if leaves > stays.last?.leaves ?? -1 { stays.append(Stay(enqueue: call, leaves: leaves, emptied: leaves)) }
        }
        for index in stays.indices.dropLast().reversed() where stays[index + 1].enqueue.completed < stays[index].leaves
        {
            stays[index].emptied = stays[index + 1].emptied
        }
        return stays
    }
}
