import MeshCore

/// Checks a set that only grows, like Jepsen's `set` and `set-full`.
struct SetChecker {
    struct Element {
        /// The first add that did not fail; -1 if all failed.
        var attempt: Int = -1
        var failure: Int = -1
        /// The successful add that completed first.
        var acknowledgement: Int = -1
        /// The add or read that first proved, by its completion, that the element exists.
        var proof: Int = -1
        /// Of the reads with and without the element, those that were invoked last.
        var lastPresent: Int = -1
        var lastAbsent: Int = -1
    }

    let history: History
    let nodeField: Value
    private(set) var numbers: Numbering = Numbering()
    private(set) var elements: [Element] = []
    /// The successful reads, in the order of their invocations.
    private(set) var reads: [Int] = []
    private var finalReads: [Int] = []
    /// For each element, the last read in which `mark` found it.
    private var marks: [Int] = []
    private var duplicates: Int = 0
    var report: History.Report = History.Report(property: "")

    init(_ history: History) throws(History.FormatError) {
        (self.history, nodeField) = (history, history.values.keyword("node"))
        let (verbs, isFinal) = (try history.verbs(among: [.add, .read], "add and read"), history.finalMarks)
        for (index, record) in history.records.enumerated() {
            if verbs[index] == .read {
                if record.outcome == .ok { reads.append(index) }
                if record.outcome == .ok, isFinal[index] { finalReads.append(index) }
                continue
            }
            let number = numbers.add(record.input)
            if number == elements.count { elements.append(Element()) }
            if record.outcome == .fail { elements[number].failure = index }
            if record.outcome != .fail, elements[number].attempt < 0 { elements[number].attempt = index }
            if record.completed < completed(elements[number].acknowledgement), record.outcome == .ok {
                (elements[number].acknowledgement, elements[number].proof) = (index, index)
            }
        }
        marks = [Int](repeating: -1, count: elements.count)
        report.count("attempted", elements.count)
        report.count("acknowledged", elements.count { $0.acknowledgement >= 0 })
    }

    /// Checks the reads that are marked as final, or else the last one.
    consuming func checkFinalReads() throws(History.FormatError) -> History.Report {
        let chosen = finalReads.isEmpty ? Array(reads.suffix(1)) : finalReads
        var isLost = [Bool](repeating: false, count: elements.count)
        for read in chosen {
            try mark(read)
            requireAcknowledged(in: read, &isLost)
        }
        report.count("lost", isLost.count { $0 })
        let start = chosen.last.map { history.records[$0].invoked } ?? -1
        if chosen.isEmpty {
            report.unknownReason = "the set was never read"
        } else if !elements.contains(where: { $0.lastPresent >= 0 || completed($0.acknowledgement) < start }) {
            report.unknownReason = "no add took effect before the final read"
        } else {
            report.unknownReason = history.failedLastRead
        }
        if elements.contains(where: { $0.acknowledgement >= 0 && completed($0.acknowledgement) > start }) {
            report.notChecked.append("adds that completed after the final read began")
        }
        if reads.count > chosen.count { report.notChecked.append("reads before the final one; set-full checks them") }
        return finish()
    }

    /// Follows each element through all reads.
    ///
    /// - Parameter calm: When the last fault of a simulated run ended. In other histories the last read is taken to
    ///   follow a time of settling, as in Jepsen.
    consuming func checkAllReads(calmSince calm: Int64?) throws(History.FormatError) -> History.Report {
        var isLost = [Bool](repeating: false, count: elements.count)
        var alwaysPresent = Array(elements.indices)
        var finals = finalReads[...]
        for read in reads.reversed() {
            try mark(read)
            for number in alwaysPresent where marks[number] != read { elements[number].lastAbsent = read }
            alwaysPresent = alwaysPresent.filter { marks[$0] == read }
            if finals.last == read { requireAcknowledged(in: finals.removeLast(), &isLost) }
        }
        let calm: Int64? = finalReads.isEmpty ? calm : nil
        let undecided: String? = try checkReplicas(calmSince: calm ?? recordedCalm, &isLost)
        var (latencies, stale) = ([Int](), 0)
        for (number, element) in elements.enumerated() where !isLost[number] && element.attempt >= 0 {
            let wasMissed =
                element.lastAbsent >= 0 && completed(element.proof) < history.records[element.lastAbsent].invoked
            if element.lastPresent > element.lastAbsent {
                stale += wasMissed ? 1 : 0
                let known = history.records[element.proof].completion?.time ?? -1
                let missed = wasMissed && known >= 0 ? history.records[element.lastAbsent].invocation.time : known
                latencies.append(Int(clamping: missed > known ? (missed - known) / 1_000_000 : 0))
            } else if wasMissed, calm == nil {
                isLost[number] = true
                let summary = "\(text(number)) was in the set, and the last read does not have it"
                report.add("lost", summary, [element.proof, element.lastAbsent], in: history)
            }
        }
        report.count("stable", latencies.count)
        report.count("lost", isLost.count { $0 })
        report.count("stale", stale)
        report.count("never read", elements.count - latencies.count - isLost.count { $0 })
        latencies.sort()
        let hasTimes = history.records.allSatisfy { $0.invocation.time >= 0 }
        for (name, percent) in [("median", 50), ("p95", 95), ("p99", 99), ("maximum", 100)]
        where hasTimes && !latencies.isEmpty {
            report.count("stable latency \(name) (ms)", latencies[(latencies.count * percent + 99) / 100 - 1])
        }
        if latencies.isEmpty { report.unknownReason = "no element was added and then read" }
        if calm != nil, let undecided { report.unknownReason = undecided }
        let start = reads.last.map { history.records[$0].invoked } ?? -1
        let late = elements.count {
            $0.acknowledgement >= 0 && completed($0.proof) > start && $0.lastPresent != reads.last
        }
        if late > 0 { report.notChecked.append("adds that completed after the last read began (\(late) of them)") }
        report.notChecked.append("how soon a read sees an add; the consistency model linearizable checks that")
        return finish()
    }

    private func finish() -> History.Report {
        var report = report
        if duplicates > 0 {
            report.count("repeated within a read", duplicates)
            report.notChecked.append("that a read lists each element only once")
        }
        return report
    }

    /// Marks the elements of a read, and reports those that cannot be there.
    private mutating func mark(_ read: Int) throws(History.FormatError) {
        let (history, record) = (history, history.records[read])
        for value in try history.elements(returnedBy: record) {
            guard let number = numbers.find(value) else {
                report.add("unexpected", "nobody added \(history.values.text(value))", [read], in: history)
                continue
            }
            let element = elements[number]
            if marks[number] == read { duplicates += 1 }
            marks[number] = read
            if element.attempt < 0 {
                report.add(
                    "unexpected", "\(history.values.text(value)) was read although its add failed",
                    [element.failure, read], in: history)
            } else if history.records[element.attempt].invoked > record.completed {
                report.add(
                    "unexpected", "\(history.values.text(value)) was read before it was added",
                    [read, element.attempt], in: history)
            }
            elements[number].lastPresent = max(element.lastPresent, read)
            if record.completed < completed(element.proof) { elements[number].proof = read }
        }
    }

    /// Reports the elements that were acknowledged before the read that was marked last, and are not in it.
    private mutating func requireAcknowledged(in read: Int, _ isLost: inout [Bool]) {
        for (number, element) in elements.enumerated() where marks[number] != read && !isLost[number] {
            guard completed(element.acknowledgement) < history.records[read].invoked else { continue }
            isLost[number] = true
            let summary = "\(text(number)) was acknowledged, and a final read does not have it"
            report.add("lost", summary, [element.acknowledgement, read], in: history)
        }
    }

    func completed(_ index: Int) -> Int { index < 0 ? .max : history.records[index].completed }

    func text(_ number: Int) -> String { history.values.text(numbers.entries[number].first) }
}
