import MeshCore
package import ScenarioLanguage
import Scenarios

extension SimulatedVaultNode {
    /// Generates a scenario with concurrent grants, revocations and writes of few objects, under faults.
    package static func generateScenario(seed: UInt64) throws(Scenario.ParseFailure) -> Scenario {
        var generator = ScenarioGenerator(seed: seed)
        generator.generateVault()
        return try Scenario.parse(Array(generator.text.utf8), knowing: vocabulary).sampled(seed: seed)
    }
}

extension ScenarioGenerator {
    fileprivate mutating func generateVault() {
        chooseNodeCount([3, 3, 3, 3, 3, 3, 3, 4, 4, 4, 5, 6])
        begin("A vault", running: "vault")
        faultStart = 300
        faultEnd = faultStart + chooser.number(14, 22, "storm") * 100
        // A fault that began just before the end, or a request that it held up, can outlast it by seconds.
        recoveryTime = VaultChecker.settlingTime.nanoseconds / 1_000_000 + 4_000
        let owners = chooser.chance(85, "one owner") ? 1 : 2
        let replicas = chooser.one(of: [3, 3, 5] as [Int64], "replicas")
        let retry = chooser.one(of: [40, 100, 200] as [Int64], "retry")
        cluster.append("vault owners \(owners)")
        if nodes > 3, chooser.chance(40, "regions") { cluster.append("vault regions 3") }
        if !hasRealSettings {
            cluster.append("vault replicas \(replicas)  chunk-size 32  sync 3s")
            cluster.append("vault retry \(retry)ms  timeout \(retry * 10)ms")
        }
        generateNetwork(roundTrip: 30, timeout: 200)
        generateDisk(slowest: 10)
        generateWorkloads(owners: owners)
        let losesReplica = generateReplicaLoss()
        generateSwarm(share: 25, hasDisk: false)
        // Versions order the writes of a node that has lost its disk only if its clock does not go back.
        if losesReplica { timeline.removeAll { $0.split(separator: " ").contains("clock") } }
        let often: FaultRule.Schedule = .every("~800ms", for: "~500ms")
        generate(faults: [
            FaultRule("isolation", 60, .every("~700ms", for: faultDuration("isolation")), "isolate random 1"),
            FaultRule("fault cryptography fails", 40, often, "fault \"cryptography fails\" on random 1"),
            FaultRule("fault forges", 40, often, "fault \"forges\" on random 1"),
            FaultRule(.at(faultEnd), "heal everything"),
        ])
        expect += ["always vault-safety", "always vault-durability"]
    }

    private mutating func generateWorkloads(owners: Int) {
        let keys = chooser.one(of: [1, 1, 1, 1, 1, 1, 1, 2] as [Int64], "keys")
        func add(_ mix: String, rate: Int64, on nodes: String?) {
            let target = nodes.map { "  on \($0)\n" } ?? "  from \(faultStart)ms\n"
            workloads.append(
                "workload own\n  rate \(rate)/s  keys \(keys)\n  mix \(mix)\n\(target)  until \(faultEnd)ms\n")
        }
        let ownerNodes = owners == 1 ? "n1" : "n1..n2"
        if chooser.chance(10, "unencrypted") {
            add("publish 40% freeze 50% copy-disk 10%", rate: 4, on: ownerNodes)
            return add("browse 75% publish 15% freeze 10%", rate: 8, on: nil)
        }
        let puts: String = chooser.chance(25, "expiry") ? "put 10% lend 20%" : "put 30%"
        add(
            "\(puts) grant 25% revoke 37% delete 2% copy-disk 6%", rate: chooser.number(3, 7, "owner rate"),
            on: ownerNodes)
        let intrusions = chooser.chance(40, "intrusions") ? 20 : 1
        add(
            "put \(55 - intrusions)% get 40% intrude \(intrusions)% delete 2% copy-disk 3%",
            rate: chooser.magnitude(3, 24, "other rate"), on: nil)
    }

    /// Lets one node lose its disk, join or leave, and returns whether one does.
    ///
    /// The quorums tolerate one such node at a time.
    private mutating func generateReplicaLoss() -> Bool {
        let node = chooser.chance(60, "owner loses") ? 1 : chooser.number(2, nodes, "loser")
        let time = chooser.number(faultStart + 400, faultEnd - 800, "loss time")
        let downtime = "for \(chooser.number(1, 200, "loss downtime"))ms"
        switch chooser.number(below: 100, "loss kind") {
        case 0..<25:
            budget.append("faults unrestricted")
            timeline.append("at \(time)ms  crash n\(node) wiped \(downtime)")
        case 25..<45:
            timeline.append("at \(time)ms  fault \"rolls back\" on n\(node) for 300ms")
            timeline.append("at \(time)ms  crash n\(node) losing unsynced \(downtime)")
        case 45..<60 where nodes > 3:
            cluster.append("vault \(chooser.chance(50, "joins") ? "last-joins" : "last-leaves") \(time)ms")
            return true
        case _: return false
        }
        guard chooser.chance(60, "loss is concealed") else { return true }
        // One node misses the last changes, and the node that has them is cut off once the disk is lost.
        let (stale, holder) = (node % nodes + 1, (node + 1) % nodes + 1)
        timeline.append("at \(time - 600)ms  isolate n\(stale) for 600ms")
        timeline.append("at \(time)ms  isolate n\(holder) for 800ms")
        return true
    }
}
