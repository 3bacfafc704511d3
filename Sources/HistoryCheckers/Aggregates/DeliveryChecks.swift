// Checks that compare what went into a system with what came out.

extension History {
    /// Checks that every acknowledged element left the queue, and nothing else did, like Jepsen's `total-queue`.
    func checkTotalQueue() throws(FormatError) -> Report {
        let verbs = try verbs(among: [.enqueue, .dequeue, .drain], "enqueue, dequeue and drain")
        var (numbers, report) = (Numbering(), Report(property: ""))
        var elements: [(first: Int, attempts: Int, acknowledged: [Int], dequeues: Int)] = []
        for (index, record) in records.enumerated() where verbs[index] == .enqueue && record.outcome != .fail {
            let number = numbers.add(record.input)
            if number == elements.count { elements.append((index, 0, [], 0)) }
            elements[number].attempts += 1
            if record.outcome == .ok { elements[number].acknowledged.append(index) }
        }
        // How many elements the operations with unknown outcomes may have taken.
        var (uncertain, unexpected) = (0, 0)
        for (index, record) in records.enumerated() where verbs[index] != .enqueue {
            if record.outcome == .info {
                uncertain = Swift.min(count, uncertain + (verbs[index] == .drain ? count : 1))
            }
            guard record.outcome == .ok, record.output != .null else { continue }
            for value in verbs[index] == .drain ? Array(try self.elements(returnedBy: record)) : [record.output] {
                if let number = numbers.find(value) {
                    elements[number].dequeues += 1
                    let enqueue = elements[number].first
                    guard records[enqueue].invoked > record.completed else { continue }
                    unexpected += 1
                    report.add(
                        "unexpected", "\(values.text(value)) was dequeued before it was enqueued", [index, enqueue],
                        in: self)
                    continue
                }
                unexpected += 1
                report.add("unexpected", "\(values.text(value)) was dequeued, but never enqueued", [index], in: self)
            }
        }
        let isRefused = verbs.lastIndex(of: .drain).map { records[$0].outcome == .fail } ?? false
        let lost = elements.flatMap { $0.acknowledged.dropFirst($0.dequeues) }
        let hint = verbs.contains(.drain) ? "" : "; this model expects the history to end with an empty queue"
        for index in lost.prefix(3) where lost.count > uncertain && !isRefused {
            report.add(
                "lost", "\(values.text(records[index].input)) was enqueued, but never dequeued" + hint, [index],
                in: self)
        }
        report.count("acknowledged", elements.reduce(0) { $0 + $1.acknowledged.count })
        report.count("lost", lost.count)
        report.count("unexpected", unexpected)
        report.count("duplicated", elements.reduce(0) { $0 + Swift.max($1.dequeues - $1.attempts, 0) })
        if !lost.isEmpty {
            report.unknownReason =
                "elements are missing, but "
                + (isRefused ? "the last drain failed" : "operations with unknown outcomes may have taken them")
        } else if elements.allSatisfy({ $0.dequeues == 0 }) {
            report.unknownReason = "no element passed through the queue"
        }
        report.notChecked = ["the order of the elements, and that each leaves only once; fifo-queue checks both"]
        return report
    }

    /// Checks that no two operations returned the same identifier.
    func checkUniqueIDs() throws(FormatError) -> Report {
        _ = try verbs(among: [.generate], "generate")
        var (numbers, owners, report) = (Numbering(), [Int](), Report(property: ""))
        var generated = 0
        for (index, record) in records.enumerated() where record.outcome == .ok {
            generated += 1
            let number = numbers.add(record.output)
            if number == owners.count {
                owners.append(index)
            } else {
                report.add(
                    "duplicate", "\(values.text(record.output)) was generated twice", [owners[number], index], in: self)
            }
        }
        report.count("generated", generated)
        report.count("duplicates", generated - owners.count)
        if generated < 2 { report.unknownReason = "fewer than two identifiers were generated" }
        return report
    }

    /// Checks that each operation returned its argument, alone or in the field `echo` of Maelstrom's reply.
    func checkEcho() throws(FormatError) -> Report {
        _ = try verbs(among: [.echo], "echo")
        var report = Report(property: "")
        let name = values.keyword("echo")
        for (index, record) in records.enumerated() where record.outcome == .ok {
            if record.output == record.input || values.entry(name, in: record.output) == record.input { continue }
            report.add("wrong-echo", "the echo of \(values.text(record.input)) differs", [index], in: self)
        }
        return report
    }
}
