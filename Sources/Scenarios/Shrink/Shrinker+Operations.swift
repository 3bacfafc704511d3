import MeshCore

extension Shrinker {
    /// Removes single operations of an external program's clients, in blocks of decreasing size.
    ///
    /// Only for programs, whose runs are so short that the list of remaining operations stays readable.
    mutating func dropOperations() {
        guard Tested.openKinds != nil else { return }
        pass = "operations"
        for index in best.workloads.indices {
            guard var kept = best.workloads[index].operationNumbers(until: report.end - Instant.zero) else { continue }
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
                if kept.count == count, count / size >= 16 { break }
                size = size == 1 ? 0 : (size + 1) / 2
            }
        }
    }
}

extension Scenario.Workload {
    /// Returns the numbers of the operations that take place up to a time; `nil` if they are too many to list.
    fileprivate func operationNumbers(until end: Interval) -> [UInt64]? {
        let last = until.map { min($0.value - .nanoseconds(1), end) } ?? end
        let length = (last - (from?.value ?? .zero)).nanoseconds
        let count = length / max(effectiveRate.interval.nanoseconds, 1) + 1
        guard length >= 0, count <= 10_000 else { return nil }
        return (1...UInt64(count)).filter { number in
            only.isEmpty || only.contains { $0.first <= number && number <= $0.last }
        }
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
