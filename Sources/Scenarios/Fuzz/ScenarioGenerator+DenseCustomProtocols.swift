package import MeshCore

/// Generates short scenarios with dense faults for custom protocols.
extension ScenarioGenerator {
    /// - Parameter electionTime: The time of the first election without faults; `nil` if there are no leaders.
    mutating func generateDenseScenario(
        of custom: Scenario.CustomProtocol, messageKinds: [Bytes], electionTime: Interval?
    ) {
        chooseNodeCount(custom.acceptedNodeCounts(among: [3, 3, 3, 4, 5, 5]))
        begin("\(custom.name)", running: "\(custom.name)")
        title = "\(custom.name), dense faults"
        let timeout = chooseTimeScale(electionTime)
        // A fault that an election triggers must not begin after the others have ended.
        maxTriggerDelay = timeout * 6
        faultEnd = timeout * chooser.number(15, electionTime == nil ? 25 : 60, "storm") + maxTriggerDelay
        recoveryTime = 3_000 + timeout * 12
        let latency = generateDenseEnvironment(timeout: timeout)
        let prefix = custom.name.storage + [UInt8(ascii: ".")]
        let kinds = messageKinds.filter { $0.storage.starts(with: prefix) && $0.isScenarioWord }
        var targets = FaultTargets(
            timeout: timeout, latency: latency, nodes: ["n1", "n\(nodes)"], messageKinds: kinds.map { "\($0)" })
        targets.actions = custom.faults.map { "fault \(quoted($0)) on random 1 for \(timeout * 2)ms" }
        generateDenseClients(of: custom, timeout: timeout, hasLeaders: electionTime != nil)
        generateMessageFaults(targets, share: 30)
        if electionTime != nil {
            (targets.nodes, targets.events) = (["leader", "leader", "n1"], ["leader elected"])
            generateLeaderChanges(targets, tenure: min(latency * 2, timeout)...timeout * 4)
        }
        if electionTime == nil || chooser.chance(60, "sequences") {
            generateFaultSequences(targets, count: electionTime == nil ? 2 : 1)
        }
        if chooser.chance(35, "crash loop") { generateCrashLoop(of: "random 1", targets) }
        timeline.append("at \(faultEnd)ms  heal everything")
    }

    /// Returns the protocol's timeout in milliseconds, or a random one if the first leader needed no timeout.
    func chooseTimeScale(_ electionTime: Interval?) -> Int64 {
        let measured = (electionTime ?? .zero).nanoseconds / 1_000_000
        guard measured >= 20 else { return chooser.magnitude(10, 400, "time scale") }
        return measured * chooser.one(of: [2, 3, 4], "time scale") / 4
    }

    /// Generates the network and the disks, and returns the longest latency during the faults.
    private mutating func generateDenseEnvironment(timeout: Int64) -> Int64 {
        let latency = chooser.magnitude(max(timeout / 16, 1), timeout, "latency")
        network.append("latency uniform 100us..\(min(latency, 25))ms")
        timeline.append("at 0s  latency uniform \(latency * 100)us..\(latency)ms for \(faultEnd)ms")
        if chooser.chance(30, "loss") {
            timeline.append("at 0s  loss \(chooser.number(1, 30, "loss share"))% for \(faultEnd)ms")
        }
        let fsync = chooser.magnitude(1, min(max(latency, 2), 20), "fsync")
        disk.append("fsync 50us..\(fsync)ms  segment 4KiB  torn-writes on")
        return latency
    }

    /// Generates a few requests per timeout, by many clients because one whose request is lost waits for seconds.
    mutating func generateDenseClients(of custom: Scenario.CustomProtocol, timeout: Int64, hasLeaders: Bool) {
        let rate = min(max(chooser.magnitude(1, 8, "rate") * 1_000 / timeout, 2), 300)
        let clients = "clients 32  rate \(rate)/s  keys \(chooser.one(of: [1, 2, 10], "keys"))"
        if custom.isStore {
            let asksLeader = hasLeaders && chooser.chance(60, "clients ask the leader")
            workloads.append("workload kv\n  \(clients)\(storeMix)\(asksLeader ? "\n  on leader" : "")\n")
            expect.append("always linearizable")
        }
        if !custom.operations.isEmpty { workloads.append("workload own\n  \(clients)\n") }
    }
}

extension Bytes {
    /// Whether a scenario can spell this name, which a custom protocol may choose freely.
    package var isScenarioWord: Bool {
        let letters = UInt8(ascii: "a")...UInt8(ascii: "z")
        let parts = storage.split(omittingEmptySubsequences: false) { ".-".utf8.contains($0) }
        return parts.allSatisfy { part in
            !part.isEmpty && part.allSatisfy { $0.isDigit || $0 == UInt8(ascii: "_") || letters.contains($0 | 0x20) }
        }
    }
}
