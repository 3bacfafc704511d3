import MeshCore

/// The reads and writes of a history's transactions in flat arrays, and the anomalies that need no graph.
///
/// A transaction is an index of `history.records`. A write is identified by its index in `steps`.
///
/// Source: Kingsbury and Alvaro, "Elle: Inferring Isolation Anomalies from Experimental Observations", VLDB 2020.
struct TransactionTable {
    /// A read or a write.
    struct Step {
        /// The value that was written or read.
        let value: Value
        let key: Int32
        let transaction: Int32
        /// The transaction's latest earlier write of the key; -1 if there is none.
        var previousWrite: Int32 = -1
        /// The transaction's last write of the key, which is the version that it installs; -1 if there is none.
        var finalWrite: Int32 = -1
        /// For a read, the version that it saw: a final write of another transaction, `initial` or `noVersion`.
        var source: Int32 = noVersion
        /// For a read of a list, the number of elements before the transaction's own; for an append, its index in the
        /// longest read, or `unread`.
        var position: Int32 = unread
        let isWrite: Bool
    }

    static var initial: Int32 { -1 }
    static var noVersion: Int32 { -2 }
    static var unread: Int32 { .max }

    let history: History
    let areLists: Bool
    /// The value of a register that nobody has written.
    let initialValue: Value
    /// The writes of all transactions, and the reads of those that succeeded.
    var steps: [Step] = []
    private var bounds: [Int32] = [0]
    /// The outcomes as the clients saw them.
    private(set) var outcomes: [History.Outcome] = []
    /// Whether a transaction succeeded, or has an unknown outcome and a write that was read.
    var isCommitted: [Bool] = []
    private(set) var keys: Numbering = Numbering()
    /// The keys that had one value written twice, so that a read does not identify its writer.
    private(set) var isAmbiguous: [Bool] = []
    /// A description of the first such value.
    private(set) var ambiguity: String?
    /// For each list, the appends in its longest read; -1 for an element that nobody wrote.
    var appendOrders: Groups = Groups()
    /// Whether all reads of a list are prefixes of the longest one, which has no duplicates.
    var isOrdered: [Bool] = []
    /// The reads of a value that its writer went on to replace, with the write of that value.
    var intermediateReads: [(write: Int32, read: Int32)] = []
    var findings: [TransactionFinding] = []
    /// The writes of each key, sorted by value; unlike one hash table, these stay in the cache while a key is in use.
    private var writes: Groups = Groups()
    private let names: (read: Value, write: Value)

    var count: Int { outcomes.count }

    init(_ history: History, areLists: Bool, initialValue: Value) throws(History.FormatError) {
        (self.history, self.areLists, self.initialValue) = (history, areLists, initialValue)
        names = (history.values.keyword("r"), history.values.keyword(areLists ? "append" : "w"))
        for index in history.records.indices { try add(history.records[index]) }
        var latestWrites = [Int32](repeating: -1, count: keys.count)
        for transaction in 0..<count { linkWrites(of: transaction, &latestWrites) }
        indexWrites()
    }

    func stepRange(of transaction: Int) -> Range<Int> { Int(bounds[transaction])..<Int(bounds[transaction + 1]) }

    subscript(step: Int32) -> Step { steps[Int(step)] }

    /// The step that wrote a value.
    func write(of value: Value, to key: Int32) -> Int32? {
        let range = writes.range(Int(key))
        var (low, high) = (range.lowerBound, range.upperBound)
        while low < high {
            let middle = (low + high) / 2
            if self[writes.members[middle]].value < value { low = middle + 1 } else { high = middle }
        }
        return low < range.upperBound && self[writes.members[low]].value == value ? writes.members[low] : nil
    }

    func text(_ value: Value, focus: Int? = nil) -> String {
        history.values.text(value, limit: 100, focus: focus ?? .max)
    }

    /// The words for a key, such as `key 7`.
    func name(ofKey key: Int32) -> String { "key " + text(keys.entries[Int(key)].first) }

    /// Records an anomaly, or only counts it if it is not the first of its kind.
    mutating func report(
        _ name: String, _ base: IsolationLevel.Base, _ transactions: [Int32], cycle: [CycleEdge] = [],
        _ summary: (Self) -> String
    ) {
        if let index = findings.firstIndex(where: { $0.level.base == base && $0.name == name }) {
            findings[index].count += 1
        } else {
            findings.append(
                TransactionFinding(
                    name: name, level: IsolationLevel(base), summary: summary(self), transactions: transactions,
                    cycles: cycle.isEmpty ? [] : [cycle]))
        }
    }

    // MARK: - Decoding

    private typealias Parts = (isWrite: Bool, key: Value, value: Value)

    private func parts(_ value: Value) -> Parts? {
        guard value.kind == .list else { return nil }
        let words = history.values.contents(value)
        guard words.count == 2 || words.count == 3 else { return nil }
        let name = words[0].asKeyword
        guard name == names.read || name == names.write && words.count == 3 else { return nil }
        return (name == names.write, words[1], words.count == 3 ? words[2] : .null)
    }

    private mutating func add(_ record: History.Record) throws(History.FormatError) {
        let event = record.input == .null ? record.completion ?? record.invocation : record.invocation
        let start = steps.count
        var outcome = record.outcome
        if event.value != .null {
            guard event.value.kind == .list else { throw formatError(event.value, at: event) }
            let request = history.values.contents(event.value)
            let answer = record.output.kind == .list ? history.values.contents(record.output) : nil
            var isFaithful = answer?.count == request.count
            for index in 0..<request.count {
                guard var step = parts(request[index]) else { throw formatError(request[index], at: event) }
                if outcome == .ok, isFaithful, let result = answer?[index] {
                    isFaithful = accept(result, for: &step)
                }
                if step.isWrite || outcome == .ok { append(step) }
            }
            if outcome == .ok && !isFaithful {
                outcome = .info
                steps[start...] = steps[start...].filter { $0.isWrite }[...]
                report("malformed-transaction", .readUncommitted, [Int32(count)]) {
                    "the result of T1 does not answer its request, \($0.text(event.value))"
                }
            }
        }
        outcomes.append(outcome)
        isCommitted.append(outcome == .ok)
        bounds.append(Int32(steps.count))
    }

    /// Takes the value of a read from its result; `false` if the result is that of another step.
    private func accept(_ result: Value, for step: inout Parts) -> Bool {
        guard let answer = parts(result), answer.isWrite == step.isWrite, answer.key == step.key else { return false }
        if step.isWrite { return answer.value == step.value }
        step.value = answer.value
        return !areLists || answer.value == .null || answer.value.kind == .list
    }

    private mutating func append(_ step: Parts) {
        let key = keys.add(step.key)
        if key == isAmbiguous.count { isAmbiguous.append(false) }
        steps.append(Step(value: step.value, key: Int32(key), transaction: Int32(count), isWrite: step.isWrite))
    }

    private func formatError(_ value: Value, at event: History.Event) -> History.FormatError {
        let form = "[:r key value] and [:\(areLists ? "append" : "w") key value]"
        return history.error(at: event, "expected a list of steps of the forms \(form), but found \(text(value))")
    }

    /// Connects each step of a transaction with its writes of the same key.
    private mutating func linkWrites(of transaction: Int, _ latest: inout [Int32]) {
        let range = stepRange(of: transaction)
        for index in range {
            let step = steps[index]
            if latest[Int(step.key)] >= range.lowerBound { steps[index].previousWrite = latest[Int(step.key)] }
            if step.isWrite { latest[Int(step.key)] = Int32(index) }
        }
        for index in range where latest[Int(steps[index].key)] >= range.lowerBound {
            steps[index].finalWrite = latest[Int(steps[index].key)]
        }
    }

    private mutating func indexWrites() {
        var writes = Groups(steps.count, into: keys.count) { steps[$0].isWrite ? Int(steps[$0].key) : -1 }
        for key in 0..<keys.count {
            writes.sort(key) { (self[$0].value, $0) < (self[$1].value, $1) }
            var previous: Int32?
            for write in writes[key] {
                if let previous, self[previous].value == self[write].value {
                    markAmbiguous(self[write], previous)
                } else if !areLists && self[write].value == initialValue {
                    markAmbiguous(self[write], nil)
                }
                previous = write
            }
        }
        self.writes = writes
    }

    private mutating func markAmbiguous(_ step: Step, _ earlier: Int32?) {
        isAmbiguous[Int(step.key)] = true
        guard ambiguity == nil else { return }
        func line(_ step: Step) -> String { history.line(of: history.records[Int(step.transaction)].invocation) }
        let other = earlier.map { "as does line \(line(self[$0]))" }
        ambiguity =
            "line \(line(step)) writes \(text(step.value)) to \(name(ofKey: step.key)), "
            + "\(other ?? "its initial value"); "
            + "the values written to a key must be unique, or a read does not identify its writer"
    }
}

/// Lists of numbers, stored one after another.
struct Groups {
    private(set) var members: [Int32] = []
    private var bounds: [Int32] = [0]

    init() {}

    /// Sorts the numbers `0..<count` into groups, in ascending order; a negative group leaves a number out.
    @inline(__always)
    init(_ count: Int, into groups: Int, by group: (Int) -> Int) {
        bounds = [Int32](repeating: 0, count: groups + 2)
        for number in 0..<count where group(number) >= 0 { bounds[group(number) + 2] += 1 }
        for index in 1..<bounds.count { bounds[index] += bounds[index - 1] }
        members = [Int32](repeating: 0, count: Int(bounds[groups + 1]))
        for number in 0..<count where group(number) >= 0 {
            let next = group(number) + 1
            members[Int(bounds[next])] = Int32(number)
            bounds[next] += 1
        }
    }

    /// The indices of a group in `members`.
    func range(_ group: Int) -> Range<Int> { Int(bounds[group])..<Int(bounds[group + 1]) }

    subscript(group: Int) -> ArraySlice<Int32> { members[range(group)] }

    mutating func append(_ group: [Int32]) {
        members += group
        bounds.append(Int32(members.count))
    }

    mutating func swapMembers(_ first: Int, _ second: Int) { members.swapAt(first, second) }

    mutating func sort(_ group: Int, by isEarlier: (Int32, Int32) -> Bool) { members[range(group)].sort(by: isEarlier) }
}
