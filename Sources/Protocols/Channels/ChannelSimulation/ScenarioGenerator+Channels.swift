import MeshCore
package import ScenarioLanguage
import Scenarios

extension SimulatedChannelNode {
    /// Generates a scenario in which a channel must converge despite Byzantine members, early compaction and long
    /// absences.
    package static func generateScenario(seed: UInt64) throws(Scenario.ParseFailure) -> Scenario {
        var generator = ScenarioGenerator(seed: seed)
        if generator.hasRealSettings {
            generator.generateChannel()
        } else if generator.chooser.chance(35, "dense faults") {
            generator.generateDenseChannel()
        } else if generator.chooser.chance(30, "is closed") {
            generator.generateClosedChannel()
        } else if generator.chooser.chance(25, "is settled") {
            generator.generateEstablishedChannel()
        } else if generator.chooser.chance(15, "has false states") {
            generator.generateForgedSnapshots()
        } else if generator.chooser.chance(12, "is large") {
            generator.generateLargeChannel()
        } else if generator.chooser.chance(30, "erases") {
            generator.generateErasure()
        } else {
            generator.generateChannel()
        }
        return try Scenario.parse(Array(generator.text.utf8), knowing: vocabulary).sampled(seed: seed)
    }
}

extension ScenarioGenerator {
    fileprivate mutating func generateChannel() {
        chooseNodeCount([2, 3, 3, 3, 4, 4, 5, 7])
        begin("A channel", running: "journal")
        title = "A channel of \(nodes)"
        faultStart = 1_000
        faultEnd = faultStart + chooser.number(4, 12, "storm") * 1_000
        // Members choose anti-entropy partners at random, including members that are gone.
        recoveryTime = 120_000
        generateChannelSettings()
        generateNetwork(roundTrip: 50, timeout: 200)
        generateDisk(slowest: 20)
        let mixes = [
            "", "", "mix log 80% add 20%", "mix insert 35% remove 35% add 30%", "mix write 40% note 40% clear 20%",
            "mix type 40% erase 20% place 25% drop 15%", "mix burst 60% note 20% clear 20%",
        ]
        workloads.append(
            "workload journal\n  clients \(nodes * 2)  rate \(chooser.one(of: [10, 20, 40] as [Int64], "rate"))/s"
                + "  keys \(chooser.one(of: ["2", "10"], "keys"))  until \(faultEnd)ms  "
                + "\(chooser.one(of: mixes, "mix"))"
                + "\(chooser.chance(60, "has values with hashes") ? "  values 24B" : "")\n")
        generateSwarm(share: strategy == .uniform ? 100 : 25, hasDisk: chooser.chance(50, "disk faults"))
        generate(faults: [FaultRule("long absence", 50, .absence(percent: 100), "isolate random 1")])
        generate(
            faults: ["forks", "withholds", "forges", "replays"].map {
                FaultRule(
                    $0, 40, .recurring($0), "byzantine random \(chooser.number(1, nodes - 1, $0 + " liars")) \($0)")
            })
        if nodes > 2, chooser.chance(20, "has impostors") {
            if !hasRealSettings { cluster.append("journal full-keys on") }
            generate(faults: [FaultRule(.throughout, "byzantine random 1 impersonates")])
        }
        finishChannel()
    }

    /// Generates a long partition, either between long-established members or from the very start.
    fileprivate mutating func generateEstablishedChannel() {
        chooseNodeCount([3, 4, 5, 5, 5, 7])
        begin("A settled channel", running: "journal")
        title = "A settled channel of \(nodes)"
        let memberTimeout = chooser.number(10, 20, "silence") * 1_000
        faultStart = 17_000
        faultEnd = faultStart + memberTimeout + chooser.number(1, 8, "storm") * 1_000
        recoveryTime = 60_000
        cluster.append("journal interval 250ms  forget 256B  silence \(memberTimeout)ms")
        generateNetwork(roundTrip: 50, timeout: 200)
        workloads.append(
            "workload journal\n  clients \(nodes)  rate 5/s  until \(faultEnd)ms"
                + "  \(chooser.one(of: ["", "mix add 50% log 50%"], "mix"))\n")
        if chooser.chance(45, "is open") {
            // The groups begin without knowing of each other.
            cluster.append("journal open on")
            timeline.append("at 0s  \(chooser.one(of: ["partition halves", "isolate random 1"], "apart"))")
        } else {
            timeline.append("at \(faultStart)ms  partition halves")
        }
        generate(faults: [
            FaultRule("restarts", 30, .every("~5s", for: faultDuration("restarts")), "crash random 1 losing unsynced")
        ])
        finishChannel()
    }

    /// Generates a member that returns after the others have compacted and is offered forged snapshots.
    fileprivate mutating func generateForgedSnapshots() {
        chooseNodeCount([3, 4, 5, 7])
        begin("A channel with false states", running: "journal")
        title = "A channel of \(nodes) with false states"
        faultStart = 1_000
        let away = chooser.number(3, 6, "away") * 1_000
        faultEnd = faultStart + away + 3_000
        recoveryTime = 60_000
        cluster.append("journal interval 250ms  forget 256B  silence 500ms")
        if chooser.chance(40, "is open") { cluster.append("journal open on") }
        generateNetwork(roundTrip: 50, timeout: 200)
        workloads.append(
            "workload journal\n  clients \(nodes)  rate 10/s  until \(faultEnd)ms  keys 50  values 24B"
                + "  mix add 20% log 10% write 10% note 50% place 10%\n")
        generate(faults: [
            FaultRule(.at(faultStart, for: "\(away)ms"), "isolate random 1"),
            FaultRule(.throughout, "byzantine random \(chooser.number(2, nodes, "liars")) forges"),
        ])
        finishChannel()
    }

    /// Generates a group that is large enough for quadratic traffic to show, on a network that at most loses messages.
    fileprivate mutating func generateLargeChannel() {
        chooseNodeCount([12, 16, 24, 32])
        begin("A large channel", running: "journal")
        title = "A large channel of \(nodes)"
        faultEnd = chooser.number(10, 20, "storm") * 1_000
        recoveryTime = 60_000
        cluster.append("journal fanout 3  others \(chooser.one(of: [0, 0, 1, nodes / 2, nodes - 1], "others"))")
        if chooser.chance(30, "is open") { cluster.append("journal open on") }
        network.append("latency uniform 100us..\(chooser.one(of: ["1ms", "25ms"], "latency"))")
        if chooser.chance(50, "is lossy") { timeline.append("at 0s  loss 5% for \(faultEnd)ms") }
        workloads.append(
            "workload journal\n  clients \(nodes)  rate \(chooser.one(of: ["2", "4"], "rate"))/s  until \(faultEnd)ms"
                + "  mix log 50% note 30% burst 20%\n")
        expect += ["always journal-safety", "always journal-convergence", "always journal-traffic"]
        expect.append("at end: all unreported == 0")
    }

    /// Generates a channel whose deleted values must leave all disks, with or without checkpoints.
    fileprivate mutating func generateErasure() {
        chooseNodeCount([2, 3, 3, 5, 8])
        begin("A quiet channel", running: "journal")
        title = "A quiet channel of \(nodes)"
        faultStart = 1_000
        faultEnd = faultStart + chooser.number(6, 14, "storm") * 1_000
        recoveryTime = 60_000
        let hasCheckpoints = chooser.chance(65, "has checkpoints")
        if hasCheckpoints { cluster.append("journal checkpoints on") }
        let threshold = hasCheckpoints ? chooser.one(of: ["256B", "2KiB", "64KiB"], "forget") : "64KiB"
        cluster.append(
            "journal interval 250ms  forget \(threshold)  compaction-delay \(chooser.one(of: ["1s", "3s"], "delay"))"
                + "  silence \(chooser.one(of: ["1s", "4s", "20s"], "silence"))"
                + "  others \(chooser.one(of: [0, 1, nodes - 1], "others"))")
        if chooser.chance(30, "is open") { cluster.append("journal open on") }
        generateNetwork(roundTrip: 50, timeout: 200)
        generateDisk(slowest: 20)
        workloads.append(
            "workload journal\n  clients \(nodes * 2)  rate 15/s  until \(faultEnd)ms  keys 3  values 24B"
                + "  mix write 20% note 20% clear 5% place 10% drop 10% type 10% erase 5% log 5% add 5% burst 10%\n")
        generateSwarm(share: 25, hasDisk: false)
        if hasCheckpoints { generateCheckpointFaults() }
        let absence = chooser.one(of: ["isolate random 1", "partition halves"], "absent how")
        generate(faults: [
            FaultRule("long absence", 60, .absence(percent: 100), absence), FaultRule(.at(faultEnd), "heal everything"),
        ])
        expect += ["always journal-safety", "always journal-convergence", "always journal-erasure"]
    }

    /// Generates faults of the members other than the checkpoint author, which all of them trust.
    private mutating func generateCheckpointFaults() {
        let wipeTime = chooser.number(2_000, faultEnd - 2_000, "wiped at")
        generate(
            faults: ["withholds", "forges", "replays"].map {
                FaultRule($0, 25, .throughout, "byzantine n\(nodes) \($0)")
            })
        generate(faults: [FaultRule("loses a disk", 40, .at(wipeTime, for: "500ms"), "crash n2 wiped")])
        guard nodes > 2, chooser.chance(50, "loses disks repeatedly") else { return }
        // A member that is cut off forks its history, and is excluded from the checkpoints that the others make.
        timeline.append("chaos partitions every ~2s lasting ~2s from \(faultStart)ms until \(faultEnd)ms")
        for (node, period) in [(2, 3), (3, 5)] {
            timeline.append("every ~\(period)s from \(node)s until \(faultEnd - 500)ms  crash n\(node) wiped for 300ms")
        }
    }

    private mutating func finishChannel() {
        timeline.append("at \(faultEnd)ms  heal everything")
        if nodes > 2, chooser.chance(25, "has endless lies") {
            let byzantineNodes = "n\(chooser.number(3, nodes, "first endless liar"))..n\(nodes)"
            generate(faults: [
                FaultRule(.at(faultEnd), "byzantine \(byzantineNodes) forges"),
                FaultRule("endless withholds", 40, .at(faultEnd), "byzantine \(byzantineNodes) withholds"),
                FaultRule("endless replays", 40, .at(faultEnd), "byzantine \(byzantineNodes) replays"),
            ])
        } else {
            generatePermanentFaults([("crash", " losing unsynced")])
        }
        expect += ["always journal-safety", "always journal-convergence"]
    }

    private mutating func generateChannelSettings() {
        if hasRealSettings { return cluster.append("journal open on  full-keys on") }
        let choices: [(share: UInt64, name: String, values: [String])] = [
            (70, "forget", ["256B", "1KiB", "4KiB"]), (60, "silence", ["500ms", "1s", "3s"]),
            (50, "others", ["1", "\(nodes - 1)"]), (30, "fanout", ["1", "2"]), (30, "interval", ["250ms", "500ms"]),
            (20, "receipt", ["1ms", "500ms"]), (20, "message-limit", ["8KiB"]), (10, "waiting", ["16", "64"]),
            (25, "open", ["on"]), (25, "released", ["1", "\(nodes - 1)"]), (20, "compaction-delay", ["1s", "5s"]),
        ]
        for (share, name, values) in choices where chooser.chance(share, "has " + name) {
            cluster.append("journal \(name) \(chooser.one(of: values, name))")
        }
    }
}
