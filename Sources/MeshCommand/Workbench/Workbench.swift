import MeshCore
import Scenarios
import Simulator

/// Everything that the commands do with a scenario, with the machines that the file names.
extension Scenario {
    private var subject: any Subject.Type { Tool.current.subject(for: cluster.own?.name) }

    /// Prepares a run.
    ///
    /// - Parameters:
    ///   - writesEtcdTrace: Whether the trace has the actions of Raft in etcd's form instead.
    ///   - limit: Ends the run at this virtual time.
    ///   - countsBytes: Whether the report has the bytes of all messages, which takes time.
    func run(
        seed: UInt64, trace: TraceLog.Format? = nil, writesEtcdTrace: Bool = false, until limit: Instant? = nil,
        countsBytes: Bool = false
    ) -> any WorkbenchRun {
        func run<Tested: Subject>(of _: Tested.Type) -> any WorkbenchRun {
            BasicRun<Tested>(
                self, seed: seed, trace: trace, writesEtcdTrace: writesEtcdTrace, until: limit, countsBytes: countsBytes
            )
        }
        return run(of: subject)
    }

    func debugger(seed: UInt64) -> any WorkbenchDebugger {
        func debugger<Tested: Subject>(of _: Tested.Type) -> any WorkbenchDebugger {
            BasicDebugger<Tested>(self, seed: seed)
        }
        return debugger(of: subject)
    }

    func exploration(seed: UInt64, kind: ExplorationKind) -> any WorkbenchExploration {
        func exploration<Tested: Subject>(of _: Tested.Type) -> any WorkbenchExploration {
            BasicExploration<Tested>(self, seed: seed, kind: kind, futures: ExplorationPlan.futures)
        }
        return exploration(of: subject)
    }

    /// The smallest scenario that fails as this one does under a seed; `nil` if it does not fail.
    func shrunk(seed: UInt64, budget: UInt64, watching watch: inout ShrinkWatch) -> Shrunk? {
        subject.shrink(self, seed: seed, budget: budget, observing: &watch)
    }
}

extension Tool {
    /// What a text is, for the page of a playground; see `Playground.check(_:)`.
    func check(_ source: [UInt8]) -> JSONObject {
        func check<Tested: Subject>(as _: Tested.Type) -> JSONObject { BasicPlayground<Tested>.check(source) }
        return check(as: subject(of: source))
    }

    func playground(
        _ source: [UInt8], seed: UInt64, cell: Int, draws: Bool
    ) throws(Scenario.ParseFailure) -> any WorkbenchPlayground {
        func playground<Tested: Subject>(
            of _: Tested.Type
        ) throws(Scenario.ParseFailure) -> any WorkbenchPlayground {
            try BasicPlayground<Tested>(source, seed: seed, cell: cell, draws: draws)
        }
        return try playground(of: subject(of: source))
    }
}
