import MeshCore
import Scenarios
import Simulator
import Testing

/// A protocol with restrictions and unusual names, whose first node leads after two seconds.
private struct Particular: StateMachine, Subject {
    struct Settings: CustomSettings {
        var fanout = 3
        var hasBug = false

        mutating func list(into list: inout SettingList) {
            list.add("fanout", &fanout)
            list.add("my bug", &hasBug)
        }
    }

    enum Message: NetworkMessage, FieldListable {
        case plain, unusual

        static var kinds: [StaticString] { ["plain", "a kind-"] }

        func list<Sink: FieldSink>(into sink: inout Sink) { sink.tag(self == .plain ? 0 : 1) }
    }

    enum Timer: String, Traceable { case election }

    let id: NodeID
    var isLeader = false

    static var name: StaticString { "particular" }
    static var faults: [StaticString] { ["says \"no\" \\"] }

    static func makeMachine(_ plan: NodePlan<Settings>) -> Particular { Particular(id: plan.id) }

    static func leads(_ machine: borrowing Particular) -> UInt64? { machine.isLeader ? 1 : nil }

    static func validationError(of settings: Settings, nodeCount: Int) -> String? {
        nodeCount < 9 ? "needs nine nodes" : settings.fanout >= nodeCount ? "the fanout is too large" : nil
    }

    mutating func step(_ input: consuming Input<Particular>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted: outbox.setTimer(.election, at: now + .seconds(2))
        case .timer: isLeader = id == NodeID(1)
        case .receive, .command, .persisted: break
        }
    }
}

@Suite("Generated scenarios for a custom protocol")
struct GeneratedCustomScenarioTests {
    private func texts() throws -> [String] {
        try (1...200 as ClosedRange<UInt64>).map { try Particular.fuzzed(seed: $0).description }
    }

    @Test("They have a size and settings that the protocol accepts")
    func accepted() throws {
        let texts = try texts()
        #expect(texts.allSatisfy { $0.contains("nodes 9") })
        #expect(texts.contains { $0.contains("fanout 1") })
        // Four times the default is among the sampled values.
        #expect(!texts.contains { $0.contains("fanout 12") })
    }

    @Test("They name its faults and message kinds, and a setting that no file can name is reported")
    func names() throws {
        let texts = try texts()
        #expect(texts.contains { $0.contains(#"fault "says \"no\" \\""#) })
        #expect(texts.contains { $0.contains("of particular.plain") })
        #expect(Particular.generatorWarnings.contains { $0.contains("\"my bug\"") })
    }

    @Test(
        "A kind of fault that is left out occurs in none of them",
        arguments: FaultKind.allCases.filter { !$0.needsProcesses && !$0.isDamage && $0 != .restarts })
    func without(kind: FaultKind) throws {
        let words: [FaultKind: [String]] = [
            .crashes: ["crash", "restarting"], .pauses: ["pause", "slowdowns"], .loss: ["loss "],
            .partitions: ["partition", "isolate", "cut", "flaps"], .duplication: ["duplicate"],
            .reordering: ["reorder"], .kills: ["cleanly", "restarting"], .powerFailures: ["losing unsynced"],
            .delays: ["clog", "pct", "bandwidth", "latency plus"], .clocks: ["clock"], .disks: ["stall", "slow disk"],
        ]
        let scenarios = try (1...200 as ClosedRange<UInt64>).map { try Particular.fuzzed(seed: $0) }
        for word in try #require(words[kind]) {
            #expect(scenarios.contains { $0.description.contains(word) }, "\(word)")
            for var scenario in scenarios {
                scenario.title = "t"
                #expect(!scenario.without([kind]).description.contains(word))
            }
        }
    }

    @Test("Dense faults follow the time of the first election")
    func timeScale() throws {
        #expect(Particular.electionTime == .seconds(2))
        let dense = try (1...50 as ClosedRange<UInt64>).map { try Particular.fuzzed(seed: $0) }
            .filter { $0.title.description.hasSuffix("dense faults") }
        #expect(dense.count > 15)
        #expect(dense.allSatisfy { $0.end > .seconds(20) && $0.description.contains("whenever leader elected") })
    }
}
