import FaultSearch
import MeshCore
import Scenarios
import Simulator
import Testing

private func raft(_ sections: String) throws -> Scenario {
    let text = "scenario \"t\"\nformat 2\nduration 4s\ncluster\n nodes 3\n run raft\ndisk\n fsync 2ms\nworkload kv\n"
    return try Scenario.parse(Array((text + sections + "\nexpect\n always raft-safety\n").utf8))
}

private func finished(_ scenario: Scenario, slice: UInt64 = .max) -> Run {
    var run = Run(scenario, seed: 1, trace: .text)
    while !run.advance(events: slice) {}
    return run
}

@Suite("Lines that are aimed at points")
struct PointTests {
    @Test(
        "They are printed as written, take effect, and do not depend on where the run pauses",
        arguments: [
            #"at 0s  crash any before receive 2 of "raft.vote" losing unsynced for 1s"#,
            #"at 1s  isolate leader after send of "raft.*" until 2s for 1s"#,
            #"at 1s  cut rest -> any before timer of "*" for 1s"#, #"at 1s  restart n2 after store 3 of "*""#,
            "at 0s  pause any after election for 1s", "every 1s  crash all after reply cleanly for 1ms",
            #"when any sends "raft.append" after 5ms  crash n1 cleanly for 1s"#,
        ])
    func lines(line: String) throws {
        let scenario = try raft("timeline\n \(line)")
        #expect(scenario.timeline[0].description == line)
        let report = finished(scenario).report
        #expect(report.ineffectiveLines.isEmpty)
        #expect(report.digest != finished(try raft("")).report.digest)
        #expect(report.digest == finished(scenario, slice: 1).report.digest)
    }

    @Test("A crash before a record is stored loses it, and one after that does not")
    func sides() throws {
        func syncs(_ side: String) throws -> UInt64 {
            let run = finished(try raft("timeline\n at 1s crash n1 \(side) store of \"*\" losing unsynced"))
            return run.simulation.syncCount(of: NodeID(1))
        }
        #expect(try syncs("before") + 1 == syncs("after"))
    }

    @Test("A node that is killed before a request for its vote never sees it")
    func beforeMessage() throws {
        func votes(_ side: String) throws -> Int {
            let lines = (1...3).map { " at 0s crash n\($0) \(side) receive of \"raft.vote\"\n" }
            var run = Run(surveying: try raft("timeline\n" + lines.joined()), seed: 1)
            _ = run.advance()
            return run.survey?.entries.first { $0.point == Scenario.Point(.receive, "raft.vote") }?.count ?? 0
        }
        #expect(try votes("before") == 0)
        #expect(try votes("after") == 2)
    }

    @Test("A line that never reaches its point is reported, and neither it nor a survey changes the run")
    func unreached() throws {
        let plain = finished(try raft("")).report
        let report = finished(try raft("timeline\n at 0s crash n1 before receive of \"typo\"")).report
        #expect(report.ineffectiveLines.first?.reason.contains("no node reached receive of \"typo\"") == true)
        var surveyed = Run(surveying: try raft(""), seed: 1)
        _ = surveyed.advance()
        #expect(report.digest == plain.digest && surveyed.report.digest == plain.digest)
    }

    @Test(
        "Points that cannot occur are errors",
        arguments: [
            #"crash n1 before rename of "a""#, #"crash n1 before send of "a""#, #"crash n1 after send 0 of "a""#,
            #"crash n1 after send of """#, #"crash n1 after sned of "a""#, "crash any",
        ])
    func errors(action: String) {
        #expect(throws: Scenario.ParseFailure.self) { try raft("timeline\n at 1s \(action)") }
    }

    @Test("A pattern drops what varies, and matches the name that it came from")
    func patterns() {
        #expect(Bytes("wal/0000000a-00017.log").pathPattern == "wal/*.log")
        #expect(Bytes("12:00:01 INFO: 8e9e05 became leader at term 2").lineTemplate == "became leader at term")
        #expect(Bytes(#"{"caller":"a/very/long/path.go:1","msg":"ready"}"#).lineTemplate == "ready")
        #expect(!Scenario.Point(.write, "*.log").matches("a.log.tmp"))
        let alphabet = Array("abcdXYZ017-_./ *é".utf8)
        for seed in 1...2_000 as ClosedRange<UInt64> {
            let name = Bytes((0...seed % 30).map { alphabet[Int(Random.further(seed, $0) % UInt64(alphabet.count))] })
            #expect(Scenario.Point(.write, name.pathPattern).matches(name))
            #expect(name.lineTemplate.map { Scenario.Point(.print, $0).matches(name) } ?? true)
        }
    }
}

@Suite("Faults that are generated from a model")
struct FaultGeneratorTests {
    private func generated(_ sections: String) throws -> [Scenario] {
        let base = try raft(sections)
        #expect(try Scenario.parse(base.text) == base)
        let calm = CalmRun(of: MeshSubject.self, base, seed: 0) { false }
        return (1...100 as ClosedRange<UInt64>).map { seed in
            var generator = FaultGenerator(base, calm: calm, seed: seed)
            return generator.generateRounds()
        }
    }

    @Test(
        "They are of the stated kind only, and can be written down",
        arguments: [
            FaultKind.kills, .powerFailures, .partitions, .pauses, .clocks, .disks, .delays, .loss, .duplication,
            .reordering,
        ])
    func kinds(kind: FaultKind) throws {
        let others = FaultKind.allCases.filter { $0 != kind && $0 != .crashes }
        for scenario in try generated("fault-model\n survives \(kind.rawValue)") {
            #expect(try Scenario.parse(scenario.text) == scenario)
            #expect(scenario.without(others) == scenario)
            #expect(scenario.without([kind]).timeline.count < scenario.timeline.count)
        }
    }

    @Test("They keep to the stated nodes, join written faults without ending them, and use offers")
    func model() throws {
        let texts = try generated(
            "fault-model\n survives kills on n2\n offer transfer leadership\n rounds 2\ntimeline\n at 0s loss 1%"
        ).map(\.description)
        #expect(texts.allSatisfy { $0.contains("at 0s  loss 1%") && $0.contains("audit") && !$0.contains("heal") })
        for word in ["transfer leadership", "crash n2 before", "restarted"] {
            #expect(texts.contains { $0.contains(word) }, "\(word)")
        }
        #expect(!texts.contains { $0.contains(/(crash|restart) (n1|n3|any|all|leader)/) })
    }
}

@Suite("Faults of generated scenarios")
struct ChosenFaultTests {
    @Test(
        "Every scenario of a profile has the chosen kind, and no other",
        arguments: FaultKind.allCases.filter { !$0.needsProcesses && !$0.isDamage })
    func chosen(kind: FaultKind) throws {
        for (seed, profile) in zip(UInt64(1)..., FuzzProfile.allCases) {
            let scenario = try Scenario.having(only: [kind], seed: seed) {
                try Scenario.fuzzed(seed: $0, profile: profile)
            }
            #expect(try Scenario.parse(scenario.text).text == scenario.text)
            if kind == .restarts {
                #expect(scenario.description.contains("  restart "))
            } else {
                #expect(scenario.without([kind]) != scenario)
                #expect(scenario.without(FaultKind.all(except: [kind])) == scenario)
            }
        }
    }

    @Test("Branches combine faults of one kind of message in one direction with a crash at a message")
    func combinations() throws {
        let search: AimedSearch = .replacingFaults(omitted: [.duplication], effort: 24)
        var exploration = AimedExploration<MeshSubject>(try raft(""), seed: 1, search: search)
        while !exploration.advance(events: 100_000) {}
        let texts = exploration.branches.map(\.scenario.description)
        #expect(
            texts.contains {
                $0.contains(/loss 100% on .* -> .* of raft\./) && $0.contains(/reorder 100% .* -> .* of raft\./)
                    && $0.contains(/crash any (before|after) (send|receive)/)
            })
        #expect(!texts.contains { $0.contains("duplicate") })
        for branch in exploration.branches {
            #expect(branch.report.verdict != .broken)
            #expect(try Scenario.parse(branch.scenario.text).timeline.count == branch.scenario.timeline.count)
        }
    }
}
