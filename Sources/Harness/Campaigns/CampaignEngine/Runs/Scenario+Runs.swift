import FaultSearch
package import MeshCore
package import Scenarios
package import Simulator

/// Creates type-erased runs and explorations for the protocol that a scenario names.
extension Scenario {
    private var subject: any Subject.Type { kind.subject }

    var runsOwnSwiftCode: Bool {
        let subject = subject
        return SubjectCatalog.current.customSubjects.contains { $0 == subject }
    }

    /// Prepares a run.
    ///
    /// - Parameters:
    ///   - writesEtcdTrace: Whether to trace Raft's actions in etcd's format instead.
    ///   - limit: Ends the run at this virtual time.
    ///   - countsBytes: Whether the report includes the total size of messages, which is slower.
    package func run(
        seed: UInt64, trace: TraceLog.Format? = nil, writesEtcdTrace: Bool = false, until limit: Instant? = nil,
        countsBytes: Bool = false
    ) -> any ErasedRun {
        func run<Tested: Subject>(of _: Tested.Type) -> any ErasedRun {
            BasicRun<Tested>(
                self, seed: seed, trace: trace, writesEtcdTrace: writesEtcdTrace, until: limit,
                countsBytes: countsBytes)
        }
        return run(of: subject)
    }

    package func exploration(seed: UInt64, kind: ExplorationKind) -> any ErasedExploration {
        func exploration<Tested: Subject>(of _: Tested.Type) -> any ErasedExploration {
            BasicExploration<Tested>(self, seed: seed, kind: kind, branches: ExplorationPlan.branches)
        }
        return exploration(of: subject)
    }

    func exploration(seed: UInt64, search: AimedSearch) -> any ErasedExploration {
        func exploration<Tested: Subject>(of _: Tested.Type) -> any ErasedExploration {
            AimedExploration<Tested>(self, seed: seed, search: search)
        }
        return exploration(of: subject)
    }

    /// Prepares a run that surveys its points.
    func surveyingRun(seed: UInt64) -> any ErasedRun {
        func run<Tested: Subject>(of _: Tested.Type) -> any ErasedRun {
            BasicRun<Tested>(surveying: self, seed: seed)
        }
        return run(of: subject)
    }

    /// The smallest scenario found that fails like this one does with a seed; `nil` if it does not fail.
    package func shrunk(
        seed: UInt64, budget: UInt64, pinned: [Int] = [], known: [KnownFailure] = [],
        watching monitor: inout ShrinkMonitor
    ) -> ShrinkResult? {
        subject.shrink(self, seed: seed, budget: budget, pinned: pinned, known: known, observing: &monitor)
    }
}
