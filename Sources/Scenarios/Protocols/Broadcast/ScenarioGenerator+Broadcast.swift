import MeshCore

/// Generates scenarios for broadcasts and direct messages.
extension ScenarioGenerator {
    /// Generates a scenario for flooding in a small cluster or for Plumtree over HyParView.
    mutating func generateBroadcast() {
        if chooser.chance(20, "repaired broadcasts") { return generateRepairedBroadcast() }
        if chooser.chance(65, "dense faults") { return generateDenseBroadcast() }
        if chooser.chance(35, "steady broadcasts") { return generateSteadyBroadcast() }
        let isTree = chooser.chance(60, "tree")
        chooseNodeCount(isTree ? [3, 5, 5, 8, 8, 12, 20] : [2, 3, 3, 5, 8, 12])
        begin(isTree ? "Plumtree" : "Broadcasts", running: isTree ? "plumtree" : "broadcast")
        // In three of four scenarios the overlay forms before the first fault.
        if isTree && chooser.chance(75, "dawn") { faultStart = 10_000 }
        faultEnd = faultStart + chooser.number(5, 15, "storm") * 1_000
        if isTree { generatePlumtree() } else { generateFlooding() }
        generateNetwork(roundTrip: 100, timeout: 400)
        generateSwarm(share: strategy == .uniform ? 100 : 35, hasDisk: false)
        var text =
            "workload broadcast\n  rate \(chooser.one(of: [1, 5, 20] as [Int64], "broadcast rate"))/s  values 64B\n"
        if !isTree { text += "  mix broadcast 70% send 30%\n" }
        // The last messages are sent after the faults, which may destroy every copy of the others.
        text += "  until \(faultEnd + 2_000)ms\n"
        workloads.append(text)
        expect.append("always broadcast-safety")
        timeline.append("at \(faultEnd)ms  heal everything")
        // Flooding does not repair lost messages.
        guard isTree else { return }
        expect.append("always broadcast-reaches-all")
        generatePermanentFaults(Self.outages)
    }

    /// Generates a scenario for the broadcasts of a real node, whose outages end while the payloads are still kept.
    private mutating func generateRepairedBroadcast() {
        chooseNodeCount([2, 3, 5, 8, 12, 20])
        let links: String = chooser.one(of: ["", "swim, ", "swim, ", "hyparview, "], "source of links")
        begin("Repaired broadcasts", running: links + "broadcast")
        cluster.append("broadcast repair on  ttl 10  fanout 0  rounds 1  degree 0  seen 300s  payload-limit 24KiB")
        faultStart = 5_000
        faultEnd = faultStart + chooser.number(3, 8, "storm") * 1_000
        generateNetwork(roundTrip: 100, timeout: 400)
        generateSwarm(share: strategy == .uniform ? 100 : 35, hasDisk: false)
        workloads.append(
            "workload broadcast\n  rate \(chooser.one(of: [1, 5, 20] as [Int64], "broadcast rate"))/s  values 64B\n"
                + "  mix broadcast 80% send 20%\n  from \(faultStart)ms until \(faultEnd + 2_000)ms\n")
        timeline.append("at \(faultEnd)ms  heal everything")
        expect += ["always broadcast-safety", "always broadcast-reaches-all"]
        recoveryTime = 45_000
    }

    private mutating func generateFlooding() {
        if chooser.chance(40, "hops") { cluster.append("broadcast ttl \(chooser.number(1, 6, "time to live"))") }
        if chooser.chance(40, "flood fanout") {
            cluster.append(
                "broadcast fanout \(chooser.number(1, 4, "links"))  rounds \(chooser.number(1, 6, "rounds"))")
        }
        if chooser.chance(40, "degree") {
            cluster.append("broadcast degree \(chooser.one(of: [2, 4] as [Int64], "links each"))")
        }
        recoveryTime = 7_000
    }

    private mutating func generatePlumtree() {
        // Messages sent during the faults must be retained long enough afterwards for anti-entropy to repair losses.
        cluster.append("plumtree keep 60s")
        if chooser.chance(40, "threshold") {
            cluster.append("plumtree threshold \(chooser.number(1, 7, "shorter by"))")
        }
        if chooser.chance(40, "graft") { cluster.append("plumtree graft \(length(100, 1_000, "graft after"))") }
        if chooser.chance(40, "active") { cluster.append("hyparview active \(chooser.number(2, 6, "neighbours"))") }
        recoveryTime = 70_000
    }
}

// MARK: - Sustained load

extension ScenarioGenerator {
    /// Generates sustained load from one, a few or all nodes, which continues after any faults have ended.
    ///
    /// The settings on which `broadcast-stability` depends are stated, so that they are not randomized.
    private mutating func generateSteadyBroadcast() {
        let isTree = chooser.chance(55, "steady tree")
        chooseNodeCount(isTree ? [4, 5, 8, 8, 12, 12, 20] : [3, 5, 8])
        begin(isTree ? "Plumtree under load" : "Broadcasts under load", running: isTree ? "plumtree" : "broadcast")
        let rounds = isTree ? 1 : chooser.number(1, 2, "rounds")
        if isTree {
            cluster.append("plumtree graft 500ms  keep 60s")
            cluster.append("hyparview beat 1s  silence 3  root-life 10")
            if chooser.chance(30, "threshold") {
                cluster.append("plumtree threshold \(chooser.number(1, 7, "shorter by"))")
            }
        } else {
            cluster.append("broadcast rounds \(rounds)  payload-limit 24KiB")
            cluster.append("broadcast repair \(chooser.chance(40, "steady repair") ? "on" : "off")")
        }
        let rate = chooser.one(of: nodes > 8 ? [10, 20, 30] : [10, 30, 60] as [Int64], "broadcast rate")
        let isNarrow = chooser.chance(25, "narrow links")
        generateSteadyLinks(bytesPerSecond: isNarrow && rate >= 30 ? rate * rounds * 1_200 : 0)
        faultStart = isTree ? 5_000 : 1_000
        faultEnd = faultStart
        if chooser.chance(40, "faults before the load") {
            faultEnd += chooser.number(4, 10, "storm") * 1_000
            let faults = ["crash random 1", "pause random 1", "isolate minority", "loss 30% on any -> any"]
            let schedule: FaultRule.Schedule = .every(length(1_000, 3_000, "repeat"), for: length(200, 900, "for"))
            generate(faults: [FaultRule(schedule, chooser.one(of: faults, "repeated fault"))])
            timeline.append("at \(faultEnd)ms  heal everything")
        }
        // The overlay may take several rounds of shuffling to fill its views, and each change restarts the measurement.
        recoveryTime = isTree ? 35_000 : 15_000
        let senders = chooser.one(of: [1, 2, 3, nodes, nodes, nodes], "senders")
        workloads.append(
            "workload broadcast\n  rate \(rate)/s  values \(isNarrow ? 700 : 64)B\n  on n1..n\(senders)\n"
                + "  from \(faultStart)ms until \(faultEnd + recoveryTime)ms\n")
        expect += ["always broadcast-safety", "always broadcast-stability"]
    }

    /// Generates links on which a message crosses the tree well within the graft timeout.
    ///
    /// - Parameter bytesPerSecond: The bandwidth, or 0 for no limit.
    private mutating func generateSteadyLinks(bytesPerSecond: Int64) {
        let longest = chooser.number(8, bytesPerSecond > 0 ? 12 : 25, "steady latency")
        let latencies = ["constant \(longest)ms", "uniform 1ms..\(longest)ms", "uniform 7ms..\(longest)ms"]
        network.append("latency \(chooser.one(of: latencies, "steady latency kind"))")
        guard bytesPerSecond == 0 else { return network.append("bandwidth \(bytesPerSecond / 1_024)KiB/s") }
        if chooser.chance(20, "steady duplicates") {
            network.append("duplicate \(chooser.number(1, 20, "steady duplicate share"))%")
        }
        if chooser.chance(20, "steady reordering") { network.append("reorder 10% by 10ms") }
    }
}
