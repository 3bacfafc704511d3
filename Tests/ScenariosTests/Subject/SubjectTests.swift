import MeshCore
import Scenarios
import Simulator
import Testing

private let cluster = "cluster\n  nodes 3\n  run relay\n"
private let clients = "workload kv\n  clients 3  rate 50/s  keys 2\n  until 4s\n"

private func parse(_ body: String) throws -> Scenario {
    let source = Array("scenario \"a relay\"\nformat 2\nseeds 1..3\nduration 5s\n\(body)".utf8)
    do {
        return try Scenario.parse(source, knowing: RelaySubject.vocabulary)
    } catch {
        Issue.record("\(error.render(source: source, file: "relay.mesh"))")
        throw error
    }
}

/// The first error in a file.
private func errorMessage(_ body: String) -> String? {
    let source = Array("scenario \"a relay\"\nformat 2\n\(body)".utf8)
    do {
        _ = try Scenario.parse(source, knowing: RelaySubject.vocabulary)
        return nil
    } catch {
        return error.errors.first?.message
    }
}

private func report(_ body: String, seed: UInt64 = 1) throws -> Report {
    var run = BasicRun<RelaySubject>(try parse(body), seed: seed)
    while !run.advance(events: 1_000) {}
    return run.report
}

@Suite("Machines of a custom protocol")
struct SubjectTests {
    @Test("Clients use them as a store, and what they see is checked")
    func clientsAreChecked() throws {
        let healthy = try report(cluster + clients + "expect\n  always linearizable\n  always relay-safety\n")
        #expect(healthy.verdictOfTestedLines == .held)
        #expect(healthy.metrics.committed > 100)
        let stale = try report(
            cluster + "  relay local-reads on\n" + clients
                + "network\n  latency 50ms of relay.copy\nexpect\n  always linearizable\n")
        #expect(stale.verdict == .broken)
        #expect(stale.violation?.property == LinearizabilityProperties.linearizable)
    }

    @Test("Their leaders, facts and events have the words of the language")
    func words() throws {
        let report = try report(
            cluster + """
                workload own
                  rate 10/s  mix poke 100%
                  on n2
                timeline
                  at 2s  crash leader for 500ms
                expect
                  never n2 crashed
                  within 1s: one leader
                  within 2s after crash: leader is n1
                  within 3s: n2 pokes >= 3
                  at end: n2 role == relay
                  max pokes >= 3
                  leader changes == 0
                """)
        #expect(report.verdict == .broken, "49 pokes break an assertion")
        #expect(report.violation?.property == CodeProperties.assertions)
        #expect(report.outcomes.prefix(4).allSatisfy { $0.untested == nil })
    }

    @Test("Facts are conditions and metrics")
    func facts() throws {
        let report = try report(
            cluster + "workload own\n  rate 5/s\n  on n2\nexpect\n  within 3s: n2 pokes >= 3\n"
                + "  at end: n2 role == relay\n  at end: all but n2 pokes == 0\n  max pokes >= 20\n")
        #expect(report.verdictOfTestedLines == .held, "\(report.outcomes.map { $0.result })")
        #expect(report.codeMarks.map { "\($0.name) \($0.count)" } == ["poked often 22"])
    }

    @Test("A fault in the code happens while the timeline says so, and is counted")
    func codeFaults() throws {
        let report = try report(
            cluster + clients + "timeline\n  at 1s  fault \"the answer is forgotten\" on n1 for 1s\n"
                + "expect\n  always linearizable\n")
        #expect(report.verdictOfTestedLines == .held)
        let mark = try #require(report.codeMarks.first { $0.isFault })
        #expect(mark.count > 0)
        #expect(report.metrics.committed > 20)
    }

    @Test("A file that asks for something unsupported is refused with a hint")
    func invalidInput() {
        #expect(errorMessage(cluster + "  relay patience 0s\n") == "a patience of 0s is too short; choose 1ms or more")
        #expect(
            errorMessage(cluster + "timeline\n  at 1s fault \"x\" on n1\n") == "the code of relay has no fault \"x\"")
        #expect(
            errorMessage("cluster\n  nodes 3\n  run relay, raft\n")
                == "relay runs alone: it cannot be combined with the built-in protocols")
        #expect(errorMessage(cluster + "expect\n  at end: n1 knows \"k\"\n")?.contains("cannot run with relay") == true)
        #expect(
            errorMessage("cluster\n  nodes 3\n  run raft\nexpect\n  always relay-no-echo\n")?.contains("relay") == true)
    }

    @Test("A scenario is written as it was read, with its settings, variations and operations")
    func text() throws {
        let scenario = try parse(
            cluster + "  relay local-reads on  patience 10ms..50ms\nvary relay patience 5ms, 10ms\n"
                + "workload own\n  mix poke 100%\ntimeline\n  at 1s  fault \"the answer is forgotten\" on n1 for 1s\n"
                + "expect\n  at end: all pokes == 0\n")
        #expect(try Scenario.parse(scenario.text, knowing: RelaySubject.vocabulary) == scenario)
        #expect(scenario.cells.count == 2)
        #expect(scenario.cells[1].scenario.description.contains("patience 10ms"))
    }

    @Test("A failure shrinks to the lines that it needs")
    func shrinks() throws {
        struct Patient: ShrinkObserver {
            var wantsStop: Bool { false }
            mutating func didTry(_ progress: ShrinkProgress) {}
        }
        let scenario = try parse(
            cluster + "  relay local-reads on  patience 20ms\n" + clients
                + "network\n  latency 50ms of relay.copy\ntimeline\n  at 1s  crash n3 for 100ms\n"
                + "  every 1s  fault \"the answer is forgotten\" on n1 for 10ms\nexpect\n  always linearizable\n")
        var observer = Patient()
        let shrunk = try #require(RelaySubject.shrink(scenario, seed: 1, budget: 400, observing: &observer))
        #expect(shrunk.scenario.timeline.isEmpty)
        #expect(shrunk.scenario.description.contains("relay local-reads on"))
        #expect(!shrunk.scenario.description.contains("patience"))
    }

    @Test("The debugger steps, shows the facts, and tries another branch")
    func debugger() throws {
        var debugger = BasicDebugger<RelaySubject>(try parse(cluster + clients), seed: 1)
        #expect(try debugger.go(until: "n2 pokes == 0"))
        try debugger.perform("crash n2")
        _ = debugger.step(10)
        #expect(debugger.overview[2].contains("n2 crashed"))
        #expect(debugger.overview[1].contains("n1 running, leads 7, pokes 0, role head"))
    }

    @Test("Generated scenarios are valid and reproducible, and find the deliberate bug")
    func generatedScenarios() throws {
        var isFound = false
        var settings = 0
        for seed in 1...40 as ClosedRange<UInt64> {
            let generated = try RelaySubject.fuzzed(seed: seed)
            #expect(try RelaySubject.fuzzed(seed: seed) == generated)
            if generated.description.contains("relay local-reads") { settings += 1 }
            var exploration = BasicExploration<RelaySubject>(generated, seed: seed, kind: .once, branches: 0)
            while !exploration.advance(events: 10_000) {}
            let report = exploration.branches[0].report
            if report.violation?.property == LinearizabilityProperties.linearizable { isFound = true }
        }
        #expect(isFound)
        #expect(settings > 0)
    }

    @Test("A diagram shows their facts, and a run is the same with and without it")
    func diagram() throws {
        let scenario = try parse(cluster + clients)
        var drawn = BasicRun<RelaySubject>(scenario, seed: 1)
        drawn.beginDiagram()
        var plain = BasicRun<RelaySubject>(scenario, seed: 1)
        _ = drawn.advance()
        _ = plain.advance()
        #expect(drawn.report.digest == plain.report.digest)
        #expect(String(decoding: drawn.takeDiagram(), as: UTF8.self).contains("\"role\",\"head\""))
    }
}
