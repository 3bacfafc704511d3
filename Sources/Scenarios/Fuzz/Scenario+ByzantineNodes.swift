import MeshCore

extension Scenario {
    /// Generates a scenario in which fewer than a third of the nodes are Byzantine until the other faults end.
    ///
    /// - Parameter generate: Generates the scenario of a seed. Those with fewer than four nodes are skipped, because
    ///   no protocol can tolerate a Byzantine node among three.
    /// - Returns: `nil` if the generator yields no cluster of four nodes.
    package static func withByzantineNodes<Failure: Error>(
        seed: UInt64, _ generate: (UInt64) throws(Failure) -> Scenario
    ) throws(Failure) -> Scenario? {
        for attempt in 0..<UInt64(100) {
            var scenario = try generate(attempt == 0 ? seed : Random.further(seed, attempt) >> 1)
            guard scenario.cluster.nodeCount >= 4 else { continue }
            scenario.about = Bytes("Drawn from seed \(seed), with Byzantine nodes.")
            scenario.seeds = Seeds([SeedRange(seed, seed)])
            scenario.addByzantineNodes(SeededChooser(seed: seed))
            return scenario
        }
        return nil
    }

    private mutating func addByzantineNodes(_ chooser: SeededChooser) {
        let nodeCount = Int64(cluster.nodeCount)
        let stop = max(faultEnd.nanoseconds / 1_000_000, 2)
        let first = chooser.number(0, nodeCount - 1, "first Byzantine node")
        var hasTwins = false
        var byzantine: [Target] = []
        for offset in 0..<(nodeCount - 1) / 3 {
            let node = NodeID(UInt64((first + offset) % nodeCount + 1))
            byzantine.append(.node(node))
            let faults = ByzantineFault.forEveryProtocol
            let certain = chooser.one(of: faults, "Byzantine fault \(offset)")
            for fault in faults where fault == certain || chooser.chance(30, "\(fault.fault) \(offset)") {
                let isEarly = chooser.chance(40, "early \(fault.fault) \(offset)")
                let start = isEarly ? 0 : chooser.number(0, stop / 2, "start of \(fault.fault) \(offset)")
                let event = TimelineEvent(
                    .at(.fixed(.milliseconds(start))), .lie(fault, by: .node(node)),
                    lasting: JitteredInterval(.fixed(.milliseconds(stop - start))))
                timeline.append(.event(event))
                hasTwins = hasTwins || fault == .twins
            }
        }
        // The clients of a Byzantine node have no guarantees, but its own operations give twins something to propose.
        for index in workloads.indices where workloads[index].kind != .own || workloads[index].model != nil {
            workloads[index].target = .allBut(byzantine.count == 1 ? byzantine[0] : .list(byzantine))
        }
        // Twins diverge most when they are apart.
        let period = chooser.one(of: [100, 400, 1_500] as [Int64], "partitions for twins")
        guard hasTwins, stop > period * 3 else { return }
        let length = JitteredInterval(.fixed(.milliseconds(period)), isApproximate: true)
        var partitions = Chaos(.partitions, every: length, lasting: length)
        partitions.until = .fixed(.milliseconds(stop - period * 3 / 2))
        timeline.append(.chaos(partitions))
    }

    /// The time at which everything heals, or else half of the run.
    private var faultEnd: Interval {
        for case .event(let event) in timeline.reversed() {
            if case .healEverything = event.action, case .at(let time) = event.trigger { return time.value }
        }
        return Interval(nanoseconds: end.nanoseconds / 2)
    }
}
