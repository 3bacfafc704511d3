import MeshCore

/// Turns tables of faults into a timeline, and has the table that applies to any protocol.
extension ScenarioGenerator {
    /// Adds the faults of a table that this seed has.
    package mutating func generate(faults table: [FaultRule]) {
        for rule in table where chooser.chance(rule.share, rule.label) { timeline.append(line(of: rule)) }
    }

    private func line(of rule: FaultRule) -> String {
        func lasting(_ length: String?) -> String { rule.action + (length.map { " for \($0)" } ?? "") }
        switch rule.schedule {
        case .throughout: return "at \(faultStart)ms  \(lasting("\(faultEnd - faultStart)ms"))"
        case .at(let time, let length): return "at \(time)ms  \(lasting(length))"
        case .absence(let percent):
            let start: Int64 = chooser.number(faultStart, faultEnd / 2, "absent from")
            return "at \(start)ms  \(lasting("\((faultEnd - start) * percent / 100)ms"))"
        case .every(let period, let length): return "every \(period) \(window)  \(lasting(length))"
        case .recurring(let label): return "every \(faultInterval(label)) \(window)  \(lasting(faultDuration(label)))"
        case .repeated(let label): return "every \(faultInterval(label)) \(window)  \(rule.action)"
        case .chaos(let label):
            return "chaos \(rule.action) every \(faultInterval(label)) lasting \(faultDuration(label)) \(window)"
        case .whenever(let event, let delay, let length):
            return "whenever \(event) after \(delay) \(window)  \(lasting(length))"
        }
    }

    /// The nemeses that a `chaos` line can name.
    static var nemeses: [String] {
        [
            "partitions", "crashes losing unsynced", "crashes cleanly", "pauses", "slowdowns", "clogs", "cuts", "flaps",
            "stalls",
        ]
    }

    /// Enables about `share` percent of the fault kinds and omits the others (swarm testing).
    package mutating func generateSwarm(share: UInt64, hasDisk: Bool) {
        let kinds = Self.nemeses.filter { chooser.chance(share, "swarm \($0)") && (hasDisk || $0 != "stalls") }
        intervalScale = max(Int64(kinds.count) / 2, 1)
        defer { intervalScale = 1 }
        generate(faults: kinds.map { FaultRule(.chaos($0), $0) })
        // The skew is not round because clients act at round times. Two incarnations of a node whose clocks showed the
        // same nanosecond would reuse message ids; real nodes never do, because each incarnation has its own seed.
        let others = [
            "partition halves", "partition ring", "partition bridge random 1", "isolate minority",
            "loss 50% on random 1 -> any", "clock random 1 drift +300ppm", "clock random 1 skew +203417us",
            "bandwidth 16KiB/s on any -> random 1",
        ]
        generate(faults: others.map { FaultRule("swarm \($0) for", share / 2, .recurring("\($0) for"), $0) })
    }
}
