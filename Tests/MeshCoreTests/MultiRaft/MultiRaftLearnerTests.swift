import MeshCore
import Testing

@Suite("Learners of quiescent groups")
struct MultiRaftLearnerTests {
    private let group = MultiRaft.GroupID(1)
    private let ids = [NodeID(1), NodeID(2)]

    /// Ticks both nodes and delivers their messages and writes immediately.
    private func run(
        _ nodes: inout [MultiRaft.Node], _ disks: inout [MultiRaft.Stable], first: [(Int, Input<MultiRaft.Node>)]
    ) -> [[Raft.Output]] {
        var outputs: [[Raft.Output]] = [[], []]
        var queue = first
        for _ in 0..<200 {
            while !queue.isEmpty {
                let (index, input) = queue.removeFirst()
                var outbox = Outbox<Effect<MultiRaft.Node>>()
                nodes[index].step(input, at: .zero, into: &outbox)
                outbox.drain { effect in
                    switch effect {
                    case .send(let message, _): queue.append((1 - index, .receive(message, from: ids[index])))
                    case .persist(let record, let ticket):
                        disks[index].apply(record)
                        queue.append((index, .persisted(ticket)))
                    case .output(.group(_, let output)): outputs[index].append(output)
                    case .output, .setTimer, .cancelTimer: break
                    }
                }
            }
            queue = [(0, .timer(.tick)), (1, .timer(.tick))]
        }
        return outputs
    }

    @Test("A learner that restarts before its absence is noticed applies its log, and the group quiesces again")
    func restart() {
        let configuration = Raft.Configuration(voters: [ids[0]], learners: [ids[1]])
        var nodes = ids.map { MultiRaft.Node(id: $0, random: Random(seed: 1)) }
        var disks = [MultiRaft.Stable(), MultiRaft.Stable()]
        _ = run(&nodes, &disks, first: [0, 1].map { ($0, .command(.create(group, configuration))) })
        #expect(nodes.allSatisfy { $0.status.quiescent == 1 })
        nodes[1] = MultiRaft.Node(id: ids[1], random: Random(seed: 2))
        nodes[1].restore(disks[1])
        let outputs = run(&nodes, &disks, first: [(1, .restarted)])
        #expect(outputs[1].contains(.committed(upTo: Raft.LogIndex(1))))
        #expect(nodes.allSatisfy { $0.status.quiescent == 1 })
    }
}
