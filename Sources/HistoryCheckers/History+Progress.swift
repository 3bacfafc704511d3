// A system that answers nothing violates nothing, so every check of a history ends with these rules.

extension History {
    /// The fewest unsuccessful operations that show a lack of progress.
    ///
    /// Operations that succeed at a steady rate miss ten expected successes in a row with a chance below e^-10.
    private static var stallCount: Int { 10 }

    /// Withholds the verdict `held` from a system that did not answer the operations which would have tested it.
    ///
    /// A history that is written by hand may well have one failed write, so a kind of operation that never succeeded
    /// decides the verdict only if it is a read or was tried often.
    func requiringProgress(_ report: Report, _ options: Options = Options()) -> Report {
        var (report, reasons) = (report, [String]())
        let (verbs, isFinal) = (verbs, finalMarks)
        if !records.contains(where: { $0.outcome == .ok }) {
            report.unknownReason = isEmpty ? "the history has no operation" : "no operation succeeded"
            return report
        }
        let kinds = Numbering.group(records.map { $0.function })
        for members in kinds where !members.contains(where: { records[$0].outcome == .ok }) {
            let (verb, name) = (verbs[members[0]], values.label(records[members[0]].function))
            if verb == .harness || records[members[0]].function == .null { continue }
            let isFrequent = members.count >= Self.stallCount && verb != .cas
            if options.requiresSuccessOfEveryKind || verb == .read || verb == .dequeue || isFrequent {
                reasons.append("no \(name) succeeded (\(members.count) tried)")
            } else {
                report.notChecked.append("\(name), which never succeeded")
            }
        }
        let finals = indices.filter { isFinal[$0] }
        let node = values.keyword("node")
        // A client that retries after a timeout continues as another process, but at the same node.
        for members in Numbering.group(finals.map { field(node, of: records[$0]) ?? records[$0].process }) {
            let last = finals[members[members.count - 1]]
            if records[last].outcome != .ok { reasons.append("a final read did not succeed: " + describe(last)) }
        }
        let periods = faultPeriods
        report.unknownReason = reasons.first ?? report.unknownReason
        if report.unknownReason == nil, !options.mayEndInFault {
            let demands = demands(verbs)
            for members in [Array(indices)] + (kinds.count > 1 ? kinds : []) where report.unknownReason == nil {
                let name = members.count == count ? "operation" : values.label(records[members[0]].function)
                noteStall(of: members.filter { demands[$0] }, name, periods, in: &report)
            }
        }
        noteIdleFaults(periods, in: &report)
        return report
    }

    /// What the rules of progress say about the history, for a caller that checks the results itself.
    package var progressReport: Report { requiringProgress(Report(property: "progress")) }

    /// Whether each operation succeeded, or would have in a working system.
    private func demands(_ verbs: [Verb]) -> [Bool] {
        func successes(_ verb: Verb) -> Int { indices.count { verbs[$0] == verb && records[$0].outcome == .ok } }
        let endsLocked = successes(.acquire) > successes(.release)
        let endsEmpty = successes(.enqueue) <= indices.count { verbs[$0] == .dequeue && records[$0].outcome != .fail }
        let errorName = values.keyword("error")
        return zip(records, verbs).map { record, verb in
            switch (verb, record.outcome) {
            // A Kafka client assigns itself keys without the servers.
            case (.harness, _), (.assign, _), (.subscribe, _): false
            case (.cas, .fail): field(errorName, of: record).map { swapFailure($0) == nil } ?? false
            case (.acquire, .fail): !endsLocked
            case (.dequeue, .fail): !endsEmpty
            case _: true
            }
        }
    }

    /// Reports that operations succeeded at first, and then failed too often for chance until the end.
    private func noteStall(of members: [Int], _ name: String, _ periods: [FaultPeriod], in report: inout Report) {
        let successes = members.filter { records[$0].outcome == .ok }
        guard let last = successes.max(by: { records[$0].completed < records[$1].completed }) else { return }
        let later = members.filter { records[$0].invoked > records[last].completed }
        let earlier = members.count - later.count
        func isTooMany(_ misses: Int) -> Bool {
            let expected = Int64(misses) * Int64(successes.count) / Int64(earlier)
            return expected >= Self.stallCount || misses >= Swift.max(earlier, Self.stallCount)
        }
        guard isTooMany(later.count) else { return }
        var rest = periods[...]
        let withoutFault = later.count { index in
            while let period = rest.first, period.end <= records[index].invoked { rest.removeFirst() }
            let end = records[index].completion.map { Int($0.position) } ?? .max
            return rest.first.map { end < $0.start } ?? true
        }
        let text = "no \(name) succeeded after line \(line(of: records[last].completion ?? records[last].invocation))"
        if isTooMany(withoutFault) {
            report.unknownReason = "\(text), although \(later.count) more were invoked"
        } else if !report.notChecked.contains(where: { $0.utf8.starts(with: "recovery".utf8) }) {
            report.notChecked.append("recovery from the last fault: " + text)
        }
    }

    /// Reports the faults that no successful operation lies within.
    private func noteIdleFaults(_ periods: [FaultPeriod], in report: inout Report) {
        var rest = records[...]
        let idle = periods.filter { period in
            rest = rest.drop { $0.invoked < period.start }
            return !rest.prefix { $0.invoked < period.end }.contains { $0.outcome == .ok && $0.completed < period.end }
        }
        guard let first = idle.first else { return }
        let faults =
            periods.count == 1 ? "the fault of" : "\(idle.count) of \(periods.count) faults, such as that of"
        report.notChecked.append("behavior under faults: no operation succeeded during \(faults) line \(first.line)")
    }
}
