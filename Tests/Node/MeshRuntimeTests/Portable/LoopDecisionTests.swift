import MeshCore
import MeshRuntime
import Testing

@Suite("The decisions of a node's event loop")
struct LoopDecisionTests {
    @Test("A follower restarts when its recording is half full, and a leader first hands over, while there is room")
    func restarts() {
        var schedule = RestartSchedule(at: .zero)
        let steps: [(second: Int64, fullness: Int, isLeader: Bool, action: RestartSchedule.Action)] = [
            (4, 8, false, .nothing), (5, 0, false, .nothing), (5, 4, false, .restart), (9, 8, false, .nothing),
            (10, 4, true, .nothing), (10, 5, true, .transferLeadership), (11, 5, true, .nothing),
            (12, 5, true, .transferLeadership), (12, 6, true, .restart),
        ]
        for step in steps {
            let action = schedule.next(fullness: step.fullness, at: .zero + .seconds(step.second)) { step.isLeader }
            #expect(action == step.action, "\(step)")
        }
    }

    @Test("A forwarded change of the group needs the right to remove each other node that it names")
    func forwardedChanges() {
        func implied(_ change: Raft.ChangeRequest) -> [TrustChange] {
            let forward = Raft.Forward(term: Raft.Term(1), id: 1, sequence: 1, change: change)
            return TrustChange.implied(by: .raft(.forward(forward)), from: NodeID(1))
        }
        let changes: [Raft.Change] = [.remove(NodeID(1)), .addVoter(NodeID(2)), .remove(NodeID(3))]
        #expect(implied(.change(changes, .automatic)) == [.shutOut(NodeID(2)), .shutOut(NodeID(3))])
        #expect(implied(.leaveJoint).isEmpty)
    }
}
