import CPresentRun
public import MeshCore
import MeshPages
import ModelChecking
public import Scenarios
import Simulator
public import Testing
import TrapHandling

/// Checks every order of events in a scenario's cluster within bounds, and records an issue unless all hold.
///
/// ```swift
/// @Test("No order of events breaks atomicity")
/// func atomicity() throws { try explore(TwoPhaseCommit.self, scenario, timeouts: 2, crashes: 1) }
/// ```
///
/// The search and its verdict are those of `mesh explore`. The issue for a violation has two attachments: a shortest
/// counterexample as a scenario, and its run as an HTML page. The verdict unknown is an issue too, and so is a
/// step that is not deterministic.
///
/// - Parameters:
///   - subject: The system under test, or `MeshSubject` for the built-in protocols.
///   - text: The contents of a scenario file, whose timeline and network the search replaces.
///   - timeouts: The most timers that fire in a run; `Int.max` means unlimited.
///   - crashes: The most crashes; by default 1 if the timeline crashes nodes, and otherwise 0.
///   - duplicates: The most duplicates; by default 1 if the scenario has any, and otherwise 0. `Int.max` means
///     unlimited.
///   - requests: The most requests and retries of clients; by default 2 if there is a workload.
///   - depth: The most steps in a run; by default unlimited.
///   - instantDisks: Whether every write completes before anything else happens.
///   - symmetric: Nodes that behave alike, and that all code refers to only by `NodeID`.
///   - memoryBytes: The memory at which the search ends with the verdict unknown.
/// - Returns: The number of distinct states that the search visited.
/// - Throws: The parse errors, or the reason why the scenario cannot be explored.
@discardableResult
public func explore<Tested: Subject>(
    _ subject: Tested.Type, _ text: String, timeouts: Int = 2, crashes: Int? = nil, duplicates: Int? = nil,
    requests: Int? = nil, depth: Int? = nil, instantDisks: Bool = false, symmetric: [NodeID] = [],
    memoryBytes: Int = 2 << 30, sourceLocation: SourceLocation = #_sourceLocation
) throws -> Int {
    TrapHandling.install()
    let source = Array(text.utf8)
    let scenario: Scenario
    do {
        scenario = try Scenario.parse(source, knowing: Tested.vocabulary)
    } catch {
        Issue.record("\(error.render(source: source, file: "scenario"))", sourceLocation: sourceLocation)
        throw error
    }
    func bound(_ count: Int) -> ExploreOptions.Bound { count == .max ? .unlimited : .atMost(count) }
    var options = ExploreOptions()
    (options.timeouts, options.duplicates) = (bound(timeouts), duplicates.map(bound))
    (options.crashes, options.requests, options.depth) = (crashes, requests, depth)
    (options.hasInstantDisks, options.symmetricNodes) = (instantDisks, symmetric)
    options.memoryBytes = memoryBytes
    unsafe set_present_run("explore(\(Tested.self).self, ...)")
    defer { set_present_run(nil) }
    let result = try ModelChecker.explore(subject, scenario, options)
    if let counterexample = result.counterexample {
        let (violation, scenario) = (counterexample.violation, counterexample.scenario)
        let page = ViewPage(BasicRun<Tested>(scenario, seed: scenario.seeds[0]))
        Attachment.record(scenario.text, named: "\(violation.property).mesh", sourceLocation: sourceLocation)
        Attachment.record(page.bytes, named: "\(violation.property).html", sourceLocation: sourceLocation)
        Issue.record(
            "these steps break \(violation.property): \(violation.text)\n\(scenario)", sourceLocation: sourceLocation)
    } else if result.verdict == .unknown {
        let lines = ["the verdict is unknown with \(result.bounds)"] + result.unknownReasons
        Issue.record("\(lines.joined(separator: "\n"))", sourceLocation: sourceLocation)
    }
    return result.statistics.states
}
