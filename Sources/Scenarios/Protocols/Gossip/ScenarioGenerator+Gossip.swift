import MeshCore

/// Generates scenarios for the gossip state.
extension ScenarioGenerator {
    mutating func generateGossip() {
        if chooser.chance(65, "dense faults") { return generateDenseGossip() }
        if chooser.chance(30, "steady gossip") { return generateSteadyGossip() }
        chooseNodeCount([2, 3, 3, 3, 5, 5, 8, 12])
        begin("Gossip", running: "gossip")
        faultEnd = chooser.number(5, 15, "storm") * 1_000
        generateGossipSettings()
        generateNetwork(roundTrip: 100, timeout: 400)
        generateDisk(slowest: 20)
        generateSwarm(share: strategy == .uniform ? 100 : 35, hasDisk: true)
        generateGossipClients()
        generateRareWrites()
        generateWrongClocks()
        expect.append("always gossip-safety")
        timeline.append("at \(faultEnd)ms  heal everything")
        expect.append("always gossip-convergence")
        // Writes that only permanently faulty nodes have are lost to the others.
        if !generatePermanentFaults(Self.outages) { expect.append("always gossip-no-lost-write") }
    }

    /// Generates faults that are followed by writes from many nodes and then by an idle period.
    private mutating func generateSteadyGossip() {
        chooseNodeCount([2, 3, 5, 5, 8, 8, 12])
        begin("Steady gossip", running: "gossip")
        faultEnd = chooser.number(3, 8, "storm") * 1_000
        let interval = chooser.one(of: [500, 1_000] as [Int64], "gossip interval")
        let fanout = chooser.number(1, 4, "fanout")
        // The length of the run depends on these settings, so none of them is left to be randomized.
        cluster.append("gossip interval \(interval)ms  fanout \(fanout)  push-interval 100ms")
        cluster.append("gossip message-limit 32KiB  far 25%")
        generateNetwork(roundTrip: 20, timeout: 400)
        generateDisk(slowest: 2)
        generateSwarm(share: strategy == .uniform ? 100 : 35, hasDisk: true)
        generateGossipClients()
        generateWrongClocks()
        timeline.append("at \(faultEnd)ms  heal everything")
        let settings = Gossip.Settings(
            fanout: Int(fanout), interval: .milliseconds(interval), pushInterval: .milliseconds(100))
        let bounds = GossipBounds(settings: settings, nodeCount: nodes, hop: .milliseconds(35))
        let settling = bounds.settlingTime(stateBytes: 8_000).nanoseconds / 1_000_000
        let start = faultEnd + settling
        let rate = chooser.one(of: [10, 40] as [Int64], "steady rate")
        workloads.append(
            "workload gossip\n  clients \(nodes * 2)  rate \(rate)/s  keys 40\n  mix set 80% delete 20%\n"
                + "  from \(start)ms until \(start + 2_000)ms\n")
        recoveryTime = 2 * settling + 8_000
        expect += ["safety", "convergence", "no-lost-write", "stability"].map { "always gossip-\($0)" }
    }

    /// In some scenarios, sets one clock or all clocks wrong by more than the drift limit, once or repeatedly.
    private mutating func generateWrongClocks() {
        guard chooser.chance(50, "wrong clock") else { return }
        let offsets = [
            "+7200203417us", "+7200203417us", "+18000203417us", "+90203417us", "+50203417us", "-7200203417us",
        ]
        let common = chooser.chance(50, "one time server") ? chooser.one(of: offsets, "wrong by") : nil
        let first = chooser.chance(75, "all clocks") ? 1 : nodes
        let repeats = chooser.chance(40, "wrong again")
        for node in first...nodes {
            let skew = "clock n\(node) skew \(common ?? chooser.one(of: offsets, "wrong by \(node)"))"
            if repeats {
                timeline.append("every ~\(length(1_500, 2_000, "wrong every \(node)")) \(window)  \(skew) for ~1s")
            } else {
                let start = chooser.number(0, faultEnd / 2, "wrong from \(node)")
                timeline.append("at \(start)ms  \(skew) for \(length(500, faultEnd - start, "wrong for \(node)"))")
            }
        }
    }

    /// Generates writes that workloads rarely produce: concurrent, or with an expiry.
    private mutating func generateRareWrites() {
        if chooser.chance(30, "same moment") {
            let moment = chooser.number(faultEnd / 2, faultEnd, "which moment")
            for (node, value) in [(1, "left"), (2, "right")] {
                timeline.append("at \(moment)ms  set \"both\" = \"\(value)\" on n\(node)")
            }
        }
        if chooser.chance(30, "endings") {
            let end = chooser.number(200, 5_000, "ends after")
            // An expiry counts as a write, and a value that arrives late expires late.
            recoveryTime += recoveryTime / 2 + end
            generate(faults: [
                FaultRule(.repeated("stays"), "set \"lease\" = \"free\" on random 1"),
                FaultRule(.repeated("ends"), "set \"lease\" = \"held\" expires \(end)ms on random 1"),
            ])
        }
    }

    mutating func generateGossipSettings() {
        let interval = chooser.one(of: [50, 200, 500] as [Int64], "gossip interval")
        var line = "gossip interval \(interval)ms  fanout \(chooser.number(1, 4, "fanout"))"
        if chooser.chance(30, "gossip limit") {
            line += "  message-limit \(chooser.one(of: [4, 16] as [Int64], "gossip limit size"))KiB"
        }
        cluster.append(line)
        recoveryTime = max(recoveryTime, interval * 30 + 2_000)
    }

    mutating func generateGossipClients() {
        let rate = chooser.one(of: [5, 20, 60] as [Int64], "gossip rate")
        var text = "workload gossip\n  clients \(chooser.number(1, 5, "gossip clients"))  rate \(rate)/s"
        text += "  keys \(chooser.one(of: [1, 5, 40] as [Int64], "gossip keys"))\n"
        text +=
            "  mix " + chooser.one(of: ["set 100%", "set 80% delete 20%", "set 50% delete 50%"], "gossip mix") + "\n"
        text += "  until \(faultEnd)ms\n"
        workloads.append(text)
    }
}
