import MeshCore
import Scenarios
import Simulator
import Testing

@Suite("Stopping a run")
struct StoppedRunTests {
    /// The deletions rule out the check for unique writes, which needs no search.
    private static let text = """
        scenario "Clients and a crash"
        format 2
        duration 2s
        cluster
          nodes 3
          run raft
        workload kv
          clients 4  rate 50/s  mix put 40% get 40% delete 20%
        timeline
          at 1s  crash leader
        expect
          always linearizable

        """

    @Test("A run that is stopped at each of its polls, also in the search, continues to the same result")
    func resumes() throws {
        let scenario = try Scenario.parse(Array(Self.text.utf8))
        var direct = Run(scenario, seed: 1)
        _ = direct.advance()
        var run = Run(scenario, seed: 1)
        var polls = 0
        var wasStoppedInSearch = false
        var limit = 1
        while !run.advance(
            events: .max,
            shouldStop: {
                polls += 1
                return polls > limit
            })
        {
            #expect(run.report.verdict == .unknown)
            polls = 0
            guard run.now == run.end else { continue }
            // The search starts again, so it needs more polls to end.
            wasStoppedInSearch = true
            limit *= 2
        }
        #expect(wasStoppedInSearch)
        #expect(run.report.verdictOfTestedLines == .held && run.report.digest == direct.report.digest)
    }
}
