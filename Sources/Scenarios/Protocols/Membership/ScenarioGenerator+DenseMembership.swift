import MeshCore

/// Generates short scenarios for the failure detectors, in which one node suffers all faults.
extension ScenarioGenerator {
    mutating func generateDenseFailureDetection() {
        let isSwim = chooser.chance(65, "swim")
        chooseNodeCount(isSwim ? [3, 5, 8, 12] : [2, 3])
        begin("", running: isSwim ? "swim" : "heartbeat")
        title = "\(isSwim ? "SWIM" : "Heartbeats") with one faulty node"
        hasFixedSettings = true
        let period: Int64 = 200
        cluster.append(
            isSwim
                ? "swim period \(period)ms  probe-timeout 60ms  rejoin \(chooser.one(of: [5, 30], "rejoin"))s"
                : "heartbeat interval \(period)ms  suspect \(period * 4)ms  dead \(period * 10)ms")
        network.append("latency uniform 1ms..10ms")
        faultStart = period * chooser.magnitude(10, 100, "dawn")
        faultEnd = faultStart + period * chooser.number(10, 25, "storm")
        disk.append("segment 4KiB")
        expect.append("always membership-safety")
        if isSwim, chooser.chance(70, "one fault") {
            generateLongFault()
        } else {
            let kinds = isSwim ? ["swim.ping", "swim.ack", "swim.gossip", "swim.sync"] : ["heartbeat.beat"]
            let targets = FaultTargets(timeout: period, latency: 10, nodes: ["n1"], messageKinds: kinds)
            generateMessageFaults(targets, share: isSwim ? 30 : 80)
            if chooser.chance(60, "crash loop") { generateCrashLoop(of: "n1", targets) }
            if chooser.chance(50, "sequences") { generateFaultSequences(targets, count: 1) }
            // Delayed messages arrive within twelve periods.
            recoveryTime = period * 36
        }
        timeline.append("at \(faultEnd)ms  heal everything")
        // The run ends as soon as the property is due, before slower means of repair can conceal a defect.
        expect.append(isSwim ? "always swim-contradiction" : "always swim-accuracy")
    }

    /// Cuts n1 off for the whole fault period, which must not make the others declare each other dead.
    private mutating func generateLongFault() {
        let fault = chooser.one(
            of: ["isolate n1", "isolate n1", "pause n1", "cut any -> n1", "cut n1 -> any"], "fault")
        timeline.append("at \(faultStart)ms  \(fault)")
        faultEnd += chooser.magnitude(500, 16_000, "absence")
        if !fault.hasPrefix("cut") {
            expect += ["never n2..n\(nodes) dead among n2..n\(nodes)", "deaths <= \(2 * nodes - 2)"]
        }
    }
}
