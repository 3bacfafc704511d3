import MeshCore

// Every check of a history ends with its account of evidence.

extension History {
    /// Withholds the verdict `held` if nothing could have been wrong, or if progress is required and was lacking.
    ///
    /// Progress that is lacking but not required leaves a note.
    func weighingEvidence(_ report: Report, _ options: Options = Options()) -> Report {
        var report = report
        guard records.contains(where: { $0.outcome == .ok }) else {
            report.unknownReason = isEmpty ? "the history has no operation" : "no operation succeeded"
            return report
        }
        guard report.anomalies.isEmpty else { return report }
        var activity = Activity(self, hasIndependentKeys: options.hasIndependentKeys)
        var required = EvidenceAccount()
        func add(_ topic: EvidenceAccount.Topic, _ reason: String, isRequired: Bool) {
            if isRequired { required.open(topic, .init(reason, "")) } else { report.notChecked.append(reason) }
        }
        if lacksValues { add(.workload, "no operation has the field \"value\"", isRequired: true) }
        let isStrict: Bool = options.requiresProgress || options.requiresSuccessOfEveryKind
        for kind in activity.failedKinds {
            // It says more than the checker's own reason.
            let isRequired: Bool = isStrict || (report.unknownReason != nil && !kind.isOnlyDeclined)
            let text = isRequired ? "no \(kind.name) succeeded (\(kind.count) tried)" : nil
            add(.operation, text ?? "\(kind.name), which never succeeded", isRequired: isRequired)
        }
        let needsReads: Bool =
            isStrict || options.requiresFinalReads || !zip(records, finalMarks).contains { $1 && $0.outcome == .ok }
        for read in failedFinalReads.prefix(1) {
            add(.node, "a final read did not succeed: " + describe(read), isRequired: needsReads)
        }
        let service: EvidenceAccount = activity.ledger(hasTimes: false).coverage(names(activity))
        if let topic = service.openTopic, let gap = service.gap {
            add(
                topic, (options.requiresProgress ? "" : "progress: ") + gap.reason, isRequired: options.requiresProgress
            )
        } else if activity.calls.contains(where: { $0.fault != nil }) {
            for index in activity.calls.indices { activity.calls[index].fault = nil }
            if let gap = activity.ledger(hasTimes: false).coverage(names(activity)).gap {
                add(.fault, "recovery from the last fault: " + gap.reason, isRequired: false)
            }
        }
        if let text = idleFaults { add(.fault, "behavior under faults: " + text, isRequired: false) }
        report.unknownReason = required.gap?.reason ?? report.unknownReason
        report.evidence = service.counts
        report.evidence.count(.fault, closed: faultPeriods.count { $0.start < records[count - 1].invoked })
        return report
    }

    /// What the account of evidence says about the history, for a caller that checks the results itself.
    package var progressReport: Report {
        let reads: [Record] = zip(records, verbs).compactMap { $1 == .read ? $0 : nil }
        let isBlind: Bool = !reads.isEmpty && !reads.contains { $0.outcome == .ok }
        return weighingEvidence(Report(property: "progress", unknownReason: isBlind ? "no read succeeded" : nil))
    }

    /// Describes the keys that their nodes stopped serving while they served others; it needs no record of faults.
    package var unservedKeys: String? {
        var activity = Activity(self)
        for index in activity.calls.indices { activity.calls[index].client = activity.calls[index].node ?? 0 }
        return activity.ledger(hasTimes: false).coverage(names(activity), of: { $0.scope == .key }).gap?.reason
    }

    private func names(_ activity: Activity) -> ServiceLedger.Names {
        ServiceLedger.Names(
            name: activity.name(of:),
            instant: { position in
                let record: Record = records.last { $0.invoked <= position.nanoseconds } ?? records[0]
                return "line " + line(of: record.completion ?? record.invocation)
            })
    }

    /// Whether operations that carry values have none at all, as when a client misspells the field.
    private var lacksValues: Bool {
        records.allSatisfy { $0.input == .null && $0.output == .null }
            && verbs.contains { [.write, .append, .add, .enqueue, .echo, .transaction].contains($0) }
    }

    /// The last of the final reads of each key at each node, if it did not succeed.
    private var failedFinalReads: [Int] {
        let (node, key) = (values.keyword("node"), values.keyword("key"))
        var readers = Numbering()
        var lastReads: [Int] = []
        for (index, isFinal) in finalMarks.enumerated() where isFinal {
            let record: Record = records[index]
            // A client that retries after a timeout continues as another process, but at the same node.
            let reader = readers.add(field(node, of: record) ?? record.process, field(key, of: record) ?? .null)
            if reader == lastReads.count { lastReads.append(index) } else { lastReads[reader] = index }
        }
        return lastReads.filter { records[$0].outcome != .ok }
    }

    /// Describes the faults that no successful operation lies within.
    private var idleFaults: String? {
        var rest = records[...]
        let periods = faultPeriods
        let idle = periods.filter { period in
            rest = rest.drop { $0.invoked < period.start }
            return !rest.prefix { $0.invoked < period.end }.contains { $0.outcome == .ok && $0.completed < period.end }
        }
        guard let first = idle.first else { return nil }
        let faults =
            periods.count == 1 ? "the fault of" : "\(idle.count) of \(periods.count) faults, such as that of"
        return "no operation succeeded during \(faults) line \(first.line)"
    }
}
