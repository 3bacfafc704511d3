import FaultSearch
package import MeshCore
package import Scenarios
package import Simulator
import SourceAudit

/// Creates type-erased runs and explorations for the protocol that a scenario names.
extension Scenario {
    private var subject: any Subject.Type { kind.subject }

    var runsOwnSwiftCode: Bool {
        let subject = subject
        return SubjectCatalog.current.customSubjects.contains { $0 == subject }
    }

    /// The scenario with what the source of the user's protocol declares in vain.
    package var audited: Scenario { runsOwnSwiftCode ? SourceAudit.applied(to: self, of: subject) : self }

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
                audited, seed: seed, trace: trace, writesEtcdTrace: writesEtcdTrace, until: limit,
                countsBytes: countsBytes)
        }
        return run(of: subject)
    }

    package func exploration(seed: UInt64, kind: ExplorationKind) -> any ErasedExploration {
        func exploration<Tested: Subject>(of _: Tested.Type) -> any ErasedExploration {
            BasicExploration<Tested>(audited, seed: seed, kind: kind, branches: ExplorationPlan.branches)
        }
        return exploration(of: subject)
    }

    func exploration(seed: UInt64, search: AimedSearch) -> any ErasedExploration {
        func exploration<Tested: Subject>(of _: Tested.Type) -> any ErasedExploration {
            AimedExploration<Tested>(audited, seed: seed, search: search)
        }
        return exploration(of: subject)
    }

    /// Prepares a run that surveys its points.
    func surveyingRun(seed: UInt64) -> any ErasedRun {
        func run<Tested: Subject>(of _: Tested.Type) -> any ErasedRun {
            BasicRun<Tested>(surveying: audited, seed: seed)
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
