import MeshCore
import MeshDHT
package import ScenarioLanguage
import Scenarios

extension SimulatedDHT {
    /// Generates a scenario with contended keys, with a long absence of many nodes, or with churn.
    package static func generateScenario(seed: UInt64) throws(Scenario.ParseFailure) -> Scenario {
        var generator = ScenarioGenerator(seed: seed)
        generator.generateDHT()
        return try Scenario.parse(Array(generator.text.utf8), knowing: vocabulary).sampled(seed: seed)
    }
}

extension ScenarioGenerator {
    fileprivate mutating func generateDHT() {
        if !hasRealSettings, chooser.chance(35, "dense faults") { return generateDenseDHT() }
        if !hasRealSettings, chooser.chance(25, "absence") { return generateAbsenceInDHT() }
        let isLarge = chooser.chance(20, "is large")
        chooseNodeCount(isLarge ? [9, 12, 12, 16, 24] : [2, 3, 3, 3, 4, 5, 7])
        begin("A DHT", running: "dht")
        title = "A DHT of \(nodes)"
        faultStart = 1_000
        faultEnd = faultStart + chooser.magnitude(2_000, 7_000, "storm")
        recoveryTime = DHTChecker.settlingTime.nanoseconds / 1_000_000 + 3_000
        let replicas = isLarge && !hasRealSettings ? chooser.one(of: [3, 4, 8] as [Int64], "replicas") : 8
        let isIterative = !hasRealSettings && chooser.chance(isLarge ? 50 : 15, "is iterative")
        let hasQuota = !hasRealSettings && !isLarge && chooser.chance(25, "has quota")
        if hasRealSettings {
            let real = DHT.Settings()
            cluster.append(
                "dht republish \(real.republishInterval)  refresh \(real.refreshInterval)"
                    + "  renewal \(real.renewalInterval)  timeout 5s")
        } else {
            cluster.append(
                "dht replicas \(replicas)  request-timeout \(chooser.one(of: [400, 1_000] as [Int64], "timeout"))ms"
                    + (isIterative
                        ? "  known \(chooser.number(1, 3, "known"))  paths \(chooser.number(1, 3, "paths"))" : "")
                    + (hasQuota ? "  quota \(chooser.magnitude(150, 2_000, "quota"))" : ""))
        }
        generateNetwork(roundTrip: 50, timeout: 200)
        generateDisk(slowest: 20)
        generateSwarm(share: chooser.one(of: [15, 30, 60], "swarm"), hasDisk: chooser.chance(50, "disk faults"))
        let isByzantine = generateDHTFaults()
        if !isIterative, chooser.chance(35, "members change") { generateMemberChanges() }
        let isWatched = generateDHTWorkload(hasFewReplicas: !isByzantine && !hasQuota)
        timeline.append("at \(faultEnd)ms  heal everything")
        if isLarge, chooser.chance(60, "churn") {
            timeline.append(
                "at \(faultEnd + 100)ms  crash random \(chooser.number(1, min(replicas - 1, 3), "departed"))")
        }
        expect += ["always dht-safety", "always dht-closest-set"]
        // A node without room keeps the older version, for as long as its origin deletes nothing.
        guard !hasQuota else { return }
        expect +=
            ["always dht-values-found", "always dht-replicated"] + (isWatched ? ["always dht-watches-current"] : [])
    }

    /// Generates a second of writes to one key in a small cluster, whose messages overtake each other.
    private mutating func generateDenseDHT() {
        chooseNodeCount([3, 3, 4, 5, 7])
        begin("A DHT", running: "dht")
        title = "A DHT of \(nodes), dense faults"
        (faultStart, faultEnd) = (500, 1_500)
        // With small closest sets, few nodes suffice for some to be outside them.
        cluster.append("dht replicas \(nodes > 4 ? chooser.one(of: [2, 3, 4], "replicas") : 8)  request-timeout 400ms")
        network.append("latency uniform 1ms..\(chooser.one(of: [10, 40], "latency"))ms")
        disk.append("fsync 100us..10ms  segment 4KiB  torn-writes on")
        if chooser.chance(60, "reordering") { network.append("duplicate 10%  reorder 30% by 100ms") }
        let targets = FaultTargets(timeout: 60, latency: 20, nodes: ["n1", "n2"], messageKinds: [])
        generateFaultSequences(targets, count: 1)
        let mixes = ["swap 50% get 45% put 5%", "swap 50% get 45% put 5%", "put 35% get 50% delete 15%"]
        workloads.append(
            "workload dht\n  clients 20  rate 100/s  keys 1  from 300ms  mix \(chooser.one(of: mixes, "mix"))\n")
        expect.append("always dht-safety")
    }

    /// Generates writes while so many nodes are away that others stand in for them, or leave as soon as they return.
    private mutating func generateAbsenceInDHT() {
        chooseNodeCount([3, 5, 7, 7, 11])
        begin("A DHT", running: "dht")
        title = "A DHT of \(nodes), of which many are away"
        let end = chooser.number(2_500, 4_500, "return")
        (faultStart, faultEnd) = (1_000, end + 1_500)
        let replicas = nodes == 7 ? chooser.one(of: [2, 3, 4], "replicas") : 8
        cluster.append("dht replicas \(replicas)  request-timeout 400ms")
        network.append("latency uniform 1ms..10ms")
        let staying = nodes / 2 + 1
        let absence = chooser.one(of: ["partition halves", "crash n\(staying + 1)..n\(nodes)"], "kind of absence")
        timeline.append("at \(faultStart)ms  \(absence) for \(end - faultStart)ms")
        if chooser.chance(60, "leaves") { timeline.append("at \(end)ms  fault \"leaves\" on n1..n\(staying) for 1s") }
        let mixes = [
            "put 30% get 50% delete 20%", "swap 45% get 45% put 10%", "put-brief 50% put 10% get 40%",
            "put-few 30% put-brief 20% get 50%",
        ]
        // Among many keys, some values expire before they are written again.
        let (keys, mix) = (chooser.one(of: ["6", "40"], "keys"), chooser.one(of: mixes, "mix"))
        workloads.append("workload dht\n  clients \(nodes * 4)  rate 30/s  keys \(keys)  mix \(mix)\n")
        expect.append("always dht-safety")
    }

    /// Returns whether nodes become Byzantine.
    private mutating func generateDHTFaults() -> Bool {
        let absence = chooser.one(of: ["isolate random 1", "crash random 1", "partition halves"], "absence")
        // Only nodes that were never Byzantine are checked, and some properties compare two of them.
        let lies = ["withholds", "forges"].filter { nodes > 2 && chooser.chance($0 == "withholds" ? 12 : 20, $0) }
        let liar = nodes == 3 ? "n3" : "random 1 of n3..n\(nodes)"
        let wipeTime = chooser.number(faultStart, faultEnd - 500, "wiped at")
        generate(faults: [FaultRule("long absence", 40, .absence(percent: 100), absence)])
        generate(faults: lies.map { FaultRule(.recurring($0), "fault \"\($0)\" on \(liar)") })
        generate(faults: [
            FaultRule(
                "slow cryptography", 20, .recurring("slow cryptography"), "fault \"slow cryptography\" on random 1"),
            FaultRule(
                "leaves", 35, .recurring("leaves"), "fault \"leaves\" on random \(chooser.number(1, 2, "leaving"))"),
            FaultRule("wipes", 10, .at(wipeTime, for: "200ms"), "crash random 1 wiped"),
        ])
        return !lies.isEmpty
    }

    /// Makes the last node join and leave, which each of the others notices at its own time.
    private mutating func generateMemberChanges() {
        let (count, period) = (
            chooser.number(1, nodes, "noticing"), chooser.one(of: [100, 400, 2_000] as [Int64], "tenure")
        )
        generate(faults: [
            FaultRule(.every("~\(period)ms", for: "\(period / 2)ms"), "fault \"misses a member\" on random \(count)")
        ])
    }

    /// Returns whether clients watch keys.
    private mutating func generateDHTWorkload(hasFewReplicas: Bool) -> Bool {
        let mixes = [
            "", "mix put 30% get 40% get-stale 10% delete 20%", "mix swap 50% get 45% put 5%",
            "mix swap 35% get 35% put 15% delete 15%",
            "mix put-brief 25% put 15% get 40% get-stale 10% watch 10%",
            "mix put 35% delete 15% watch 25% query 15% closest 10%",
            "mix put-owned 30% get-owned 40% put-immutable 10% get-immutable 20%",
            hasFewReplicas ? "mix put-few 35% put 5% put-many 5% get 45% delete 10%" : "mix put 50% get 50%",
            hasFewReplicas ? "mix put-immutable-varied 80% get-immutable 20%" : "mix put-many 30% put 20% get 50%",
        ]
        let mix = chooser.one(of: mixes, "mix")
        let rate = chooser.one(of: [10, 20, 60] as [Int64], "rate")
        workloads.append(
            "workload dht\n  clients \(nodes * 2)  rate \(rate)/s  keys \(chooser.one(of: ["1", "2", "6"], "keys"))"
                + "  until \(faultEnd)ms  \(mix)\n")
        return mix == mixes[4] || mix == mixes[5]
    }
}
