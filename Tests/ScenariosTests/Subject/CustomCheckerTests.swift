import MeshCore
import MeshTesting
import Scenarios
import Simulator
import Testing

private let safe = Property("safe", "nothing bad happens")
private let live = Property("live", "something good happens")

/// A checker that finds nothing.
private protocol Lenient: Checker where Machine == Echo {}

extension Lenient {
    static var properties: [Property] { [safe] }
    static var settlingTime: Interval { .seconds(1) }
    var violations: [Violation] { [] }
}

private typealias World = Simulation<Echo>

private struct Mistyped: Lenient {
    func didOutput(_ output: Echo.Output, at context: EventContext) {}
    func willStep(_ input: borrowing Input<Echo>, on node: NodeID, in simulation: borrowing World) {}
    func didStep(_ effects: borrowing Outbox<Effect<Echo>>, at node: NodeID) {}
    func willRelease(_ effect: Echo.Output, at node: NodeID, in simulation: borrowing World) {}
    func violation(of property: Property, atEnd simulation: borrowing World) -> Violation? { nil }
}

private struct MistypedEnd: Lenient, OutputChecker {
    static var eventualProperties: [Property] { [live] }
    func didOutput(_ output: Echo.Output, _ context: EventContext) {}
    func violation(of property: Property, atEnd simulation: borrowing World) -> Violation? { nil }
}

private struct MistypedEventual: Lenient, OutputChecker {
    static var eventualProperties: [String] { ["live"] }
    func didOutput(_ output: Echo.Output, _ context: EventContext) {}
    func violation(of property: Property, atEndOf simulation: borrowing World) -> Violation? { nil }
}

private struct AllMistyped: Checker {
    typealias Machine = Echo
    static var properties: [String] { ["safe"] }
    var violations: [Violation] { [] }
    func didOutput(_ output: Echo.Output, at context: EventContext) {}
}

private struct HalfMistyped: Lenient, HostChecker {
    func didOutput(_ output: Echo.Output, at context: EventContext) {}
    func didChange(_ change: HostChange, at node: NodeID, in simulation: borrowing World) {}
}

private struct OfOutputs: Lenient, OutputChecker {
    static var eventualProperties: [Property] { [live] }
    func didOutput(_ output: Echo.Output, _ context: EventContext) {}
    func violation(of property: Property, atEndOf simulation: borrowing World) -> Violation? { nil }
}

private struct OfInputs: Lenient, InputChecker {
    func willStep(_ input: borrowing Input<Echo>, at node: NodeID, in simulation: borrowing World) {}
}

private struct OfSteps: Lenient, StepChecker {
    func didStep(_ effects: borrowing Outbox<Effect<Echo>>, at node: NodeID, in simulation: borrowing World) {}
}

private struct OfReleases: Lenient, ReleaseChecker {
    func willRelease(_ effect: borrowing Effect<Echo>, at node: NodeID, in simulation: borrowing World) {}
}

private struct OfRecords: Lenient, StorageChecker {
    func didPersist(at node: NodeID, in simulation: borrowing World) {}
}

private struct OfLosses: Lenient, LossChecker {
    func didLose(_ reason: LossReason, from: NodeID, to: NodeID, in simulation: borrowing World) {}
}

/// Rejects every output, under a property that it forgets to declare.
private struct Undeclared: OutputChecker {
    typealias Machine = Echo
    static var propertys: [Property] { [safe] }
    var violations: [Violation] = []

    mutating func didOutput(_ output: Echo.Output, _ context: EventContext) {
        violations.append(Violation(safe, "it answers", evidence: [context.evidence("here")]))
    }
}

private let clients = "workload kv\n  rate 20/s  until 1s\n"
private let crash = "timeline\n  at 400ms crash n1 for 200ms\n"

private func report<Tested: Checker>(
    _ checker: Tested.Type, _ behavior: EchoBehavior, _ lines: String = clients, expecting name: String = "echo-safety"
) throws -> Report where Tested.Machine == Echo {
    let cluster = "cluster\n  nodes 2\n  run echo \"\(behavior)\"\n"
    let text = "scenario \"t\"\nformat 2\nduration 3s\n\(cluster)\(lines)expect\n  always \(name)\n"
    let scenario = try Scenario.parse(Array(text.utf8), knowing: EchoSubject<Tested>.vocabulary)
    var run = BasicRun<EchoSubject<Tested>>(scenario, seed: 1)
    while !run.advance() {}
    return run.report
}

extension Report {
    /// The reason and the advice if the only expectation was not tested, and otherwise the verdict or its reason.
    fileprivate var summary: String {
        outcomes[0].untested.map { "\($0.reason): \($0.advice)" } ?? unknownReasons.first ?? verdict.text
    }
}

@Suite("A custom checker passes only if it checked something")
struct CustomCheckerTests {
    @Test(
        "Mistyped methods leave the properties untested, although assertions hold", arguments: ["safe", "echo-safety"])
    func mistyped(name: String) throws {
        let signature = "didOutput(_ output: Machine.Output, _ context: EventContext)"
        #expect(try report(Mistyped.self, .serving, expecting: name).summary.contains(signature))
        #expect(try report(HalfMistyped.self, .serving, clients + crash, expecting: name).summary.contains(signature))
        #expect(try report(OfOutputs.self, .serving, expecting: name).summary == "held")
    }

    @Test("A test with a mistyped checker fails, and its issue names the signature")
    func simulated() throws {
        let text =
            "scenario \"t\"\nformat 2\ncluster\n  nodes 2\n  run echo \"serving\"\n\(clients)expect\n  always safe"
        try withKnownIssue {
            try simulate(EchoSubject<Mistyped>.self, text, seeds: 1...2)
        } matching: { issue in
            issue.description.contains("didOutput(_ output: Machine.Output")
        }
    }

    @Test("A mistyped check of the end leaves the eventual properties untested")
    func mistypedEnd() throws {
        #expect(try report(MistypedEnd.self, .serving, expecting: "live").summary.contains("atEndOf simulation:"))
        #expect(try report(OfOutputs.self, .serving, expecting: "live").summary == "held")
    }

    @Test("A declaration that nothing calls prevents a pass, whatever the scenario expects")
    func unusedDeclarations() throws {
        let reports = [
            (try report(Mistyped.self, .serving, expecting: "assertions"), "didOutput("),
            (try report(AllMistyped.self, .serving, expecting: "assertions"), "didOutput("),
            (try report(MistypedEnd.self, .serving, expecting: "assertions"), "atEndOf simulation:"),
            (try report(MistypedEventual.self, .serving, expecting: "assertions"), "eventualProperties: [Property]"),
        ]
        for (report, cause) in reports { #expect(report.verdict == .unknown && report.summary.contains(cause)) }
    }

    @Test("A method counts only if its event happens")
    func events() throws {
        #expect(try report(OfOutputs.self, .talking).summary.contains("no node emitted an output"))
        #expect(try report(OfRecords.self, .serving).summary.contains("no node stored a record"))
        #expect(try report(HalfMistyped.self, .talking).summary.contains("no node crashed or paused"))
        #expect(try report(HalfMistyped.self, .talking, crash).summary == "held")
        #expect(try report(OfLosses.self, .talking).summary.contains("no node lost a message"))
        #expect(try report(OfLosses.self, .talking, crash).summary == "held")
        #expect(try report(OfInputs.self, .talking).summary == "held")
        #expect(try report(OfSteps.self, .talking).summary == "held")
        #expect(try report(OfReleases.self, .talking).summary == "held")
    }

    @Test(
        "No checker passes a system that does nothing or refuses its clients",
        arguments: [EchoBehavior.idle, .ticking, .refusing, .readOnly])
    func idleSystems(behavior: EchoBehavior) throws {
        let reports = [
            try report(OfOutputs.self, behavior), try report(OfOutputs.self, behavior, expecting: "live"),
            try report(OfInputs.self, behavior), try report(OfSteps.self, behavior),
            try report(OfReleases.self, behavior),
        ]
        let reason = behavior == .idle || behavior == .ticking ? "no node sent a message" : "the nodes refused"
        for report in reports { #expect(report.summary.hasPrefix(reason)) }
    }

    @Test("Operations that never become commands leave the properties untested")
    func droppedOperations() throws {
        #expect(try report(OfSteps.self, .talking, "workload own\n").summary.contains("command(for operation:"))
    }

    @Test("Without a checker, only an evaluated assertion counts")
    func noChecker() throws {
        #expect(try report(NoChecker<Echo>.self, .idle).summary.contains("struct PropertyChecker"))
        #expect(try report(NoChecker<Echo>.self, .idle, expecting: "assertions").summary.contains("no assertion"))
        #expect(try report(NoChecker<Echo>.self, .talking).summary == "held")
    }

    @Test("A checker without properties is untested, and its violations break the run")
    func undeclared() throws {
        #expect(try report(Undeclared.self, .talking).summary.contains("declares no property"))
        let broken = try report(Undeclared.self, .serving)
        #expect(broken.verdict == .broken)
        #expect(broken.violation?.text == "it answers (add safe to the checker's \"static var properties\")")
    }

    @Test("A campaign is warned of what generated scenarios leave unchecked")
    func warnings() {
        #expect(EchoSubject<OfOutputs>.generatorWarnings.map { $0.contains("do not check live") } == [true])
        #expect(EchoSubject<MistypedEventual>.generatorWarnings.contains { $0.contains("eventualProperties") })
        #expect(EchoSubject<NoChecker<Echo>>.generatorWarnings.map { $0.contains("PropertyChecker") } == [true])
        #expect(MeshSubject.generatorWarnings.isEmpty)
    }

    @Test("Generated scenarios expect the safety properties unless there are none and clients do the checking")
    func generatedExpectations() throws {
        #expect(try EchoSubject<Mistyped>.fuzzed(seed: 1).description.contains("always echo-safety"))
        #expect(try EchoSubject<Undeclared>.fuzzed(seed: 1).description.contains("always echo-safety"))
        #expect(try !EchoSubject<NoChecker<Echo>>.fuzzed(seed: 1).description.contains("always echo-safety"))
    }
}
