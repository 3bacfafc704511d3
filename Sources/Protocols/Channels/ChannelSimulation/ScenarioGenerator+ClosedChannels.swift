import MeshCore
import ScenarioLanguage
import Scenarios

extension ScenarioGenerator {
    /// Generates a closed channel whose creator changes roles during partitions, crashes and attacks.
    mutating func generateClosedChannel() {
        chooseNodeCount([3, 3, 4, 4, 4, 4, 5, 7])
        begin("A closed channel", running: "journal")
        title = "A closed channel of \(nodes)"
        faultStart = 1_500
        faultEnd = faultStart + chooser.magnitude(2_500, 10_000, "storm")
        recoveryTime = 40_000
        cluster.append(
            "journal closed on  interval 250ms  readers \(chooser.number(0, 1, "readers"))"
                + "  outsiders \(chooser.number(0, nodes > 3 ? 1 : 0, "outsiders"))")
        let choices: [(share: UInt64, name: String, values: [String])] = [
            (70, "forget", ["256B", "1KiB"]), (70, "silence", ["500ms", "2s"]), (30, "others", ["1"]),
            (20, "fanout", ["1"]), (15, "waiting", ["16"]), (nodes > 3 ? 20 : 0, "released", ["1"]),
        ]
        for (share, name, values) in choices where chooser.chance(share, "has " + name) {
            cluster.append("journal \(name) \(chooser.one(of: values, name))")
        }
        generateNetwork(roundTrip: 50, timeout: 200)
        generateDisk(slowest: 20)
        workloads.append(
            "workload journal\n  clients \(nodes)  rate 15/s  keys 3  values 24B  until \(faultEnd)ms\n")
        // The changes go on after the last edit, so that no later edit repairs a disagreement.
        workloads.append(
            "workload journal\n  on n1  rate \(chooser.one(of: ["1", "3"], "changes"))/s  keys \(nodes - 1)"
                + "  from \(faultStart)ms until \(faultEnd + 1_000)ms  mix admit 45% demote 35% expel 20%\n")
        generateSwarm(share: 25, hasDisk: false)
        let hasCheckpoints = chooser.chance(25, "has checkpoints")
        if hasCheckpoints { cluster.append("journal checkpoints on  compaction-delay 1s") }
        generate(faults: closedChannelFaults(hasCheckpoints: hasCheckpoints))
        timeline.append("at \(faultEnd)ms  heal everything")
        expect += ["always journal-safety", "always journal-convergence"]
    }

    private func closedChannelFaults(hasCheckpoints: Bool) -> [FaultRule] {
        let split = chooser.one(of: ["isolate n1", "partition halves", "isolate random 1"], "split how")
        // A checkpoint relies on its author, and on the times of equivocating batches.
        let lies = ["impersonates", "forges", "withholds", "replays"] + (hasCheckpoints ? [] : ["intrudes", "forks"])
        let wiped = chooser.number(hasCheckpoints ? 2 : 1, 2, "wiped")
        let wipeTime = chooser.number(2_000, faultEnd - 1_500, "wiped at")
        var table = [
            FaultRule("is split", 70, .every("~3s", for: chooser.one(of: ["1s", "2500ms"], "split for")), split)
        ]
        for lie in lies {
            let liars = "n2..n\(chooser.number(3, nodes, lie + " to"))"
            table.append(FaultRule(lie, lie == "intrudes" ? 60 : 20, .throughout, "byzantine \(liars) \(lie)"))
        }
        return table + [
            FaultRule("creator forks", hasCheckpoints ? 0 : 40, .throughout, "byzantine n1 forks"),
            FaultRule("loses a disk", 30, .at(wipeTime, for: "500ms"), "crash n\(wiped) wiped"),
        ]
    }
}
