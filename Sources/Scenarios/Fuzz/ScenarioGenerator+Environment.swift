import MeshCore

/// Generates the network and the disks of a scenario.
extension ScenarioGenerator {
    /// Generates the network.
    ///
    /// Conditions that are worse than the protocols tolerate end together with the other faults.
    ///
    /// - Parameter roundTrip: The longest round trip that the protocols tolerate, in milliseconds. Harsh networks take
    ///   up to four times as long, so that replies arrive late.
    /// - Parameter timeout: How long nodes wait for each other, in milliseconds; longer delays are rare.
    package mutating func generateNetwork(roundTrip: Int64, timeout: Int64) {
        let longest = max(roundTrip / 2, 1)
        network.append(
            chooser.chance(20, "constant latency")
                ? "latency constant \(max(longest / 2, 1))ms" : "latency uniform 100us..\(longest)ms")
        let conditions = generateConditions("network", timeout: timeout)
        if !conditions.isEmpty { timeline.append("at 0s  \(conditions) for \(faultEnd)ms") }
        if chooser.chance(isHarsh ? 80 : 25, "late network") { generateHighLatency(roundTrip) }
        if isHarsh && chooser.chance(20, "damage") {
            timeline.append("at 0s  corrupt \(chooser.number(1, 20, "damage share"))% for \(faultEnd)ms")
        }
        if isHarsh && chooser.chance(10, "bandwidth") {
            let width = chooser.one(of: [64, 256, 1_024] as [Int64], "bandwidth width")
            timeline.append("at 0s  bandwidth \(width)KiB/s on any -> any for \(faultEnd)ms")
        }
        generateSchedule(roundTrip: roundTrip)
    }

    /// Generates the latencies that apply during the fault period.
    private mutating func generateHighLatency(_ roundTrip: Int64) {
        let scales = [1, 2, roundTrip / 4, roundTrip / 2, roundTrip, roundTrip * 2]
        let slow = max(chooser.one(of: scales, "latency"), 1)
        let latencies = [
            "exponential min 1ms mean \(slow + 1)ms", "uniform 100us..\(slow)ms",
            "bimodal fast 1ms..3ms slow \(slow)ms..\(slow * 4)ms share 5%",
        ]
        timeline.append("at 0s  latency \(chooser.one(of: latencies, "latency kind")) for \(faultEnd)ms")
    }

    /// In some scenarios, delays links by random priorities (probabilistic concurrency testing).
    private mutating func generateSchedule(roundTrip: Int64) {
        guard chooser.chance(10, "schedule") else { return }
        let depth = chooser.number(2, 5, "schedule depth")
        let period = chooser.one(of: [50, 200, 1_000] as [Int64], "schedule period")
        network.append("schedule pct depth \(depth) delay \(max(roundTrip / 2, 2))ms period \(period)")
    }

    /// Generates loss, duplication and reordering, each of which is optional.
    private func generateConditions(_ label: String, timeout: Int64) -> String {
        var parts: [String] = []
        if chooser.chance(60, label + " loss") {
            let most = chooser.one(of: [2, 10, 40] as [Int64], label + " loss scale")
            parts.append("loss \(chooser.number(1, most, label + " loss share"))%")
        }
        if chooser.chance(50, label + " duplicate") {
            parts.append("duplicate \(chooser.number(1, 40, label + " duplicate share"))%")
        }
        if chooser.chance(50, label + " reorder") {
            let by = chooser.one(of: [20, 100, 300, 800] as [Int64], label + " reorder by")
            let most: Int64 = by * 2 > timeout ? 10 : 50
            parts.append("reorder \(chooser.number(1, most, label + " reorder share"))% by \(by)ms")
        }
        return parts.joined(separator: "  ")
    }

    /// Generates the disks.
    ///
    /// - Parameter slowest: The longest fsync that the protocols tolerate, in milliseconds.
    package mutating func generateDisk(slowest: Int64) {
        guard chooser.chance(80, "disk") else { return }
        disk.append("write 20us..\(chooser.one(of: [50, 200, 1_000] as [Int64], "write"))us")
        // With small segments a log soon has several, and recovery reads less.
        disk.append("segment \(chooser.one(of: [4, 16, 64] as [Int64], "segment"))KiB")
        disk.append("fsync 50us..\(max(slowest, 1))ms  torn-writes \(chooser.chance(60, "torn") ? "on" : "off")")
        if isHarsh && chooser.chance(50, "late disks") {
            let most = max(slowest * chooser.one(of: [2, 5], "fsync"), 2)
            timeline.append("at 0s  slow disk on all to 50us..\(most)ms for \(faultEnd)ms")
        }
    }

    /// Generates disk faults that leave a majority intact.
    ///
    /// - Returns: Whether any were generated.
    mutating func generateDiskFaults() -> Bool {
        guard chooser.chance(60, "damage of disks") else { return false }
        budget.append("faults survivable")
        let kinds = ["disk-faults", "disk-faults", "bit-rot", "torn-writes", "full-disks"]
        let kind = chooser.one(of: kinds, "damage kind")
        generate(faults: [FaultRule(.chaos("damage"), kind)])
        return true
    }
}
