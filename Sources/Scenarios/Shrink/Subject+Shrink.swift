import MeshCore
public import ScenarioLanguage

/// Receives progress reports during shrinking and can stop it.
public protocol ShrinkObserver {
    /// Whether to stop with the current result.
    var wantsStop: Bool { get }

    /// Reports that another candidate has run.
    mutating func didTry(_ progress: ShrinkProgress)
}

/// The progress of shrinking.
public struct ShrinkProgress: Equatable, Sendable {
    /// The number of runs so far.
    public var runs: UInt64

    /// The maximum number of runs.
    public var budget: UInt64

    /// The name of the current simplification pass.
    public var pass: String

    /// The number of remaining timeline lines.
    public var statements: Int

    /// The number of remaining nodes.
    public var nodes: Int64

    /// The length of the remaining text in bytes.
    public var bytes: Int
}

/// A smaller scenario that still fails in the same way.
public struct ShrinkResult: Sendable {
    /// The smallest scenario found; with its single seed, it violates the same property.
    public var scenario: Scenario

    /// The signature of that scenario's failure.
    public var signature: FailureSignature

    public var report: Report

    /// The number of runs that the search used.
    public var runs: UInt64

    /// Whether all simplifications were tried; `false` if the budget or the observer ended the search.
    public var isMinimal: Bool

    /// Whether the search got as far as to try the removal of each fault.
    package var hasMinimalFaults: Bool
}

extension Subject {
    /// Finds the smallest scenario that fails as this one does under a seed.
    ///
    /// The shrinker resolves the scenario's ranges, replaces nemeses and reactions with exact lines, and removes or
    /// simplifies everything that the failure does not need: timeline lines, nodes, settings, network, disk, workloads
    /// and times. Each candidate is printed, parsed and run, and is kept if the same check reports a violation of the
    /// same property, whatever its text. The result is deterministic. It keeps what a fixed system needs for a pass:
    /// the ends of its faults, the time after them, and the recovery phase.
    ///
    /// Source: Zeller and Hildebrandt, *Simplifying and Isolating Failure-Inducing Input*, TSE 2002; as in Hypothesis,
    /// blocks of decreasing size are deleted from the end.
    ///
    /// - Parameters:
    ///   - scenario: The scenario that fails.
    ///   - seed: The seed under which it fails.
    ///   - budget: The maximum number of runs.
    ///   - observer: Is informed of each run and may end the search.
    /// - Returns: `nil` if the run does not fail, or if the observer stops the search before that run ends.
    /// - Complexity: At most `budget` runs.
    public static func shrink<Listener: ShrinkObserver>(
        _ scenario: Scenario, seed: UInt64, budget: UInt64 = 2_000, observing observer: inout Listener
    ) -> ShrinkResult? { shrink(scenario, seed: seed, budget: budget, pinned: [], known: [], observing: &observer) }

    /// Shrinks a scenario without removing the settings at these indices, or turning it into a known failure.
    package static func shrink<Listener: ShrinkObserver>(
        _ scenario: Scenario, seed: UInt64, budget: UInt64, pinned: [Int], known: [Scenario.KnownFailure],
        observing observer: inout Listener
    ) -> ShrinkResult? {
        guard var shrinker = Shrinker<Self, Listener>(scenario, seed: seed, budget: budget, observer) else {
            return nil
        }
        shrinker.pinned = pinned
        shrinker.knownFailures = known
        shrinker.run()
        observer = shrinker.observer
        return shrinker.result
    }
}

extension Scenario {
    /// ``Subject/shrink(_:seed:budget:observing:)`` for the built-in protocols.
    public func shrunk<Listener: ShrinkObserver>(
        seed: UInt64, budget: UInt64 = 2_000, observing observer: inout Listener
    ) -> ShrinkResult? { MeshSubject.shrink(self, seed: seed, budget: budget, observing: &observer) }
}
