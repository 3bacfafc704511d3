import MeshCore
import Simulator

/// Counts the actions of the scenario itself, so that endless ones can be stopped.
///
/// A reaction may trigger itself, an interval may be one nanosecond, and clients may contact a cluster without running
/// nodes. None of these produces a machine event, so the event budget alone would not end the run.
struct ActionCounter: Sendable {
    /// The number of actions that gave no machine an input; all others count as events.
    var idleCount: UInt64 = 0
    /// The number of actions that each timeline line has performed.
    private(set) var countsByLine: [UInt64]
    /// When each line that has run first did so.
    private(set) var firstActions: [(statement: Int, time: Instant)] = []
    /// The number of timeline actions at the current instant.
    private(set) var countAtInstant = 0
    private var instant = Instant.zero

    init(statements: Int) {
        countsByLine = [UInt64](repeating: 0, count: statements)
    }

    /// The maximum number of idle actions in a run without an event budget.
    static var idleLimit: UInt64 { 10_000_000 }

    /// The number of idle actions after which a run pauses, so that it can report progress or be stopped.
    static var slice: UInt64 { 20_000 }

    /// Returns the maximum number of timeline actions at one instant of virtual time.
    static func instantLimit(nodes: Int) -> Int { 10_000 + 100 * nodes }

    /// Counts a timeline action; `statement` is `nil` for the end of a fault.
    mutating func note(statement: Int?, at now: Instant) {
        if now != instant {
            instant = now
            countAtInstant = 0
        }
        countAtInstant += 1
        guard let statement else { return }
        // A branch of a run has an additional line.
        while countsByLine.count <= statement { countsByLine.append(0) }
        if countsByLine[statement] == 0 { firstActions.append((statement, now)) }
        countsByLine[statement] += 1
    }

    /// The index of the timeline line with the most actions.
    ///
    /// - Returns: `nil` without any action.
    /// - Complexity: O(lines).
    var busiest: Int? {
        var best: Int?
        for index in countsByLine.indices where countsByLine[index] > (best.map { countsByLine[$0] } ?? 0) {
            best = index
        }
        return best
    }
}

extension BasicRun {
    /// The work done so far: machine events plus idle actions.
    @inline(__always)
    var workCount: UInt64 { simulation.eventCount &+ actionCounter.idleCount }

    /// The limit for the sum of machine events and idle actions.
    @inline(__always)
    var eventBudget: UInt64 { UInt64(clamping: scenario.budget.events ?? Int64.max) }

    /// Returns whether the run has exceeded a limit.
    ///
    /// It is mutating only because unspecialised callers would otherwise pass it a copy of the whole run.
    @inline(never)
    mutating func isExhausted() -> Bool {
        if workCount >= eventBudget { return true }
        if scenario.budget.events == nil, actionCounter.idleCount >= ActionCounter.idleLimit { return true }
        if isStuck { return true }
        return observers.recorder.hostReport.abortReason != nil
    }

    /// Whether the timeline keeps acting without virtual time advancing.
    @inline(__always)
    var isStuck: Bool { actionCounter.countAtInstant > ActionCounter.instantLimit(nodes: simulation.nodeCount) }

    /// Ends the run with the verdict unknown if it has exceeded its limits.
    ///
    /// - Returns: Whether the run was ended.
    mutating func finishIfExhausted() -> Bool {
        guard isExhausted() else { return false }
        let budget = eventBudget
        if let reason = recorder.hostReport.abortReason {
            unknownReason = reason
        } else if isStuck {
            unknownReason = "the timeline acts endlessly at \(simulation.now)\(busiestLineDescription)"
        } else if workCount < budget {
            unknownReason =
                "\(actionCounter.idleCount) actions of the scenario by \(simulation.now) reached no node"
                + busiestLineDescription
        } else {
            var reason = "the budget of \(budget) events ran out at \(simulation.now)"
            if actionCounter.idleCount > budget / 4 {
                reason += ", \(actionCounter.idleCount) of them for actions of the scenario\(busiestLineDescription)"
            }
            unknownReason = reason
        }
        finish()
        return true
    }

    /// A description of the line with the most actions.
    private var busiestLineDescription: String {
        guard let index = actionCounter.busiest else { return "" }
        return ", mostly by \"\(scenario.timeline[index])\" (\(actionCounter.countsByLine[index]) times)"
    }
}
