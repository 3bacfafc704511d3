import MeshCore

extension History {
    /// Checks that each read lies between the least and the greatest sum that the adds allow, like Jepsen's `counter`.
    func checkCounterBounds(initial: Int64) throws(FormatError) -> Report {
        let calls = try counterCalls(initial: initial)
        var events: [(position: Int, call: Int)] = []
        for (number, call) in calls.enumerated() {
            events.append((call.invoked, number))
            if !call.isPending { events.append((call.completed, number)) }
        }
        events.sort { $0.position < $1.position }
        // The sums of the increments and of the decrements.
        var (begun, done) = ((up: Int64(0), down: Int64(0)), (up: Int64(0), down: Int64(0)))
        var doneBefore = calls.map { _ in done }
        var (report, wrong, isTested) = (Report(property: ""), 0, false)
        for (position, number) in events {
            let call = calls[number]
            if call.kind == .add, let delta = call.first.integer {
                let (up, down) = (Swift.max(delta, 0), Swift.min(delta, 0))
                if position == call.invoked {
                    begun = (begun.up + up, begun.down + down)
                } else {
                    done = (done.up + up, done.down + down)
                }
            } else if position == call.invoked {
                doneBefore[number] = done
            } else {
                let range =
                    (initial + doneBefore[number].up + begun.down)...(initial + begun.up + doneBefore[number].down)
                isTested = isTested || doneBefore[number] != (0, 0) || call.first.integer != initial
                if let value = call.first.integer, range.contains(value) { continue }
                wrong += 1
                report.add(
                    "out-of-bounds",
                    "a read returned \(result(of: call)), but the adds allow \(Self.text([range]))",
                    [call.index], in: self)
            }
        }
        report.count("reads", calls.count { $0.kind == .read })
        report.count("out of bounds", wrong)
        if !isTested { report.unknownReason = "no read followed an add that changed the counter" }
        report.notChecked = ["that the reads agree with each other; the consistency model linearizable checks that"]
        return report
    }

    /// Checks that each final read is the sum of the acknowledged adds and any of the others, like Maelstrom's
    /// `pn-counter`.
    ///
    /// Without reads that are marked as final, the last read counts.
    func checkFinalSums(initial: Int64, _ budget: Budget) throws(FormatError) -> Report {
        let (calls, isFinal) = (try counterCalls(initial: initial), finalMarks)
        let (adds, reads) = (calls.filter { $0.kind == .add }, calls.filter { $0.kind == .read })
        let finals = reads.contains { isFinal[$0.index] } ? reads.filter { isFinal[$0.index] } : Array(reads.suffix(1))
        var (report, steps, isTested) = (Report(property: ""), UInt64(0), false)
        for read in finals {
            var (certain, sums) = (initial, [Int64(0)...0])
            for add in adds where add.invoked < read.completed {
                let delta = add.first.integer ?? 0
                if add.completed < read.invoked {
                    (certain, isTested) = (certain + delta, isTested || delta != 0)
                    continue
                }
                sums = Self.union(sums + sums.map { ($0.lowerBound + delta)...($0.upperBound + delta) })
                steps += UInt64(sums.count)
                guard steps <= budget.steps, budget.progress(.init(phase: "adding", done: steps, total: budget.steps))
                else {
                    report.unknownReason = "the adds with unknown outcomes have too many sums for the budget"
                    return report
                }
            }
            isTested = isTested || read.first.integer != initial
            sums = sums.map { ($0.lowerBound + certain)...($0.upperBound + certain) }
            if let value = read.first.integer, sums.contains(where: { $0.contains(value) }) { continue }
            report.add(
                "wrong-sum", "a final read returned \(result(of: read)), but the adds allow \(Self.text(sums))",
                [read.index], in: self)
        }
        report.count("final reads", finals.count)
        report.unknownReason = isTested ? failedLastRead : "no final read followed an add that changed the counter"
        if reads.count > finals.count { report.notChecked = ["reads before the final ones"] }
        if adds.contains(where: { !$0.isPending && $0.completed > finals.last?.invoked ?? -1 }) {
            report.notChecked.append("adds that completed after the final read began")
        }
        return report
    }

    /// What a read returned, which is `nil` if it found no counter.
    private func result(of read: Call) -> String { values.text(records[read.index].output) }

    private static func union(_ ranges: [ClosedRange<Int64>]) -> [ClosedRange<Int64>] {
        var merged: [ClosedRange<Int64>] = []
        for range in ranges.sorted(by: { $0.lowerBound < $1.lowerBound }) {
            if let last = merged.last, range.lowerBound <= last.upperBound + 1 {
                merged[merged.count - 1] = last.lowerBound...Swift.max(last.upperBound, range.upperBound)
            } else {
                merged.append(range)
            }
        }
        return merged
    }

    private static func text(_ ranges: [ClosedRange<Int64>]) -> String {
        let parts = ranges.prefix(8).map {
            $0.lowerBound == $0.upperBound ? "\($0.lowerBound)" : "\($0.lowerBound) to \($0.upperBound)"
        }
        return "only " + parts.joined(separator: ", ") + (ranges.count > parts.count ? ", ..." : "")
    }
}
