import MeshCore

/// Checks the last read at each replica, so that the verdict does not depend on which of them was read last.
extension SetChecker {
    /// How long an element may take to reach a replica while no fault is active; Maelstrom waits as long.
    static var settlingTime: Interval { .seconds(10) }

    /// Reports the elements that a replica lacks although they had time to reach it.
    ///
    /// - Parameters:
    ///   - calm: When the last fault ended, in nanoseconds; `Int64.max` if one is still active, and `nil` if unknown.
    ///   - isLost: The elements that have been reported.
    /// - Returns: Why it is too early to tell for some element, if so.
    mutating func checkReplicas(calmSince calm: Int64?, _ isLost: inout [Bool]) throws(History.FormatError) -> String? {
        guard let calm else { return nil }
        let (history, settling) = (history, Self.settlingTime.nanoseconds)
        let lastReads: [Int] = lastReads(calmSince: calm)
        var missing: [(read: Int, numbers: [Int])] = []
        var absences = [Int](repeating: 0, count: elements.count)
        for read in lastReads {
            var isPresent = [Bool](repeating: false, count: elements.count)
            for value in try history.elements(returnedBy: history.records[read]) {
                if let number = numbers.find(value) { isPresent[number] = true }
            }
            let absent: [Int] = elements.indices.filter {
                !isPresent[$0] && completed(elements[$0].proof) < history.records[read].invoked
            }
            for number in absent { absences[number] += 1 }
            missing.append((read, absent))
        }
        // An element is still on its way if others have taken half as long.
        var usualDelay: Int64 = ServiceLedger.faultDelay.nanoseconds
        for (number, element) in elements.enumerated() where absences[number] == 0 && element.lastAbsent >= 0 {
            guard element.proof >= 0, known(number) >= calm else { continue }
            usualDelay = max(usualDelay, 2 * (start(of: element.lastAbsent) - known(number)))
        }
        var undecided: String?
        for (read, absent) in missing {
            for number in absent where !isLost[number] {
                let element: Element = elements[number]
                let place: String = node(of: read).map { " at " + history.values.label($0.asKeyword) } ?? ""
                // Nothing can bring back what its own node has forgotten and no other has.
                let hadIt: Bool =
                    (element.lastPresent >= 0 && node(of: element.lastPresent) == node(of: read))
                    || (known(number) < calm && node(of: element.proof) == node(of: read))
                let isGone: Bool = hadIt && absences[number] == lastReads.count
                if isGone || start(of: read) - settling >= max(known(number), calm) {
                    isLost[number] = true
                    let summary = "\(text(number)) was in the set, and the last read\(place) does not have it"
                    report.add("lost", summary, [element.proof, read], in: history)
                } else if start(of: read) - known(number) > usualDelay, undecided == nil {
                    undecided =
                        "the last read\(place) lacks \(text(number)), which has not had \(Self.settlingTime) "
                        + "without a fault to arrive"
                }
            }
        }
        return undecided
    }

    /// When the nemesis of a recorded history ended, if it has times and nodes, and no final reads that decide.
    var recordedCalm: Int64? {
        guard reads.allSatisfy({ node(of: $0) != nil && start(of: $0) >= 0 }), !history.finalMarks.contains(true) else {
            return nil
        }
        let end: Int = max(history.faultPeriods.last?.end ?? 0, history.faultChanges.last?.position ?? 0)
        return history.records.first { $0.invoked >= end }?.invocation.time
    }

    /// The last read at each node, without the nodes that clients left during the faults.
    private func lastReads(calmSince calm: Int64) -> [Int] {
        let places: [Value] = reads.map { node(of: $0) ?? history.records[$0].process }
        let all: [Int] = Numbering.group(places).map { reads[$0[$0.count - 1]] }
        guard let last = reads.last else { return [] }
        let recent: Int64 = start(of: last) - Self.settlingTime.nanoseconds
        return all.filter { start(of: $0) >= (calm <= start(of: last) ? max(calm, recent) : recent) }
    }

    private func node(of index: Int) -> Value? { history.field(nodeField, of: history.records[index]) }

    private func start(of read: Int) -> Int64 { history.records[read].invocation.time }

    /// When an element was first known to exist.
    private func known(_ number: Int) -> Int64 { history.records[elements[number].proof].completion?.time ?? 0 }
}
