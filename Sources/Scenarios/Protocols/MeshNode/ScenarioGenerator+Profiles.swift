import MeshCore

/// Chooses the built-in protocols of a generated scenario according to a fuzz profile.
extension ScenarioGenerator {
    mutating func generate(_ profile: FuzzProfile) {
        switch profile {
        case .raft: generateRaft(.fixedMembers)
        case .membership:
            switch chooser.number(below: 10, "membership") {
            case 0..<6: generateRaft(.changingMembers)
            case _: generateFailureDetection()
            }
        case .gossip: generateDissemination()
        case .storage: generateRaft(.faultyDisks)
        case .all:
            switch chooser.number(below: 100, "kind") {
            case 0..<62: generateRaft(.fixedMembers)
            case 62..<69: generateRaft(.changingMembers)
            case 69..<75: generateRaft(.faultyDisks)
            case 75..<85: generateFailureDetection()
            case 85..<99: generateDissemination()
            case _: generateAllProtocols()
            }
        }
    }

    /// Generates a scenario for gossip or for broadcast.
    mutating func generateDissemination() {
        if chooser.chance(50, "spreading") { generateBroadcast() } else { generateGossip() }
    }

    /// Generates a scenario in which every node runs Raft, SWIM and gossip.
    mutating func generateAllProtocols() {
        chooseNodeCount([3, 3, 3, 5])
        begin("Everything", running: "mesh")
        faultEnd = chooser.number(4, 10, "storm") * 1_000
        let timeouts = chooseTimeouts()
        chooseFaultStart(timeouts)
        generateSwim(200)
        generateGossipSettings()
        generateNetwork(roundTrip: min(timeouts.low / 4, 25), timeout: timeouts.low)
        generateDisk(slowest: timeouts.low / 20)
        // Clients continue after the faults end, so that they observe the recovery.
        workloads.append("workload kv\n  clients 3  rate 30/s\n  until \(faultEnd + timeouts.high * 3 + 1_000)ms\n")
        recoveryTime = max(recoveryTime, timeouts.high * 13 + 12_000)
        generateGossipClients()
        generateFaults(timeouts, hasDisk: chooser.chance(30, "disk faults"))
        expect += ["always raft-safety", "always membership-safety", "always gossip-safety", "always linearizable"]
        timeline.append("at \(faultEnd)ms  heal everything")
        expect += [
            "always raft-settles", "always swim-completeness", "always swim-accuracy", "always gossip-convergence",
        ]
        if !generatePermanentFaults(Self.outages) { expect.append("always gossip-no-lost-write") }
    }
}
