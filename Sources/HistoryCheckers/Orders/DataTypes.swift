import MeshCore

// The sequential specifications of mutexes, counters, sets and groups of registers.

extension History {
    func mutexChecker(isKeyed: Bool, _ budget: Budget) throws(FormatError) -> OrderChecker {
        let verbs = try verbs(among: [.acquire, .release], "acquire and release")
        let keys = try separatingKeys(isKeyed).keys
        let calls = indices.filter { records[$0].outcome != .fail }.map {
            Call($0, records[$0], key: keys[$0], verbs[$0] == .acquire ? .acquire : .release)
        }
        var checker = OrderChecker(self, calls, budget: budget)
        checker.describe = { $0 == .null ? "the lock is free" : "the lock is held" }
        checker.refutation = OrderChecker.impossibleSum(
            "the lock was acquired twice without a release, or released twice without an acquire",
            change: { $0.kind == .acquire ? 1 : -1 }, range: 0...1)
        checker.step = { state, call, _ in
            (state == .null) != (call.kind == .acquire) ? nil : state == .null ? Value(true) : .null
        }
        return checker
    }

    func counterChecker(isKeyed: Bool, initial: Datum?, _ budget: Budget) throws(FormatError) -> OrderChecker {
        let (plain, keys) = try separatingKeys(isKeyed)
        let start = initial?.integer ?? 0
        var checker = OrderChecker(self, try plain.counterCalls(keys: keys, initial: start), budget: budget)
        checker.initial = Value(small: start)
        checker.describe = { "the counter is \($0.integer ?? 0)" }
        checker.refutation = OrderChecker.impossibleSum(
            "a read is outside the bounds that the adds allow",
            change: { $0.kind == .add ? $0.first.integer ?? 0 : 0 },
            needs: { $0.kind == .read ? $0.first.integer.map { $0 - start } ?? .max : nil })
        checker.step = { state, call, _ in
            if call.kind == .read { return state == call.first ? state : nil }
            return Value(small: (state.integer ?? 0) + (call.first.integer ?? 0))
        }
        return checker
    }

    /// The adds that may have taken effect, whose sums cannot overflow, and the successful reads.
    func counterCalls(keys: [Value]? = nil, initial: Int64) throws(FormatError) -> [Call] {
        let verbs = try verbs(among: [.add, .read], "add and read")
        var (calls, magnitude) = ([Call](), initial.magnitude)
        for (index, record) in records.enumerated() where record.outcome != .fail {
            let key = keys?[index] ?? .null
            if verbs[index] == .add {
                guard let delta = record.input.integer else {
                    throw error(inValueOf: record.invocation, "an add takes an integer of at most 62 bits")
                }
                magnitude += delta.magnitude
                calls.append(Call(index, record, key: key, .add, record.input))
            } else if record.outcome == .ok {
                // A counter that was never written may be absent.
                let value = record.output == .null ? Value(small: initial) : record.output
                guard value.kind == .integer || value.kind == .number else {
                    throw error(inResultOf: record, "a read of a counter must return a number")
                }
                calls.append(Call(index, record, key: key, .read, value))
            }
            guard magnitude < 1 << 62 else {
                throw error(inValueOf: record.invocation, "the sum of the adds exceeds 62 bits")
            }
        }
        return calls
    }

    /// The state is an array with a flag for each element.
    func setChecker(isKeyed: Bool, _ budget: Budget) throws(FormatError) -> OrderChecker {
        let verbs = try verbs(among: [.add, .remove, .read], "add, remove and read")
        let (plain, keys) = try separatingKeys(isKeyed)
        var (elements, calls) = (Numbering(), [Call]())
        for (index, record) in plain.records.enumerated() where verbs[index] == .read && record.outcome == .ok {
            for element in try plain.elements(returnedBy: record) { elements.add(element) }
        }
        let seenCount = elements.count
        for (index, record) in plain.records.enumerated() where verbs[index] != .read { elements.add(record.input) }
        let depth = TreeStore.depth(for: elements.count)
        var trees = TreeStore()
        for (index, record) in plain.records.enumerated() where record.outcome != .fail {
            if verbs[index] != .read {
                let number = elements.add(record.input)
                // An uncertain add that no read saw can be left out of any legal order.
                if record.outcome == .info, verbs[index] == .add, number >= seenCount { continue }
                calls.append(
                    Call(
                        index, record, key: keys[index], verbs[index] == .add ? .add : .remove,
                        Value(small: Int64(number))))
            } else if record.outcome == .ok {
                let numbers = try plain.elements(returnedBy: record).map { elements.add($0) }.sorted()
                calls.append(Call(index, record, key: keys[index], .read, trees.marking(numbers[...], depth: depth)))
            }
        }
        var checker = OrderChecker(self, calls, budget: budget)
        checker.trees = trees
        checker.refutation = OrderChecker.missingSource(
            needs: { call in
                guard call.kind == .read, let seen = plain.values.elements(plain.records[call.index].output) else {
                    return []
                }
                return seen.map { ($0, .null) }
            }, gives: { $0.kind == .add ? [(plain.records[$0.index].input, .null)] : [] },
            describe: { "the element " + plain.values.text($0.subject) })
        checker.step = { state, call, trees in
            if call.kind == .read { return state == call.first ? state : nil }
            return trees.setting(
                Int(call.first.integer ?? 0), of: state, depth: depth, to: call.kind == .add ? Value(true) : .null)
        }
        return checker
    }

    /// The state is an array with the value of each register.
    func multiRegisterChecker(initial: Datum?, _ budget: Budget) throws(FormatError) -> OrderChecker {
        _ = try verbs(among: [.transaction, .read, .write], "txn")
        var (registers, calls) = (Numbering(), [Call]())
        var steps = [[(isWrite: Bool, register: Int, value: Value)]](repeating: [], count: count)
        for (index, record) in records.enumerated() where record.outcome != .fail {
            let event = try stepsEvent(of: record)
            for step in try microOperations(of: event) where step.isWrite || record.outcome == .ok {
                steps[index].append((step.isWrite, registers.add(step.key.asKeyword), step.value))
            }
            let writes = steps[index].count { $0.isWrite }
            let kind: Call.Kind = writes == 0 ? .read : writes == steps[index].count ? .write : .transaction
            calls.append(Call(index, record, key: .null, kind, event.value))
        }
        var (checker, store) = (OrderChecker(self, calls, budget: budget), values)
        var isWritten = [Bool](repeating: false, count: registers.count)
        for step in steps.joined() where step.isWrite { isWritten[step.register] = true }
        checker.readsAWrittenRegister = steps.joined().contains { !$0.isWrite && isWritten[$0.register] }
        let (start, depth) = (store.add(initial ?? .null), TreeStore.depth(for: registers.count))
        func initialValue(of register: Value) -> Value {
            start.kind == .map ? store.entry(register, in: start) ?? .null : start
        }
        for (number, entry) in registers.entries.enumerated() {
            let value = initialValue(of: entry.first)
            checker.initial = checker.trees.setting(number, of: checker.initial, depth: depth, to: value)
        }
        func facts(_ call: Call, areWrites: Bool) -> [OrderChecker.Fact] {
            steps[call.index].filter { $0.isWrite == areWrites }.map {
                (registers.entries[$0.register].first, $0.value)
            }
        }
        checker.refutation = OrderChecker.missingSource(
            needs: { facts($0, areWrites: false).filter { $0.value != initialValue(of: $0.subject) } },
            gives: { facts($0, areWrites: true) }, describe: { "\(store.text($0.value)) in \(store.text($0.subject))" })
        checker.step = { state, call, trees in
            var state = state
            for step in steps[call.index] {
                if step.isWrite { state = trees.setting(step.register, of: state, depth: depth, to: step.value) }
                if trees.element(step.register, of: state, depth: depth) != step.value { return nil }
            }
            return state
        }
        return checker
    }

    /// The completion of a transaction that succeeded, which must repeat its steps; otherwise the invocation.
    func stepsEvent(of record: Record) throws(FormatError) -> Event {
        guard record.outcome == .ok, let completion = record.completion else { return record.invocation }
        guard let request = values.elements(record.input), let answer = values.elements(completion.value) else {
            return completion
        }
        var isFaithful = request.count == answer.count
        for index in request.indices where isFaithful && request[index] != answer[index] {
            guard let asked = values.elements(request[index]), let got = values.elements(answer[index]) else {
                continue
            }
            isFaithful = asked.first?.asKeyword == got.first?.asKeyword
            guard isFaithful, asked.count == 3, got.count == 3 else { continue }
            let verb = Verb(values.name(asked[0]))
            let value = verb == .send ? values.pair(got[2])?.second ?? asked[2] : got[2]
            isFaithful = asked[1] == got[1] && (verb == .read || asked[2] == value)
        }
        guard isFaithful else {
            throw error(
                inValueOf: completion, "these are not the steps of the invocation, \(values.text(record.input))")
        }
        return completion
    }

    /// The steps of a transaction such as `[[:r 1 nil] [:w 2 3]]`.
    func microOperations(of event: Event) throws(FormatError) -> [(isWrite: Bool, key: Value, value: Value)] {
        var steps: [(isWrite: Bool, key: Value, value: Value)] = []
        for step in values.elements(event.value).map({ Array($0) }) ?? [.null] {
            let parts = values.elements(step)
            let verb = Verb(parts?.first.flatMap(values.name))
            guard let parts, parts.count == 3, verb == .read || verb == .write else {
                throw error(
                    inValueOf: event, "a transaction must be a list of steps such as [:r key value] and [:w key value]")
            }
            steps.append((verb == .write, parts[1], parts[2]))
        }
        return steps
    }
}
