import Foundation
import MeshCore
import RoomSimulation
import ScenarioLanguage
import Scenarios
import Simulator
import Testing

@Suite("Rooms of simulated tabs")
struct RoomScenarioTests {
    private static let allOperations: String = "edit 25% set 15% send 15% broadcast 15% dht 10% vault 5% media 15%"

    private func report(_ scenario: Scenario, seed: UInt64 = 1) -> Report {
        var run = BasicRun<SimulatedTab>(scenario, seed: seed)
        while !run.advance() {}
        return run.report
    }

    /// Runs tabs with a workload until 11 s before the end.
    private func report(
        tabs: Int, seconds: Int = 14, settings: String = "id-seed 1", mix: String = allOperations, _ rest: String = "",
        expect: [String]
    ) throws -> Report {
        let text = """
            scenario "t"
            format 2
            duration \(seconds)s
            cluster
              nodes \(tabs + 1)
              run room
              room \(settings)
            workload room
              clients \(tabs + 1)  rate 10/s  until \(seconds - 11)s  mix \(mix)
            \(rest)
            expect
              \(expect.joined(separator: "\n  "))

            """
        return report(try Scenario.parse(Array(text.utf8), knowing: SimulatedTab.vocabulary))
    }

    private func expectHeld(_ report: Report, _ note: String = "", at location: SourceLocation = #_sourceLocation) {
        let failures = report.outcomes.filter { $0.untested != nil }.map { "\($0)" }
        #expect(
            report.verdictOfTestedLines == .held, "\(note) \(report.violation?.text ?? "") \(failures)",
            sourceLocation: location)
    }

    /// `MESH_ROOM_SEEDS=A..B` runs a campaign instead.
    @Test("Generated scenarios parse, and some of them hold")
    func generated() throws {
        for seed in 1...40 as ClosedRange<UInt64> { _ = try SimulatedTab.generateScenario(seed: seed) }
        let bounds = (ProcessInfo.processInfo.environment["MESH_ROOM_SEEDS"] ?? "1..1").split(separator: ".")
        for seed in try #require(UInt64(bounds[0]))...#require(UInt64(bounds[1])) {
            let scenario = try SimulatedTab.generateScenario(seed: seed)
            let result = report(scenario, seed: seed)
            if result.verdictOfTestedLines != .held { print("seed \(seed) is \(result.verdict)") }
            #expect(result.verdict != .broken, "seed \(seed): \(result.violation?.text ?? "")\n\(scenario)")
        }
    }

    @Test("Tabs without a path to each other get everything through a third, also once the hub is gone")
    func forwarding() throws {
        let properties = ["messages", "offers", "connected", "convergence", "delivery", "media"]
        let result = try report(
            tabs: 4, seconds: 27, settings: "blocked-pairs 99", "timeline\n  at 2s  crash n1",
            expect: properties.map { "always room-\($0)" } + ["at end: n5 forwarded == 2"])
        expectHeld(result)
    }

    @Test("Tabs that write the same keys apart and together lose no write, and a creation replaces none")
    func contestedKeys() throws {
        let timeline = "timeline\n  at 0s  crash n4 for 3s\n  at 2s  partition halves\n  at 5s  heal everything"
        expectHeld(try report(tabs: 3, seconds: 22, mix: "write 100%", timeline, expect: ["always room-writes"]))
    }

    @Test("Readers and outsiders change nothing, and a visitor leaves when its pass expires")
    func rights() throws {
        let result = try report(
            tabs: 5, seconds: 17, settings: "outsiders 1  readers 1  visitors 1  expiry 3s",
            mix: "edit 40% set 30% broadcast 30%",
            expect: ["admission", "rights", "connected", "convergence"].map { "always room-\($0)" })
        expectHeld(result)
    }

    @Test("Raft among tabs replaces a voter that has closed, and survives the loss of another")
    func raft() throws {
        let rest = "workload kv\n  clients 3  rate 5/s\ntimeline\n  at 5s  crash leader\n  at 24s  crash leader"
        let result = try report(
            tabs: 4, seconds: 32, mix: "media 100%", rest, expect: ["always linearizable", "at end: leader elected"])
        expectHeld(result)
    }

    @Test("Tabs apply one sequence of commands across the loss of a leader, and a late one begins with a snapshot")
    func commands() throws {
        let timeline = "timeline\n  at 0s  crash n5 for 12s\n  at 6s  crash leader for 3s"
        let result = try report(
            tabs: 4, seconds: 28, settings: "inbox on", mix: "propose 90% edit 10%", timeline,
            expect: [
                "always room-log", "always room-convergence", "at end: n5 restores >= 1", "at end: n5 commands >= 60",
            ])
        expectHeld(result)
    }

    @Test("The checker reports a snapshot that differs from the commands which it replaces")
    func wrongSnapshot() throws {
        let result = try report(
            tabs: 2, seconds: 22, settings: "defect 10", mix: "propose 100%", "timeline\n  at 8s  crash n3 for 100ms",
            expect: ["always room-log"])
        #expect(result.violation?.property.description == "room-log")
    }

    @Test(
        "The checker reports each defect",
        arguments: [
            ("outsiders 1  defect 1", "edit 100%", "", "admission"),
            ("readers 1  defect 2", "edit 100%", "", "rights"),
            ("readers 1  defect 2", "set 100%", "", "rights"),
            ("readers 1  defect 2", "broadcast 100%", "", "rights"),
            ("defect 3", "edit 100%", "timeline\n  at 3500ms  crash all for 100ms", "convergence"),
            ("visitors 1  defect 5", "edit 100%", "", "connected"),
            ("defect 6", "broadcast 100%", "", "messages"),
            ("defect 7", "media 100%", "", "offers"),
            ("defect 8", "media 100%", "", "media"),
            ("defect 9", "propose 100%", "", "log"),
            ("defect 11", "write 100%", "", "writes"),
            ("blocked-pairs 100", "edit 100%", "", "connected"),
        ])
    func defects(settings: String, mix: String, rest: String, property: String) throws {
        let result = try report(tabs: 2, settings: settings, mix: mix, rest, expect: ["always room-\(property)"])
        #expect(result.violation?.property.description == "room-\(property)")
    }

    @Test("The checker reports messages that have no route")
    func undelivered() throws {
        let result = try report(
            tabs: 2, seconds: 23, settings: "blocked-pairs 100", mix: "send 100%", expect: ["always room-delivery"])
        #expect(result.violation?.property.description == "room-delivery")
    }

    @Test("Tabs that each create a Raft group share one, unless they are never present together", arguments: [0, 1])
    func twoGroups(apart: Int) throws {
        let timeline = "\ntimeline\n  at 0s  crash n3 for 3s\n  at 2s  crash n2"
        let rest = "workload kv\n  clients 4  rate 20/s  keys 1  until 30s" + (apart == 1 ? timeline : "")
        let result = try report(
            tabs: 2, seconds: 32, settings: "defect 4", mix: "media 100%", rest, expect: ["always linearizable"])
        #expect(result.verdictOfTestedLines == (apart == 1 ? .broken : .held))
    }

    @Test(
        "No property passes in a run that could not have broken it",
        arguments: ["admission", "rights", "messages", "convergence", "delivery", "log", "writes"])
    func evidence(property: String) throws {
        let result = try report(tabs: 1, mix: "media 100%", expect: ["always room-\(property)"])
        #expect(result.outcomes[0].untested != nil)
    }
}
