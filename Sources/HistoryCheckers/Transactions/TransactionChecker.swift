/// Decides which isolation levels a history of transactions meets.
///
/// It looks for anomalies in single reads, then for cycles among the dependencies that the reads prove, and last for a
/// version order that adds no cycle. Predicate reads are not part of the workloads, so phantoms are never checked.
struct TransactionChecker {
    private(set) var table: TransactionTable
    private let graph: DependencyGraph
    private let budget: History.Budget
    /// The levels for which a version order without a forbidden cycle is known to exist.
    private var provenLevels: [IsolationLevel] = []
    private var isStopped: Bool = false

    init(_ table: consuming TransactionTable, budget: History.Budget) {
        table.resolveReads()
        graph = DependencyGraph(&table)
        (self.table, self.budget) = (table, budget)
    }

    private func isRuledOut(_ level: IsolationLevel) -> Bool { table.findings.contains { level.implies($0.level) } }
    private func isRuledOut(_ model: TransactionModel) -> Bool { table.findings.contains { model.forbids($0) } }
    private func isProven(_ level: IsolationLevel) -> Bool { provenLevels.contains { $0.implies(level) } }

    private mutating func mayContinue(_ phase: String, _ done: UInt64, of total: UInt64) -> Bool {
        isStopped = isStopped || !budget.progress(History.Progress(phase: phase, done: done, total: total))
        return !isStopped
    }

    mutating func check(_ models: [TransactionModel]) -> History.Report {
        findCycles()
        // Any topological order completes the version order, unless the order of two versions adds other edges.
        provenLevels = IsolationLevel.all.filter { level in
            let needsNoSearch = !level.hasAntiDependencies || table.areLists && level.base == .serializable
            return needsNoSearch && !isStopped && !isRuledOut(level)
        }
        searchVersionOrders(for: models.filter { !isRuledOut($0) }.map { $0.upper })
        return report(on: models)
    }

    /// Finds a cycle for each level, among the transactions that no cycle of a weaker level involves.
    private mutating func findCycles() {
        let levels = IsolationLevel.all
        guard mayContinue("finding cycles", 0, of: UInt64(levels.count)) else { return }
        // Each order adds edges to the one before, so its cycles contain all of theirs.
        var candidates = [[Bool]](repeating: [], count: IsolationLevel.Order.allCases.count)
        var isCyclic = [Bool](repeating: true, count: graph.nodeCount)
        for order in IsolationLevel.Order.allCases.reversed() {
            let kinds = IsolationLevel(.serializable, order).edgeKinds | DependencyGraph.Kind.monotonic.bit
            let components = LevelGraph(graph, kinds: kinds, isSplit: false, includes: isCyclic).components()
            guard components.count > 0 else { break }
            isCyclic = components.labels.map { $0 >= 0 }
            candidates[order.rawValue] = isCyclic
        }
        // For each transaction, a bit for each level that has found it on a cycle.
        var explained = [UInt16](repeating: 0, count: table.count)
        for (index, level) in levels.enumerated() where !candidates[level.order.rawValue].isEmpty {
            guard mayContinue("finding cycles", UInt64(index), of: UInt64(levels.count)) else { return }
            // A cycle through the order of clients is worth reporting only if it rules out a further level.
            if level.order != .any && isRuledOut(level) { continue }
            var weaker: UInt16 = 0
            for other in levels.indices where level.implies(levels[other]) { weaker |= 1 << other }
            var includes = candidates[level.order.rawValue]
            for transaction in 0..<table.count where includes[transaction] {
                includes[transaction] =
                    explained[transaction] & weaker == 0
                    && (level.base != .readUncommitted || table.outcomes[transaction] == .ok)
            }
            if level.base == .serializable {
                for transaction in graph.lostUpdaters { includes[Int(transaction)] = false }
            }
            let view = LevelGraph(
                graph, kinds: level.edgeKinds, isSplit: level.base == .snapshotIsolation, includes: includes)
            let cyclic = view.components()
            guard cyclic.count > 0 else { continue }
            for vertex in 0..<table.count << view.shift where cyclic.labels[vertex] >= 0 {
                explained[vertex >> view.shift] |= 1 << index
            }
            var search = CycleSearch(graph, view, labels: cyclic.labels)
            let single = level.base == .snapshotIsolation ? search.shortestCycle(isSingle: true) : nil
            guard let cycle = single ?? search.shortestCycle(isSingle: false) else {
                fatalError("a strongly connected component has no cycle")
            }
            table.findings.append(finding(for: cycle, at: level))
        }
    }

    private func finding(for cycle: [CycleEdge], at level: IsolationLevel) -> TransactionFinding {
        guard !table.areLists,
            cycle.allSatisfy({ $0.kind == .ww && table[$0.toStep].key == table[cycle[0].toStep].key })
        else {
            return TransactionFinding(cycles: DependencyGraph.cases(ofMonotonicCycle: cycle, table), base: level.base)
        }
        let key = table.name(ofKey: table[cycle[0].toStep].key)
        return TransactionFinding(
            name: "cyclic-versions", level: level,
            summary: "each of \(cycle.count) transactions read and replaced another one's version of \(key)",
            cycles: [cycle])
    }

    /// Searches from the strongest level down, since more edges leave fewer choices and a success settles all below.
    private mutating func searchVersionOrders(for wanted: [IsolationLevel]) {
        var refuted: [IsolationLevel] = []
        for level in IsolationLevel.all.reversed() where !isStopped && !isProven(level) && !isRuledOut(level) {
            let isUseful = wanted.contains { level.implies($0) && !isProven($0) && !isRuledOut($0) }
            // The weakest level that fails names the anomaly best.
            guard isUseful || refuted.contains(where: { $0.implies(level) }) else { continue }
            let steps = wanted.contains(level) ? budget.steps : budget.steps / 4
            var search = VersionOrderSearch(table, graph, level: level)
            switch search.run(steps: steps, progress: { mayContinue("ordering versions", $0, of: steps) }) {
            case .found: provenLevels.append(level)
            case .outOfBudget: break
            case .impossible(let cycles):
                let isSkew = cycles.contains { CycleClass($0) == .antiDependency }
                let finding = TransactionFinding(cycles: cycles, base: isSkew ? .serializable : .snapshotIsolation)
                table.findings.removeAll { $0.cycles.count > 1 && $0.level.implies(finding.level) }
                table.findings.append(finding)
                if wanted.contains(where: { $0.implies(finding.level) }) { refuted.append(finding.level) }
            }
        }
    }

    // MARK: - The report

    private func report(on models: [TransactionModel]) -> History.Report {
        var report = History.Report(property: models.map { $0.name }.joined(separator: ", "))
        let outcomes: [(String, History.Outcome)] = [("committed", .ok), ("failed", .fail), ("indeterminate", .info)]
        for (name, outcome) in outcomes { report.count(name, table.outcomes.count { $0 == outcome }) }
        report.count("keys", table.keys.count)
        var (forbidden, allowed): ([TransactionFinding], [TransactionFinding]) = ([], [])
        for level in IsolationLevel.all {
            for finding in table.findings where finding.level == level {
                guard !(forbidden + allowed).contains(where: { $0.name == finding.name }) else { continue }
                if models.contains(where: { $0.forbids(finding) }) {
                    forbidden.append(finding)
                } else {
                    allowed.append(finding)
                }
            }
        }
        report.anomalies = forbidden.map { table.explain($0) }
        report.ruledOut = table.findings.isEmpty ? [] : TransactionModel.all.filter { isRuledOut($0) }.map { $0.name }
        let reasons = models.map { isRuledOut($0) ? nil : unknownReason(for: $0) }
        report.unknownReason = reasons.compactMap { $0 }.first
        if models.count > 1 {
            let verdicts = zip(models, reasons).map { model, reason in
                "\(model.name): \(isRuledOut(model) ? "broken" : reason == nil ? "held" : "unknown")"
            }
            report.notes.append(verdicts.joined(separator: ", "))
        }
        if !allowed.isEmpty {
            let names = allowed.map { "\($0.name) (rules out \($0.level.name))" }
            report.notes.append("also found, and allowed here: " + names.joined(separator: ", "))
        }
        report.notChecked = limits(of: models)
        return report
    }

    private func unknownReason(for model: TransactionModel) -> String? {
        if isStopped { return "the check was stopped" }
        if let ambiguity = table.ambiguity { return ambiguity }
        if !table.outcomes.contains(.ok) { return "no transaction committed" }
        if table.steps.allSatisfy({ $0.isWrite }) { return "no committed transaction read anything" }
        if !readsAWrittenKey { return "no committed transaction wrote to a key that was read" }
        if isProven(model.upper) { return nil }
        if isRuledOut(model.upper) {
            return "\(model.name) is decided only where \(model.upper.name) holds or a known anomaly rules it out; "
                + "here \(model.upper.name) is broken by an anomaly that \(model.name) may allow"
        }
        return "no cycle was found among the known dependencies, but the search for an order of the remaining writes "
            + "used up its budget of \(budget.steps) steps"
    }

    private var readsAWrittenKey: Bool {
        var isWritten = [Bool](repeating: false, count: table.keys.count)
        for step in table.steps where step.isWrite && table.isCommitted[Int(step.transaction)] {
            isWritten[Int(step.key)] = true
        }
        return table.steps.contains { !$0.isWrite && isWritten[Int($0.key)] }
    }

    /// What the history cannot show about these models.
    private func limits(of models: [TransactionModel]) -> [String] {
        var limits: [String] = []
        let committed = (0..<table.count).lazy.filter { table.isCommitted[$0] }
        if models.contains(where: { $0.upper.order == .realTime }),
            committed.contains(where: { !table.history.records[$0].hasInvocation })
        {
            limits.append("real-time order, for transactions that have no invocation in the history")
        }
        if models.contains(where: { $0.upper.order != .any }),
            committed.contains(where: { table.history.records[$0].process == .null })
        {
            limits.append("session order, for transactions that name no process")
        }
        let unread = graph.unorderedVersions.members.count { graph.readers.range(Int($0)).isEmpty }
        if table.areLists {
            if unread > 0 { limits.append("whether appends that no transaction read were applied (\(unread) of them)") }
            let unordered = table.isOrdered.count { !$0 }
            if unordered > 0 && table.ambiguity == nil {
                limits.append("write cycles (G0) through lists whose reads disagree (\(unordered) of them)")
            }
            return limits
        }
        if models.contains(where: { !$0.upper.hasAntiDependencies }) {
            limits.append(
                "write cycles (G0) among writes that did not read their register first: reads of registers do not "
                    + "show the order of writes, as reads of lists do")
        }
        if unread > 0 {
            limits.append(
                "whether writes that no transaction read were applied, and in which order (\(unread) of them)")
        }
        return limits
    }
}

extension History {
    /// Checks a history of `listAppend` or `rwRegister` transactions; the default model is strict serializability.
    func checkTransactions(_ model: Model, _ options: Options, _ budget: Budget) throws(FormatError) -> Report {
        let known = TransactionModel.all
        var models: [TransactionModel] = []
        for name in options.consistencyModels.isEmpty ? ["strict-serializable"] : options.consistencyModels {
            let usualName = TransactionModel.usualName(name)
            guard let model = known.first(where: { $0.name == usualName }) else {
                return Report(property: name, unknownReason: Self.transactionModelError([name]))
            }
            if !models.contains(where: { $0.name == usualName }) { models.append(model) }
        }
        var history = self
        let initial = history.values.add(options.initial ?? .null)
        let table = try TransactionTable(history, areLists: model == .listAppend, initialValue: initial)
        var checker = TransactionChecker(table, budget: budget)
        var report = checker.check(models)
        // A store that keeps nothing meets every level below snapshot isolation.
        if options.requiresSuccessOfEveryKind || options.requiresProgress,
            !checker.table.steps.contains(where: { $0.source >= 0 })
        {
            report.unknownReason = report.unknownReason ?? "no transaction read a write of another one"
        }
        return report
    }
}
