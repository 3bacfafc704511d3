extension History {
    /// Whether the operations name keys: in a field `key`, or in values `[key value]` like Jepsen's independent keys.
    ///
    /// A pair can also be a plain value, so it takes an operation that would otherwise have no such argument.
    var namesKeys: Bool {
        let name = values.keyword("key")
        if !isEmpty, records.allSatisfy({ field(name, of: $0) != nil }) { return true }
        var hasEvidence = false
        for (record, verb) in zip(records, verbs) {
            guard let (key, argument) = values.pair(record.input) else { return false }
            if verb == .cas, values.pair(argument) == nil { return false }
            let returnsValue = verb == .read || verb == .dequeue || verb == .drain || verb == .generate
            if returnsValue, argument != .null || values.elements(record.output)?.count ?? 0 > 2, record.outcome == .ok,
                values.pair(record.output)?.first != key
            {
                return false
            }
            let takesNoArgument = returnsValue || verb == .acquire || verb == .release
            hasEvidence = hasEvidence || takesNoArgument || verb == .cas && key.kind != .list
        }
        return hasEvidence
    }

    /// The history without keys in its values, and the key of each operation; `null` if it has none.
    ///
    /// - Parameter isKeyed: Whether an operation without the field `key` has a value `[key value]`.
    func separatingKeys(_ isKeyed: Bool) throws(FormatError) -> (history: History, keys: [Value]) {
        let name = values.keyword("key")
        let hasPairs = isKeyed && records.contains { values.pair($0.input) != nil }
        var (history, keys) = (self, [Value](repeating: .null, count: count))
        for (index, record) in records.enumerated() {
            var answered = record.completion.flatMap { values.entry(name, in: $0.fields) }
            if let key = values.entry(name, in: record.invocation.fields) {
                keys[index] = key
            } else if hasPairs, record.input == .null, Verb(values.name(record.function)) == .read {
                // Only the result of this read names its key.
                guard record.outcome == .ok else { continue }
                guard let (key, result) = values.pair(record.output) else {
                    throw error(inResultOf: record, "this model needs a key: the result of a read must be [key value]")
                }
                keys[index] = key
                history.records[index].completion?.value = result
            } else if isKeyed {
                guard let (key, argument) = values.pair(record.input) else {
                    throw error(
                        inValueOf: record.invocation,
                        "this model needs a key: in a field of its own, or a value that is [key value]")
                }
                keys[index] = key
                history.records[index].invocation.value = argument
                if record.outcome == .ok, let (key, result) = values.pair(record.output) {
                    answered = key
                    history.records[index].completion?.value = result
                } else if record.outcome == .ok, Verb(values.name(record.function)) == .read {
                    throw error(inResultOf: record, "the result of a read with a key must be [key value]")
                }
            } else {
                continue
            }
            if record.outcome == .ok, let answered, answered != keys[index], let completion = record.completion {
                throw error(
                    at: completion, "the key differs from the one that was called, \(values.label(keys[index]))")
            }
        }
        return (history, keys)
    }

    /// Runs a checker on the operations of each key, and merges the reports.
    func checkEachKey(
        _ isKeyed: Bool, _ check: (History) throws(FormatError) -> Report
    ) throws(FormatError) -> Report {
        guard isKeyed, !isEmpty else { return try check(self) }
        let (whole, keys) = try separatingKeys(true)
        // Reads that gave no result may name no key.
        let groups = Numbering.group(keys).filter { $0.contains { keys[$0] != .null || records[$0].outcome == .ok } }
        var merged = Report(property: "")
        var undecided: [String] = []
        for members in groups {
            var part = whole
            part.records = members.map { whole.records[$0] }
            let report = try check(part)
            let prefix = "key \(values.text(keys[members[0]])): "
            for var anomaly in report.anomalies where merged.anomalies.count(where: { $0.name == anomaly.name }) < 3 {
                anomaly.summary = prefix + anomaly.summary
                anomaly.operations = anomaly.operations.map { members[$0] }
                merged.anomalies.append(anomaly)
            }
            if let reason = report.unknownReason { undecided.append(prefix + reason) }
            for limit in report.notChecked where !merged.notChecked.contains(limit) { merged.notChecked.append(limit) }
            for count in report.counts {
                guard let place = merged.counts.firstIndex(where: { $0.name == count.name }) else {
                    merged.counts.append(count)
                    continue
                }
                let old = merged.counts[place].value
                let isLatency = count.name.utf8.starts(with: "stable latency".utf8)
                merged.counts[place].value = isLatency ? Swift.max(old, count.value) : old + count.value
            }
        }
        merged.count("keys", groups.count)
        merged.unknownReason = undecided.first.map {
            $0 + " (\(undecided.count) of \(groups.count) keys are undecided)"
        }
        return merged
    }
}

extension Numbering {
    /// The indices of each distinct value, in the order of first appearance.
    static func group(_ values: [Value]) -> [[Int]] {
        var (numbers, groups) = (Numbering(), [[Int]]())
        for (index, value) in values.enumerated() {
            let number = numbers.add(value)
            if number == groups.count { groups.append([]) }
            groups[number].append(index)
        }
        return groups
    }
}
