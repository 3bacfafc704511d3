import MeshCore
import ExternalPrograms
import Scenarios
import Simulator

/// `mesh check --program "python3 node.py"`: tests a program against the contract, without needing a scenario.
enum ContractCheck {
    /// A single node, a single node with crashes, then three nodes with every fault that a program must survive.
    ///
    /// Each scenario is run twice to check determinism, for each workload of the program.
    private static let scenarios: [(title: String, text: String)] = [
        (
            "a node alone",
            """
            format 2
            duration 1s
            cluster
              nodes 1
              run program ""
            workload kv
              clients 2  rate 20/s  keys 2  mix put 40% get 40% cas 10% delete 10%
            expect
              always linearizable
            """
        ),
        (
            "a node alone, crashes",
            """
            format 2
            duration 2s
            cluster
              nodes 1
              run program ""
            disk
              fsync 1ms..5ms
            workload kv
              clients 10  rate 100/s  keys 1  mix put 50% get 50%
            timeline
              every 300ms  crash n1 losing unsynced for 50ms
            expect
              always linearizable
            """
        ),
        (
            "three nodes, lost and repeated messages, crashes",
            """
            format 2
            duration 2s
            cluster
              nodes 3
              run program ""
            network
              latency 1ms..20ms  loss 5%  duplicate 5%
            disk
              fsync 1ms..5ms
            workload kv
              clients 4  rate 30/s  keys 2  mix put 40% get 40% cas 10% delete 10%
            timeline
              every 500ms  crash random 1 losing unsynced for 200ms
            expect
              always linearizable
            """
        ),
    ]

    static func run(_ command: String, _ arguments: Arguments) throws -> ExitStatus {
        if MaelstromProcess.isStarted(by: command) {
            Terminal.print("\(Terminal.green("right")) it answers \"init\" like a Maelstrom program")
            Terminal.print("  nothing else was checked: \"mesh test -w WORKLOAD --bin PROGRAM\" tests what it does")
            return .success
        }
        let trial = try ExternalTrial(
            command, workload: arguments.value("--workload"), consistency: arguments.value("--consistency"))
        for workload in trial.workloads.isEmpty ? [nil] : trial.workloads as [ExternalWorkload?] {
            for (title, text) in scenarios {
                var scenario = try SubjectCatalog.current.parse(Array("scenario \"\(title)\"\n\(text)\n".utf8))
                scenario.cluster.custom?.operand = Bytes(command)
                let faultEnd = scenario.end
                if trial.needsQuietEnd(workload) { endFaults(of: &scenario) }
                trial.fit(&scenario, to: workload, faultEnd: faultEnd)
                let prefix = workload.map { trial.workloads.count == 1 && $0.isKeyValue ? "" : "\($0.name), " } ?? ""
                if let status = check(scenario, prefix + title, isLast: title == scenarios.last?.title) {
                    return status
                }
            }
        }
        return .success
    }

    /// Makes all faults end at what is now the end of a scenario.
    private static func endFaults(of scenario: inout Scenario) {
        let end = Scenario.Setting<Interval>.fixed(scenario.end)
        scenario.timeline = scenario.timeline.map { statement in
            guard case .event(var event) = statement, case .every(var repetition) = event.trigger else {
                return statement
            }
            repetition.until = end
            event.trigger = .every(repetition)
            return .event(event)
        }
        if !scenario.network.conditions.isEmpty {
            var rule = Scenario.LinkRule(conditions: scenario.network.conditions)
            rule.conditions.latency = nil
            (scenario.network.conditions.loss, scenario.network.conditions.duplicate) = (nil, nil)
            scenario.timeline.append(.event(Scenario.TimelineEvent(.at(.fixed(.zero)), .degrade(rule))))
        }
        scenario.timeline.append(.event(Scenario.TimelineEvent(.at(end), .healEverything)))
    }

    /// Runs a scenario twice, and returns the exit status if the program fails.
    ///
    /// - Parameter isLast: Whether the scenario has several nodes, and so should test every declared property.
    private static func check(_ scenario: Scenario, _ title: String, isLast: Bool) -> ExitStatus? {
        var first = scenario.run(seed: 1, trace: .jsonLines)
        _ = first.advance()
        if let violation = first.report.violation { return printViolation(violation, in: title) }
        for case .broken(let violation) in first.report.outcomes.map(\.result) {
            return printViolation(violation, in: title)
        }
        // Nodes that share a process must not share any state, so separate processes must give the same run.
        var second = ExternalContract.withSeparateProcesses {
            var run = scenario.run(seed: 1, trace: .jsonLines)
            _ = run.advance()
            return run
        }
        guard first.report.digest == second.report.digest else {
            return printDifference(first.takeTrace(), second.takeTrace(), in: title)
        }
        if scenario.workloads.first?.kind == .kv {
            printSuccess(first.report, in: title)
        } else {
            Terminal.print("\(Terminal.green("right")) \(title): \(first.report.events) inputs")
        }
        for outcome in first.report.outcomes where isLast {
            guard case .unknown(let reason) = outcome.result else { continue }
            let advice = outcome.untested.map { ": \($0.advice)" } ?? ""
            Terminal.print("  \(Terminal.yellow("note")): \(outcome.expectation) was not tested: \(reason)\(advice)")
        }
        return nil
    }

    /// Shows the first step that differs.
    private static func printDifference(_ first: [UInt8], _ second: [UInt8], in title: String) -> ExitStatus {
        let lines = [first, second].map { $0.split(separator: 10) }
        Terminal.print("\(Terminal.red("wrong")) \(title)")
        Terminal.print("  the same input produced different effects the second time, so no seed can be replayed:")
        if let pair = zip(lines[0], lines[1]).first(where: { $0 != $1 }) {
            for line in [pair.0, pair.1] { Terminal.print("    \(String(decoding: line, as: UTF8.self))") }
        }
        Terminal.print("  take time and random numbers from the inputs, and iterate over maps and sets in sorted order")
        Terminal.print("  if the process is \"reusable\" or \"shared\", keep no state outside of a node")
        return .notDeterministic
    }

    private static func printSuccess(_ report: Report, in title: String) {
        Terminal.print(
            "\(Terminal.green("right")) \(title): \(report.events) inputs, \(report.metrics.committed) answers")
        guard report.metrics.committed == 0 else { return }
        Terminal.print("  no client got an answer: write {\"answer\":ID} for a \"request\", or declare \"workloads\"")
    }

    private static func printViolation(_ violation: Violation, in title: String) -> ExitStatus {
        Terminal.print("\(Terminal.red("wrong")) \(title)")
        Terminal.print("  \(violation.text)")
        for evidence in violation.evidence { Terminal.print("    \(evidence.text)") }
        return violation.property == ExternalContract.contract ? .contractViolation : .failure
    }
}
