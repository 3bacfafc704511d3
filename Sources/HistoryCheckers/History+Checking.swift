extension History {
    /// Checks the history against a built-in model.
    ///
    /// The verdict is never `held` for a history in which nothing could have been wrong. An outage is only noted,
    /// unless the options require progress.
    ///
    /// - Throws: An error with the line of an operation that the model does not have, or with line 0 if the options
    ///   do not suit the model.
    /// - Complexity: O(n log n), except for the searches that `budget` limits.
    public func check(_ model: Model, options: Options = Options(), budget: Budget = Budget()) throws(FormatError)
        -> Report
    {
        if let message = model.validate(options) { throw FormatError(line: 0, column: 0, message: message) }
        var history = self
        // As in Knossos, a client may choose the argument of an update, and report it only with the completion.
        let updates: [Verb] = [.write, .cas, .append, .add, .remove, .enqueue, .transaction]
        for (index, verb) in verbs.enumerated() where records[index].input == .null && updates.contains(verb) {
            guard records[index].outcome == .ok, records[index].output != .null else { continue }
            history.records[index].invocation.value = records[index].output
        }
        var report = try history.report(model, options, budget)
        if report.verdict == .broken, let line = firstOutOfTime.map(line(of:)) {
            report.notes.append(
                "line \(line) has an earlier time than a completion above it; "
                    + "the order of the lines counts as real time"
            )
        }
        return report
    }

    private func report(_ model: Model, _ options: Options, _ budget: Budget) throws(FormatError) -> Report {
        var report: Report
        if model.hasTransactions {
            report = try checkTransactions(model, options, budget)
        } else {
            let isKeyed = options.hasIndependentKeys ?? (model.allowsKeys && namesKeys)
            if model == .mutex, hasFencingTokens {
                report = try checkEachKey(isKeyed) { part throws(FormatError) in try part.checkFencedLock() }
                report.property = "fenced mutex"
            } else if options.consistencyModels.isEmpty,
                let aggregate = try checkAggregate(model, isKeyed, options, budget)
            {
                report = aggregate
                report.property = model.name
            } else {
                report = try checkOrders(model, isKeyed, options, budget)
            }
            if isKeyed, options.hasIndependentKeys == nil, model != .keyValue {
                report.notes.append("the operations name keys, so each key counts as an object of its own")
            } else if !isKeyed, options.hasIndependentKeys == nil, model == .casRegister, report.verdict == .broken {
                let hasPairs = records.allSatisfy { $0.outcome != .ok || values.pair($0.output) != nil }
                if hasPairs { report.notes.append("if the values are [key value], check with independent keys") }
            }
        }
        return weighingEvidence(report, options)
    }

    /// Runs the checker of a model that needs no search for an order; returns `nil` for the other models.
    ///
    /// The checks of sets assume that they only grow.
    private func checkAggregate(_ model: Model, _ isKeyed: Bool, _ options: Options, _ budget: Budget)
        throws(FormatError) -> Report?
    {
        let initial = options.initial?.integer ?? 0
        let check: (History) throws(FormatError) -> Report
        switch model {
        case .counter: check = { part throws(FormatError) in try part.checkCounterBounds(initial: initial) }
        case .pnCounter: check = { part throws(FormatError) in try part.checkFinalSums(initial: initial, budget) }
        case .set where verbs.contains(.remove), .setFull where verbs.contains(.remove): return nil
        case .set: check = { part throws(FormatError) in try SetChecker(part).checkFinalReads() }
        case .setFull:
            check = { part throws(FormatError) in try SetChecker(part).checkAllReads(calmSince: options.calmSince) }
        case .totalQueue: check = { part throws(FormatError) in try part.checkTotalQueue() }
        case .bank: check = { part throws(FormatError) in try part.checkBank(options) }
        case .uniqueIDs: check = { part throws(FormatError) in try part.checkUniqueIDs() }
        case .longFork: return try checkLongFork(budget)
        case .echo: return try checkEcho()
        case .kafka: return try KafkaChecker(self).check()
        case .casRegister, .keyValue, .multiRegister, .mutex, .fifoQueue, .unorderedQueue, .listAppend, .rwRegister:
            return nil
        }
        return try checkEachKey(isKeyed, check)
    }

    private func checkOrders(_ model: Model, _ isKeyed: Bool, _ options: Options, _ budget: Budget) throws(FormatError)
        -> Report
    {
        var checker: OrderChecker =
            switch model {
            case .multiRegister: try multiRegisterChecker(initial: options.initial, budget)
            case .mutex: try mutexChecker(isKeyed: isKeyed, budget)
            case .counter, .pnCounter: try counterChecker(isKeyed: isKeyed, initial: options.initial, budget)
            case .set, .setFull: try setChecker(isKeyed: isKeyed, budget)
            case .fifoQueue, .unorderedQueue: try queueChecker(isOrdered: model == .fifoQueue, isKeyed: isKeyed, budget)
            case _: try registerChecker(isStore: model == .keyValue, options, budget)
            }
        let names = options.consistencyModels
        guard names.contains("sequential") else { return checker.checkLinearizability() }
        let sequential = try checker.checkSequentialConsistency()
        guard names.contains("linearizable") else { return sequential }
        var report = sequential.verdict == .broken ? sequential : checker.checkLinearizability()
        let weaker = report.verdict == .held ? Verdict.held : sequential.verdict
        report.property = "linearizable, sequential"
        report.notes.append("linearizable: \(report.verdict.name); sequential: \(weaker.name)")
        return report
    }

    /// Qualifies the report on an inferred `counter` that is broken, if it may be an eventually consistent one.
    ///
    /// Only the marks of final reads tell the two apart, and Jepsen's text formats omit those.
    package func reconsideringCounter(_ report: Report, _ options: Options) -> Report {
        guard report.verdict == .broken, options.consistencyModels.isEmpty,
            var weaker = try? check(.pnCounter, options: options), weaker.verdict == .held
        else { return report }
        let advice = "if the counter is only eventually consistent, check it with --model pn-counter"
        guard isFromText else {
            var report = report
            report.notes.append(advice)
            return report
        }
        weaker.property = report.property
        weaker.unknownReason =
            "some reads are out of bounds, but this format does not say which reads are final; \(advice), "
            + "and otherwise with --model counter"
        return weaker
    }
}

extension History.Model {
    var hasTransactions: Bool { self == .listAppend || self == .rwRegister }

    fileprivate var allowsKeys: Bool { !hasTransactions && ![.multiRegister, .longFork, .echo, .kafka].contains(self) }

    /// Returns what is wrong with a list of consistency models for this model; `nil` if nothing is.
    public func validate(consistencyModels names: [String]) -> String? {
        if hasTransactions { return History.transactionModelError(names) }
        if self == .totalQueue, !names.isEmpty {
            return "total-queue has no consistency models; fifo-queue and unordered-queue do"
        }
        if [.bank, .longFork, .uniqueIDs, .echo, .kafka].contains(self), !names.isEmpty {
            return "\(name) has no consistency models"
        }
        return names.first { $0 != "linearizable" && $0 != "sequential" }.map {
            "\(name) has no consistency model \"\($0)\"; it has linearizable and sequential"
        }
    }

    /// Returns what is wrong with the options for this model; `nil` if nothing is.
    package func validate(_ options: History.Options) -> String? {
        if options.hasIndependentKeys == true, !allowsKeys { return "\(name) has no independent keys" }
        if options.allowsNegativeBalances, self != .bank { return "\(name) has no balances" }
        if let initial = options.initial {
            let isSmall = initial.integer.map { $0.magnitude < 1 << 61 } ?? false
            switch (self, initial) {
            case (.casRegister, _), (.keyValue, _), (.multiRegister, _), (.rwRegister, _), (.bank, .map): break
            case (.counter, _), (.pnCounter, _), (.bank, _):
                guard isSmall else {
                    return "the initial value of \(name) must be an integer of at most 61 bits, not \(initial)"
                }
            case _: return "\(name) takes no initial value"
            }
        }
        return validate(consistencyModels: options.consistencyModels)
    }
}
