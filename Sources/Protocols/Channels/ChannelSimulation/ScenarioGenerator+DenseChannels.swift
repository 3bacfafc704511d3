import MeshCore
import Scenarios

/// Generates short scenarios for small channels that compact at once, with few kinds of edits on few keys.
extension ScenarioGenerator {
    mutating func generateDenseChannel() {
        chooseNodeCount([3, 3, 4, 4])
        begin("A channel", running: "journal")
        title = "A channel of \(nodes), dense faults"
        faultStart = 500
        let losesDisks = chooser.chance(45, "loses disks")
        let hasBacklog = !losesDisks && chooser.chance(15, "backlog")
        faultEnd = faultStart + (losesDisks ? chooser.number(6, 10, "storm") : chooser.number(3, 5, "storm")) * 1_000
        recoveryTime = hasBacklog ? 12_000 : 15_000
        cluster.append(hasBacklog ? "journal waiting 2" : "journal interval 250ms  silence 1s")
        network.append("latency uniform 1ms..10ms")
        disk.append("segment 4KiB")
        let mixes = [
            "insert 50% remove 50%", "write 100%", "write 40% note 30% insert 15% remove 15%", "note 70% clear 30%",
            "place 30% drop 20% type 30% erase 20%",
        ]
        workloads.append(
            "workload journal\n  clients \(nodes * 2)  rate \(hasBacklog ? 80 : 12)/s  until \(faultEnd)ms  values 24B"
                + "  keys \(chooser.one(of: [1, 2, 6], "keys"))  mix \(chooser.one(of: mixes, "mix"))\n")
        expect += ["always journal-safety", "always journal-convergence"]
        timeline.append("at \(faultEnd)ms  heal everything")
        if hasBacklog { return timeline.append("at \(faultStart)ms  isolate random 1") }
        generateRepeatedPartitions()
        if losesDisks { return generateLostHistories() }
        cluster.append("journal forget 256B")
        if chooser.chance(50, "presence") {
            workloads.append("workload journal\n  rate 2/s  on n1  until \(faultEnd)ms  mix appear 100%\n")
        }
        if chooser.chance(40, "forks") {
            generate(faults: [FaultRule(.throughout, "byzantine n\(nodes) forks")])
        } else {
            generatePermanentFaults([("crash", " losing unsynced")])
        }
    }

    private mutating func generateRepeatedPartitions() {
        let period = chooser.number(1_500, 4_000, "partition period")
        let fault = chooser.one(of: ["partition halves", "partition halves", "isolate random 1"], "partition")
        let length = period * chooser.number(7, 10, "apart") / 10
        generate(faults: [FaultRule(.every("\(period)ms", for: "\(length)ms"), fault)])
    }

    /// Generates checkpoints, and members that lose their disks and so fork their histories.
    private mutating func generateLostHistories() {
        cluster.append("journal checkpoints on  compaction-delay \(chooser.one(of: ["500ms", "1s"], "delay"))")
        for node in 2...3 where node == 2 || chooser.chance(50, "second loss") {
            let period = chooser.number(2_000, 4_000, "loss period \(node)")
            timeline.append("every ~\(period)ms from 1s until \(faultEnd - 500)ms  crash n\(node) wiped for 100ms")
        }
    }
}
