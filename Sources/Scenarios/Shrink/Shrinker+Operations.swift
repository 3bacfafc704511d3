import MeshCore

extension Shrinker {
    /// Removes single operations of an external program's clients, in blocks of decreasing size.
    ///
    /// Only for programs and adapters, whose runs are so short that the list of remaining operations stays readable.
    mutating func dropOperations() {
        pass = "operations"
        for index in best.workloads.indices where Tested.openKinds != nil || best.workloads[index].generated != nil {
            let total: Int64 = best.operationCount(of: best.workloads[index], until: best.end)
            guard var kept = best.workloads[index].operationNumbers(upTo: total) else { continue }
            var size = (kept.count + 1) / 2
            while size > 0, !isOver {
                let count = kept.count
                var end = count
                while end > 0, !isOver {
                    let start = max(end - size, 0)
                    let rest = Array(kept[..<start] + kept[end...])
                    if !rest.isEmpty, attempt(mayGrow: true, { $0.workloads[index].keep(rest) }) { kept = rest }
                    end = start
                }
                // A failure that survives no removal of a small block depends on timing; other passes do better.
                // Processes have too few runs to try small blocks.
                if kept.count == count, count / size >= (best.runsProcesses ? 4 : 16) { break }
                size = size == 1 ? 0 : (size + 1) / 2
            }
        }
    }
}

extension Scenario.Workload {
    /// Returns the numbers of the operations that take place; `nil` if they are too many to list.
    fileprivate func operationNumbers(upTo count: Int64) -> [UInt64]? {
        guard count > 0, count <= 10_000 else { return nil }
        return (1...UInt64(count)).filter { number in
            only.isEmpty || only.contains { $0.first <= number && number <= $0.last }
        }
    }

    mutating func dropOperations(during periods: [ClosedRange<Interval>], upTo count: Int64, nodeCount: Int64) {
        guard let numbers = operationNumbers(upTo: count) else { return }
        // Each client acts at any time of a round in which all take a turn.
        let round: Interval = Interval(nanoseconds: effectiveRate.interval.nanoseconds &* (clients?.value ?? nodeCount))
        let rest: [UInt64] = numbers.filter { number in
            let offset: Interval = Interval(nanoseconds: effectiveRate.interval.nanoseconds * Int64(number - 1))
            let time: Interval = (from?.value ?? .zero) + offset
            return !periods.contains { $0.lowerBound - round <= time && time <= $0.upperBound + round }
        }
        // An empty list stands for all operations.
        keep(rest.isEmpty ? [UInt64(Int32.max)] : rest)
    }

    /// Restricts the workload to the operations with these ascending numbers.
    fileprivate mutating func keep(_ numbers: [UInt64]) {
        only = []
        for number in numbers {
            if only.last?.last == number - 1 {
                only[only.count - 1].last = number
            } else {
                only.append(Scenario.SeedRange(number, number))
            }
        }
    }
}
