package import Scenarios
package import Simulator

/// The work of a search so far.
package struct ExploreStatistics: Sendable {
    /// The distinct states.
    package internal(set) var states: Int = 0
    package internal(set) var transitions: Int = 0
    /// The transitions for which machines or checkers ran; the others reused an outcome.
    package internal(set) var executions: Int = 0
    /// The distance from the initial state up to which all states have been found.
    package internal(set) var depth: Int = 0
    /// Whether the bound on the depth left states unexpanded.
    package internal(set) var isCutAtDepth: Bool = false
    /// The most resident memory that the search has added to its process.
    package internal(set) var memoryBytes: Int = 0
}

/// The result of a search.
package struct ExploreResult: Sendable {
    /// A shortest run that violates a property.
    package struct Counterexample: Sendable {
        /// A scenario that consists of the run's steps.
        package let scenario: Scenario
        /// The violation, as a replay of the scenario reports it.
        package let violation: Violation
    }

    /// `held` if every state within the bounds was visited, and every expectation was checked and tested.
    package var verdict: Verdict { counterexample != nil ? .broken : (unknownReasons.isEmpty ? .held : .unknown) }

    package internal(set) var counterexample: Counterexample?
    package internal(set) var unknownReasons: [String] = []
    /// `false` if a step had different results for the same state and input, which makes the verdict unknown.
    package internal(set) var isDeterministic: Bool = true
    /// The expectations that were tested only in part.
    package internal(set) var notes: [String] = []
    /// The bounds and assumptions, such as `3 nodes, 2 timeouts, 1 crash`.
    package internal(set) var bounds: String
    package internal(set) var statistics: ExploreStatistics
}
