// Jepsen's workloads that test whether a read of several keys is a consistent snapshot.

extension History {
    /// Checks that every read of all accounts has the same total, and no negative balance.
    func checkBank(_ options: Options) throws(FormatError) -> Report {
        let verbs = try verbs(among: [.transfer, .read], "transfer and read")
        let reads = indices.filter { verbs[$0] == .read && records[$0].outcome == .ok }
        var (report, store) = (Report(property: ""), values)
        guard let first = reads.first(where: { values.balances(records[$0].output)?.isEmpty == false }) ?? reads.first
        else {
            return Report(property: "", unknownReason: "no read succeeded")
        }
        let initial = store.add(options.initial ?? .null)
        let reference = store.balances(initial.kind == .map ? initial : records[first].output) ?? []
        var accounts = Numbering()
        for balance in reference { accounts.add(store.keyIdentity(balance.account)) }
        // A store may leave out an account until it is used.
        let ends = ["from", "to"].map(values.keyword)
        for record in records {
            for end in ends {
                if let account = values.entry(end, in: record.input) { accounts.add(values.keyIdentity(account)) }
            }
        }
        let total = initial.integer ?? Self.total(reference)
        let source = options.initial == nil ? [first] : []
        var wrong = 0
        for read in reads {
            guard let balances = values.balances(records[read].output) else {
                throw error(inResultOf: records[read], "a read of a bank must return a map from accounts to balances")
            }
            guard balances.allSatisfy({ $0.amount == .null || $0.amount.kind == .integer }) else {
                throw error(inResultOf: records[read], "a balance must be an integer of at most 62 bits")
            }
            var magnitude: UInt64 = 0
            for balance in balances where magnitude < 1 << 63 { magnitude += balance.amount.integer?.magnitude ?? 0 }
            guard magnitude < 1 << 63 else { throw error(inResultOf: records[read], "the balances exceed 63 bits") }
            wrong += 1
            let evidence = (read == first ? [] : source) + [read]
            if let odd = balances.first(where: { accounts.find(store.keyIdentity($0.account)) == nil }) {
                report.add("unexpected-key", "there is no account \(values.text(odd.account))", evidence, in: self)
            } else if let odd = balances.first(where: { $0.amount.integer == nil }) {
                let summary = "account \(values.text(odd.account)) has the balance \(values.text(odd.amount))"
                report.add("nil-balance", summary, [read], in: self)
            } else if Self.total(balances) != total {
                report.add(
                    "wrong-total", "the balances add up to \(Self.total(balances)), not \(total)", evidence, in: self)
            } else if !options.allowsNegativeBalances, let odd = balances.first(where: { $0.amount.integer ?? 0 < 0 }) {
                let summary = "account \(values.text(odd.account)) has the balance \(values.text(odd.amount))"
                report.add("negative-value", summary, [read], in: self)
            } else {
                wrong -= 1
            }
        }
        report.count("reads", reads.count)
        report.count("wrong reads", wrong)
        if reference.isEmpty { report.unknownReason = "no read returned an account" }
        if let transfer = indices.first(where: { verbs[$0] == .transfer && records[$0].outcome == .ok }),
            !reads.contains(where: { records[$0].completed > records[transfer].invoked })
                || reads.count == 1 && options.initial == nil
        {
            report.unknownReason = "no read after a transfer could be compared with a total"
        } else if transfersHadNoEffect(verbs, reads) {
            report.unknownReason = "transfers succeeded, but no balance ever changed"
        }
        if options.initial == nil { report.notChecked.append("the total itself, which is taken from the first read") }
        report.notChecked.append("that the transfers explain the balances")
        return report
    }

    /// Whether all reads are equal, although the transfers between them should have changed a balance.
    private func transfersHadNoEffect(_ verbs: [Verb], _ reads: [Int]) -> Bool {
        guard let first = reads.first, let last = reads.last,
            reads.allSatisfy({ records[$0].output == records[first].output })
        else { return false }
        let names = ["from", "to", "amount"].map(values.keyword)
        var (accounts, changes) = (Numbering(), [Int64](repeating: 0, count: 2 * count))
        for (record, verb) in zip(records, verbs) where verb == .transfer && record.outcome == .ok {
            guard record.invoked > records[first].completed, record.completed < records[last].invoked else { continue }
            let fields = names.map { values.entry($0, in: record.input) ?? .null }
            changes[accounts.add(fields[0])] &-= fields[2].integer ?? 0
            changes[accounts.add(fields[1])] &+= fields[2].integer ?? 0
        }
        return changes.contains { $0 != 0 }
    }

    private static func total(_ balances: [(account: Value, amount: Value)]) -> Int64 {
        balances.reduce(0) { $0 &+ ($1.amount.integer ?? 0) }
    }

    /// Checks that no two reads disagree about the order of two writes, where each key is written at most once.
    func checkLongFork(_ budget: Budget) throws(FormatError) -> Report {
        var report = Report(property: "")
        var (written, observed, distinct) = (Numbering(), Numbering(), Numbering())
        var (versions, orders, witnesses) = (Numbering(), Numbering(), [Int]())
        var (reads, steps, isTested) = (0, UInt64(0), false)
        var (readKeys, readsOverlap) = (Numbering(), false)
        for (index, record) in records.enumerated() where record.outcome != .fail {
            let transaction = try microOperations(of: stepsEvent(of: record))
            for step in transaction where step.isWrite || record.outcome == .ok && step.value != .null {
                let isRepeated = step.isWrite && written.find(step.key) != nil
                if step.isWrite { written.add(step.key) }
                observed.add(step.key)
                versions.add(step.key, step.value)
                guard isRepeated || versions.count > observed.count else { continue }
                let reason = "key \(values.text(step.key)) has more than one write or value (\(lines(of: record)))"
                return Report(property: "", unknownReason: reason + "; rw-register checks such histories")
            }
            guard record.outcome == .ok, !transaction.contains(where: { $0.isWrite }) else { continue }
            reads += 1
            if transaction.count(where: { readKeys.find($0.key) != nil }) > 1 { readsOverlap = true }
            for step in transaction { readKeys.add(step.key) }
            guard distinct.find(record.output) == nil else { continue }
            distinct.add(record.output)
            let absent = transaction.filter { $0.value == .null }
            for seen in transaction where seen.value != .null {
                isTested = isTested || transaction.count > 1
                steps += UInt64(absent.count)
                guard steps <= budget.steps else { break }
                for missed in absent where missed.key != seen.key {
                    if orders.add(seen.key, missed.key) == witnesses.count { witnesses.append(index) }
                    guard let other = orders.find(missed.key, seen.key) else { continue }
                    let (one, two) = (values.text(missed.key), values.text(seen.key))
                    let summary = "one read saw the write of key \(one) without that of \(two), and another the reverse"
                    report.add("long-fork", summary, [witnesses[other], index], in: self)
                }
            }
        }
        report.count("reads", reads)
        if !readsOverlap { report.unknownReason = "no two reads have two keys in common" }
        if !isTested { report.unknownReason = "no read of several keys saw a write" }
        if steps > budget.steps { report.unknownReason = "the budget of \(budget.steps) steps ran out" }
        report.notChecked = ["anomalies other than two reads that disagree; rw-register checks them"]
        return report
    }
}

extension ValueStore {
    /// The same value for `1` and `"1"`, and for `:a` and `"a"`, since the keys of a JSON object are always strings.
    func keyIdentity(_ key: Value) -> Value {
        guard key.kind == .string, let text = name(key), let number = Int32(text), String(number) == text else {
            return key.asKeyword
        }
        return Value(small: Int64(number))
    }

    /// The entries of a map, or of a list whose indices are the accounts; `nil` counts as no accounts.
    fileprivate func balances(_ value: Value) -> [(account: Value, amount: Value)]? {
        if let entries = entries(value) {
            return (0..<entries.count / 2).map { (account: entries[2 * $0], amount: entries[2 * $0 + 1]) }
        }
        guard value != .null else { return [] }
        return elements(value)?.enumerated().map { (account: Value(small: Int64($0.offset)), amount: $0.element) }
    }
}
