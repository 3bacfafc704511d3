import MeshCore

/// The voters of a Raft group at the moment an expectation failed.
///
/// A group without a running majority fails every expectation that needs a leader. A shrunk scenario fails for this
/// reason exactly if the original does, and must then keep a running voter and a group that tolerates a crash.
struct VoterSet {
    private let hasMajority: Bool
    private let voterCount: Int
    private let runningCount: Int

    init(_ report: Report) {
        var voters: [NodeID] = []
        var stopped: [NodeID] = []
        for fact in report.failureContext {
            switch fact.kind {
            case .quorum: voters = fact.nodes
            case .down, .paused, .absent: stopped += fact.nodes
            case .leader, .lag, .writes, .belief, .slow, .link, .disk, .clock, .code, .byzantine: break
            }
        }
        hasMajority = voters.isEmpty
        voterCount = voters.count
        runningCount = voters.count { !stopped.contains($0) }
    }

    /// Returns whether these voters have as fair a chance to meet the expectation as those of the original scenario.
    func isAsCapable(as original: VoterSet) -> Bool {
        if hasMajority || original.hasMajority { return hasMajority == original.hasMajority }
        return voterCount >= min(original.voterCount, 3) && runningCount >= min(original.runningCount, 1)
    }
}
