import MeshCore
import MeshPortable
import ScenarioLanguage
import Scenarios
import Simulator

extension SimulatedChannelHost: Subject {
    typealias Machine = SimulatedChannelHost
    typealias PropertyChecker = ChannelHostChecker

    /// The settings of `run channel-host`.
    struct Settings: CustomSettings {
        /// Whether the first node makes the checkpoints of both channels.
        var hasCheckpoints: Bool = false

        init() {}

        mutating func list(into list: inout SettingList) { list.add("checkpoints", &hasCheckpoints) }
    }

    static var name: StaticString { "channel-host" }
    static var faults: [StaticString] { incidentNames + ["channel files fail"] }
    static var operations: [StaticString] { ["open", "closed"] }

    static func makeMachine(_ plan: NodePlan<Settings>) -> SimulatedChannelHost {
        SimulatedChannelHost(plan.id, of: plan.nodes, hasCheckpoints: plan.settings.hasCheckpoints, random: plan.random)
    }

    static func command(for operation: CustomOperation) -> Command? {
        Command(number: operation.number, isClosed: operation.name == "closed")
    }

    static func answer(in output: Output) -> KeyValueStore.Reply? {
        guard case .answered(let number, let isSuccess) = output else { return nil }
        return KeyValueStore.Reply(to: number, isSuccess ? .done : nil)
    }

    static func facts(of machine: borrowing SimulatedChannelHost) -> [Fact] {
        [
            Fact("recovered", machine.damageCount > 0),
            Fact("notes", machine.host?["notes"]?.machine.content(of: "s") != nil),
        ]
    }

    /// Generates a scenario in which the nodes first suffer faults, and then one of them loses its disk or part of it.
    ///
    /// The disk is lost while all nodes are linked and in sync, because only then is it safe to edit afterwards.
    static func generateScenario(seed: UInt64) throws(Scenario.ParseFailure) -> Scenario {
        var generator = ScenarioGenerator(seed: seed)
        generator.generateChannelHosts()
        return try Scenario.parse(Array(generator.text.utf8), knowing: vocabulary).sampled(seed: seed)
    }
}

extension ScenarioGenerator {
    fileprivate mutating func generateChannelHosts() {
        chooseNodeCount([3, 3, 4, 5])
        begin("Channel hosts that lose a disk", running: "channel-host")
        faultStart = 3_000
        faultEnd = faultStart + chooser.number(2, 6, "storm") * 1_000
        let (victim, lossTime) = ("n\(chooser.number(1, nodes, "victim"))", faultEnd + 6_000)
        network.append("latency uniform 100us..\(chooser.one(of: ["1ms", "10ms"], "latency"))")
        generateSwarm(share: 15, hasDisk: true)
        func inject(_ fault: String, on node: String, at time: Int64, for length: Int64 = 300) -> String {
            "at \(time)ms  fault \"\(fault)\" on \(node) for \(length)ms"
        }
        func stormTime(_ label: String) -> Int64 { chooser.number(faultStart, faultEnd - 1_000, label) }
        var lines = [inject("disk copied", on: victim, at: chooser.number(2_000, faultEnd - 1_000, "copy"))]
        if chooser.chance(50, "demotes") {
            lines.append(inject("demotes the last node", on: "n1", at: stormTime("demotion")))
        }
        if chooser.chance(30, "leaves") { lines.append(inject("leaves", on: "n2", at: stormTime("leave"))) }
        if chooser.chance(30, "fails") {
            lines.append(inject("channel files fail", on: "random 1", at: stormTime("failure"), for: 900))
        }
        if chooser.chance(30, "has checkpoints") {
            cluster.append("channel-host checkpoints on")
            lines.append(inject("makes a checkpoint", on: "n1", at: faultEnd + 3_000))
        }
        lines.append("at \(faultEnd)ms  heal everything")
        lines.append(inject(chooser.one(of: ["disk wiped", "disk rolled back"], "loss"), on: victim, at: lossTime))
        timeline += lines
        (faultEnd, recoveryTime) = (lossTime + 500, 18_000)
        let rate = "clients \(nodes)  rate 5/s  until \(faultEnd + 7_000)ms"
        workloads.append("workload channel-host\n  \(rate)  mix open 50% closed 50%\n")
        expect += ["no-fork", "true-warnings", "whole"].map { "always host-" + $0 }
        expect.append("at end: \(victim) recovered == yes")
    }
}
