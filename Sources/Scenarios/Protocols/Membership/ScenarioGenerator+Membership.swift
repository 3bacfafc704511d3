import MeshCore
import Simulator

/// Generates scenarios for the failure detectors.
extension ScenarioGenerator {
    /// Generates a scenario for failure detection by SWIM or by heartbeats.
    mutating func generateFailureDetection() {
        if chooser.chance(65, "dense faults") { return generateDenseFailureDetection() }
        let hasLongAbsences = chooser.chance(30, "long absences")
        chooseNodeCount(hasLongAbsences ? [3, 4, 5, 5, 6] : [2, 3, 3, 3, 4, 5, 5, 8, 12])
        let isSwim = chooser.chance(75, "swim")
        begin(isSwim ? "SWIM" : "Heartbeats", running: isSwim ? "swim" : "heartbeat")
        faultEnd = chooser.number(5, 20, "storm") * 1_000
        let period = chooser.one(of: [100, 200, 500] as [Int64], "period")
        if isSwim {
            generateSwim(period)
        } else {
            cluster.append("heartbeat interval \(period)ms  suspect \(period * 4)ms  dead \(period * 10)ms")
            recoveryTime = period * 24 + 2_000
        }
        if hasLongAbsences { generateLongAbsences(period, isSwim: isSwim) }
        generateNetwork(roundTrip: period / 8, timeout: period)
        generateSwarm(share: hasLongAbsences ? 15 : strategy == .uniform ? 100 : 35, hasDisk: false)
        expect += [
            "always membership-safety", "sometimes any suspected", "sometimes any dead", "sometimes any refuted",
        ]
        if isSwim && nodes <= RumorChecker.suspicionNodeLimit {
            expect += ["always swim-copies", "always swim-patience"]
        }
        if isSwim && chooser.chance(30, "metadata") {
            generate(faults: ["eu", "asia"].map { FaultRule(.repeated($0), "describe random 1 region \"\($0)\"") })
            expect.append("always swim-metadata")
        }
        timeline.append("at \(faultEnd)ms  heal everything")
        // Only nodes that remain unreachable must be detected.
        if !generatePermanentFaults(Self.outages) { expect.append("always swim-stability") }
        expect += ["always swim-completeness", "always swim-accuracy"]
        if isSwim { expect += ["always swim-contradiction", "always swim-silence"] }
    }

    /// Generates rounds in which some nodes hear nothing while a member goes away and its tombstone expires.
    private mutating func generateLongAbsences(_ period: Int64, isSwim: Bool) {
        let retention = period * chooser.number(2, 15, "retention")
        if isSwim { cluster.append("swim retention \(retention)ms") }
        // This is usually enough to detect the failure.
        let absence = period * (isSwim ? chooser.number(15, 45, "absence") : 15) + retention
        let round = absence + period * 40
        faultEnd = period * 10 + round * chooser.number(1, 3, "rounds")
        let absent = nodes > 4 && chooser.chance(40, "two absent") ? "n1, n2" : "n1"
        let victim = "n\(nodes)"
        let faults = [
            "pause \(absent)", "isolate \(absent)", "cut any -> \(absent)", "clog \(absent) <-> any",
            "clog \(victim) -> any",
        ]
        let fault = chooser.one(of: isSwim ? faults : Array(faults[3...]), "absence kind")
        let delay = chooser.number(1, period * 4, "departure")
        for start in stride(from: period * 10, to: faultEnd, by: Int(round)) {
            timeline.append("at \(start)ms  \(fault) for \(absence)ms")
            if chooser.chance(25, "leaves") { timeline.append("at \(start + delay)ms  leave \(victim)") }
            // A node that has left stays up for a while in half of the scenarios.
            let crash =
                delay + (chooser.chance(25, "leaves") && chooser.chance(50, "stays") ? absence + period * 10 : 1)
            timeline.append("at \(start + crash)ms  crash \(victim) cleanly for \(absence + period * 25 - crash)ms")
        }
    }

    mutating func generateSwim(_ period: Int64) {
        let probe = period / chooser.number(2, 5, "probe")
        cluster.append(
            "swim period \(period)ms  probe-timeout \(probe)ms  indirect \(chooser.number(1, 4, "indirect"))")
        if chooser.chance(50, "suspicion") {
            cluster.append("swim suspicion \(chooser.number(2, 6, "suspicion factor"))")
        }
        if chooser.chance(20, "lifeguard off") { cluster.append("swim lifeguard off") }
        if chooser.chance(20, "adaptive") { cluster.append("swim adaptive \(max(probe / 4, 1))ms") }
        let rejoin = chooser.one(of: [5, 10] as [Int64], "rejoin") * 1_000
        cluster.append("swim rejoin \(rejoin)ms")
        // Nodes contact a member that they consider dead at random, once per rejoin interval on average.
        recoveryTime = period * 60 + rejoin * 5 + 3_000
    }
}
