import MeshCore
package import Simulator

extension History {
    /// The operations on registers, in the form that `Linearizability` checks.
    package struct RegisterOperations {
        package var operations: [Linearizability.Operation] = []
        /// The line and the column of each invocation.
        package var calls: [(line: Int, column: Int)] = []
        package var returns: [(line: Int, column: Int)?] = []
        /// Whether strings have quotes, because the history has both `1` and `"1"`, or the like.
        package var quotesStrings: Bool = false
    }

    /// Translates the operations that may have taken effect.
    ///
    /// Their times are positions in the history, from 1.
    package func registerOperations(_ model: Linearizability.Model) throws(FormatError) -> RegisterOperations {
        for record in records where record.process == .null {
            throw error(at: record.invocation, "this line has no process")
        }
        let calls = try registerCalls(model, isKeyed: model != .register || namesKeys)
        var (seen, processes) = ([Value](), Numbering())
        for call in calls {
            if call.kind == .write && call.first == .null || call.kind == .cas && call.second == .null {
                throw error(inValueOf: records[call.index].invocation, "a write needs a value")
            }
            seen +=
                model == .listAppend
                ? values.elements(call.first).map { Array($0) } ?? [call.first] : [call.first, call.second]
        }
        var result = RegisterOperations()
        let isText = model == .keyValue && calls.contains { $0.kind == .append }
        result.quotesStrings = !isText && isAmbiguous(seen)
        let quotesKeys = isAmbiguous(calls.map { $0.key })
        for call in calls {
            let record = records[call.index]
            var operation = operation(call, isList: model == .listAppend, quotesStrings: result.quotesStrings)
            if call.key != .null { operation.key = bytes(call.key, quotesStrings: quotesKeys) }
            let number = UInt64(processes.add(call.process))
            operation.client = UInt64(values.label(call.process)) ?? number
            result.operations.append(operation)
            result.calls.append((Int(record.invocation.line), Int(record.invocation.column)))
            result.returns.append(call.isPending ? nil : record.completion.map { (Int($0.line), Int($0.column)) })
        }
        return result
    }

    /// Whether one of the values is a string whose content is the EDN of another.
    private func isAmbiguous(_ seen: [Value]) -> Bool {
        var distinct = Numbering()
        for value in seen where value != .null { distinct.add(value) }
        var texts = ValueStore()
        for entry in distinct.entries.enumerated()
        where texts.add(.string, text: values.plainText(entry.element.first)[...]).index != entry.offset {
            return true
        }
        return false
    }

    private func bytes(_ value: Value, quotesStrings: Bool) -> Bytes {
        guard quotesStrings else { return Bytes(values.plainText(value)) }
        var text: [UInt8] = []
        values.write(value, to: &text)
        return Bytes(text)
    }

    private func operation(_ call: Call, isList: Bool, quotesStrings: Bool, spellsNil: Bool = false)
        -> Linearizability.Operation
    {
        func text(_ value: Value) -> Bytes { bytes(value, quotesStrings: quotesStrings) }
        func state(_ value: Value) -> Linearizability.Value? {
            if value == .null && !spellsNil { return nil }
            return isList ? .list(values.elements(value)?.map(text) ?? []) : .text(text(value))
        }
        let action: Linearizability.Action
        switch call.kind {
        case .read: action = call.isPending ? .unseenRead : .read(state(call.first))
        case .append: action = .append(isList ? .list([text(call.first)]) : .text(text(call.first)))
        case .cas, .mismatch:
            let outcome: Linearizability.SwapOutcome =
                call.kind == .mismatch ? .failed : call.isPending ? .unknown : .succeeded
            action = .swap(expected: state(call.first), new: .text(text(call.second)), outcome)
        case _: action = state(call.first).map { .write($0) } ?? .delete
        }
        return Linearizability.Operation(
            client: 0, key: Bytes(), action, called: Int64(call.invoked) + 1,
            returned: call.isPending ? nil : Int64(call.completed) + 1)
    }

    /// Decodes the operations, without those that certainly had no effect and saw nothing.
    private func registerCalls(_ model: Linearizability.Model, isKeyed: Bool) throws(FormatError) -> [Call] {
        var verbs: [Verb] =
            switch model {
            case .register: try verbs(among: [.read, .write, .cas], "read, write and cas")
            case .keyValue:
                try verbs(among: [.read, .write, .append, .cas, .delete], "get, put, append, cas and delete")
            case .listAppend: try verbs(among: [.read, .append, .transaction], "read, append and txn")
            }
        var unwrapped = self
        for index in indices where verbs[index] == .transaction {
            verbs[index] = try unwrapped.unwrapTransaction(index)
        }
        let (plain, keys) = try unwrapped.separatingKeys(isKeyed)
        let errorName = values.keyword("error")
        var calls: [Call] = []
        for (index, record) in plain.records.enumerated() {
            var call = Call(index, record, key: keys[index], .write, record.input)
            switch verbs[index] {
            case .read:
                (call.kind, call.first) = (.read, record.outcome == .ok ? record.output : .null)
                if model == .listAppend, call.first != .null, values.elements(call.first) == nil {
                    throw error(inResultOf: record, "a read of a list must return a list")
                }
            case .append:
                guard call.first != .null else { throw error(inValueOf: record.invocation, "an append needs a value") }
                call.kind = .append
            case .delete: (call.kind, call.first) = (.delete, .null)
            case .cas:
                guard let pair = values.pair(record.input) else {
                    throw error(inValueOf: record.invocation, "a cas takes two values: [expected new]")
                }
                (call.kind, call.first, call.second) = (.cas, pair.first, pair.second)
            case _: break
            }
            if record.outcome == .fail {
                guard call.kind == .cas, let kind = field(errorName, of: record).flatMap(swapFailure) else { continue }
                call.kind = kind
                if kind == .read { (call.first, call.second) = (.null, .null) }
            }
            calls.append(call)
        }
        return calls
    }

    /// What the error of a failed `cas` shows: another value, or a read of an absent one; `nil` if it shows nothing.
    func swapFailure(_ reason: Value) -> Call.Kind? {
        switch values.name(values.elements(reason)?.first ?? reason) {
        case "mismatch", "precondition-failed": .mismatch
        case "key-does-not-exist": .read
        case _: nil
        }
    }

    /// Replaces a transaction `[[f key value]]` by `[key value]`, and returns its verb.
    private mutating func unwrapTransaction(_ index: Int) throws(FormatError) -> Verb {
        var verb = Verb.other
        let record = records[index]
        for event in [record.invocation] + (record.outcome == .ok ? [record.completion ?? record.invocation] : []) {
            guard let steps = values.elements(event.value) else {
                throw error(inValueOf: event, "a transaction must be a list")
            }
            guard steps.count == 1, let parts = values.elements(steps[0]).map({ Array($0) }), parts.count == 3 else {
                throw error(
                    inValueOf: event,
                    "only transactions of one operation, such as [[:append 1 2]], are supported: check others with "
                        + "\"mesh history check\"")
            }
            verb = Verb(values.name(parts[0]))
            guard verb == .read || verb == .append else {
                throw error(inValueOf: event, "a step must be a read or an append")
            }
            let pair = values.add(.list, words: [parts[1], parts[2]])
            if event.position == record.invocation.position {
                records[index].invocation.value = pair
            } else {
                records[index].completion?.value = pair
            }
        }
        return verb
    }
}

// MARK: - Checking

extension History {
    /// The checker for registers or a key-value store, which leaves linearizability to `Linearizability`.
    func registerChecker(isStore: Bool, _ options: Options, _ budget: Budget) throws(FormatError) -> OrderChecker {
        var calls = try registerCalls(
            isStore ? .keyValue : .register, isKeyed: options.hasIndependentKeys ?? (isStore || namesKeys))
        var history = self
        var initial = history.values.add(options.initial ?? .null)
        let isText = calls.contains { $0.kind == .append }
        if isText {
            // Appends join texts, so every value counts as its text.
            func text(_ value: Value) -> Value {
                value == .null ? value : history.values.add(.string, text: history.values.plainText(value)[...])
            }
            for index in calls.indices {
                (calls[index].first, calls[index].second) = (text(calls[index].first), text(calls[index].second))
            }
            initial = text(initial)
            for call in calls where call.kind == .cas && call.second == .null {
                throw error(
                    inValueOf: records[call.index].invocation, "a cas in a history with appends needs a new value")
            }
            // Porcupine's stores answer "" for a key that was never written.
            let seen = calls.filter { !$0.isPending && $0.kind == .read || $0.kind == .cas }.map { $0.first }
            let empty = history.values.add("")
            if options.initial == nil, seen.contains(empty), !seen.contains(.null) { initial = empty }
        }
        // Such a store answers the same for a key that was deleted.
        if initial == history.values.add(""),
            !calls.contains(where: { $0.kind == .read && !$0.isPending && $0.first == .null })
        {
            for index in calls.indices where calls[index].kind == .delete { calls[index].first = initial }
        }
        var checker = OrderChecker(history, calls, budget: budget)
        var texts = history.values
        (checker.initial, checker.hasRegisters) = (initial, !isText)
        // Appends in every order would fill the memory with texts, so those that lead to no read share one state.
        let unseen = Value(true)
        let prefixes =
            isText && options.consistencyModels.contains("sequential") ? texts.prefixes(in: calls) : HashIndex()
        checker.describe = { isText && $0 == unseen ? "no operation saw the value" : "the value is " + texts.text($0) }
        checker.step = { state, call, _ in
            switch call.kind {
            case .read: return state == call.first ? state : nil
            case .mismatch: return state == call.first ? nil : state
            case .cas: return state == call.first ? call.second : nil
            case .append where state == unseen: return state
            case .append where state != .null:
                let text = Array(texts.spelling(state)) + texts.spelling(call.first)
                let hash = text.reduce(0) { HashIndex.mix($0, UInt64($1)) }
                return text.isEmpty || prefixes.find(hash) { _ in true } != nil
                    ? texts.add(.string, text: text[...]) : unseen
            case _: return call.first
            }
        }
        checker.refutation = { [history, initial] part, isRealTime in
            isRealTime ? nil : history.timelessConflict(part, initial: initial, isText: isText)
        }
        checker.shortcut = { checker, part, limit, steps, shouldContinue in
            checker.history.linearize(part, checker, isText: isText, limit: limit, &steps, shouldContinue)
        }
        return checker
    }

    private func translate(_ part: [Call], initial: Value, isText: Bool) -> (
        [Linearizability.Operation], Linearizability.Model, initial: Linearizability.Value?
    ) {
        (
            part.map { operation($0, isList: false, quotesStrings: !isText, spellsNil: !isText) },
            isText ? .keyValue : .register,
            isText && initial == .null ? nil : .text(bytes(initial, quotesStrings: !isText))
        )
    }

    /// Finds a conflict that remains if all calls are concurrent, and so rules out every order.
    private func timelessConflict(_ part: [Call], initial: Value, isText: Bool) -> OrderChecker.Conflict? {
        var (operations, model, start) = translate(part, initial: initial, isText: isText)
        for index in operations.indices { operations[index].called = 0 }
        return Linearizability.conflict(in: operations, model: model, initial: start).map { conflict in
            (conflict.summary, conflict.operations.map { part[$0] })
        }
    }

    private func linearize(
        _ part: [Call], _ checker: OrderChecker, isText: Bool, limit: UInt64, _ steps: inout UInt64,
        _ shouldContinue: () -> Bool
    ) -> OrderChecker.Decision {
        let (operations, model, initial) = translate(part, initial: checker.initial, isText: isText)
        let result = Linearizability.check(
            operations, model: model, initial: initial, budget: limit, shouldStop: { !shouldContinue() })
        steps += result.steps
        switch result.verdict {
        case .holds: return .found
        case .unknown: return .undecided
        case .broken(let example):
            if let conflict = example.conflict {
                return checker.refuted(by: (conflict.summary, conflict.operations.map { part[$0] }), isRealTime: true)
            }
            return .refuted(
                checker.anomaly(
                    order: example.prefix.map { part[$0].index },
                    state: "the value is " + (example.state?.description ?? "nil"),
                    next: [part[example.offender].index], key: part[0].key, isRealTime: true))
        }
    }
}

extension ValueStore {
    /// The hashes of all prefixes of the texts that these calls compare with the state.
    fileprivate func prefixes(in calls: [Call]) -> HashIndex {
        var hashes = HashIndex()
        for call in calls where call.first != .null && call.kind != .write && call.kind != .append {
            var hash: UInt64 = 0
            for byte in spelling(call.first) {
                hash = HashIndex.mix(hash, UInt64(byte))
                if hashes.find(hash, where: { _ in true }) == nil { hashes.add(hash) }
            }
        }
        return hashes
    }
}
